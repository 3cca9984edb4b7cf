// etcdctl cluster restart: a rolling restart. Each member restarts only when the cluster can tolerate its absence.

import { AdminError, invalidArgument } from "../error.ts";
import { known } from "../observe/fact.ts";
import type { MemberReport } from "../observe/member-report.ts";
import { formatNames } from "../observe/member-report.ts";
import type { ProcessInfo } from "./cluster-access.ts";
import type { Observation } from "./observe-cluster.ts";
import type { Plan, PlannedStep } from "./plan.ts";
import { beginRestart, isRestarted, parseRestartProgress } from "./restart-progress.ts";
import { validateVersionChange } from "./versions.ts";

type Running = MemberReport & { readonly process: ProcessInfo };

interface RestartOptions {
  /** The installed etcd version, to validate before the first restart; empty to skip that. */
  readonly targetVersion: string;
  readonly progressPath: string;
  readonly now: Date;
}

/** @throws {AdminError} */
export function planRestart(seen: Observation, { now, progressPath, targetVersion }: RestartOptions): Plan {
  const members = known(seen.members).map((member) => ({ ...member, process: known(seen.processes).get(member.id)! }));
  if (targetVersion !== "") checkTarget(seen, members, targetVersion);
  const resumed = parseRestartProgress(known(seen.progress), now);
  const progress = resumed ?? beginRestart(members, now);
  const restarted = members.filter((member) => isRestarted(progress, member));
  const left = leaderLast(members.filter((member) => !restarted.includes(member)));
  const steps: PlannedStep[] = left.map(toRestart);
  // The interrupted command may have ended before a comparison, or because of one.
  if (restarted.length > 0) steps.unshift({ kind: "compare-data", members: [...restarted, ...left] });
  const resumeNote = `resuming the restart that began at ${progress.at}; already restarted: ${formatNames(restarted) || "none"}`;
  const clusterId = members[0]!.status!.header!.clusterId.toString(16);
  return {
    title: `Restart ${left.length} of ${members.length} members of cluster ${clusterId}, one at a time`,
    notes: [...(resumed === undefined ? [] : [resumeNote]), ...quorumLossNotes(members)],
    steps,
    progress: { path: progressPath, text: JSON.stringify(progress) },
  };
}

/** Restarts only this machine's member, with the same checks. @throws {AdminError} */
export function planOwnRestart(seen: Observation, { settingsFile }: { readonly settingsFile: string }): Plan {
  const [members, own] = [known(seen.members), known(seen.own)];
  if (own === undefined) throw new AdminError(`${settingsFile} describes no member of this cluster`);
  const steps = [toRestart(own.member)];
  return { title: `Restart ${own.member.name}`, notes: quorumLossNotes(members), steps };
}

function toRestart(member: MemberReport): PlannedStep {
  return { kind: "restart-member", member };
}

/** Sorts the leader last, so that leadership moves only once. */
function leaderLast(members: readonly Running[]): readonly Running[] {
  const isLeader = ({ id, status }: Running) => status!.leader === id;
  return members.toSorted((a, b) => Number(isLeader(a)) - Number(isLeader(b)));
}

/** Warns that with one or two voters, a restart loses the quorum and writes wait. */
export function quorumLossNotes(members: readonly MemberReport[]): string[] {
  const voters = members.filter(({ isLearner }) => !isLearner).length;
  if (voters > 2) return [];
  return [`with ${voters} voting member${voters === 1 ? "" : "s"}, writes are blocked during each restart`];
}

/** Rejects a release that could not start, or that upstream does not support, before anything is restarted. */
function checkTarget(seen: Observation, members: readonly Running[], target: string): void {
  if (!/^3\.\d+\.\d+$/.test(target)) {
    throw invalidArgument(`--target-version must be a release such as 3.6.16: ${JSON.stringify(target)}`);
  }
  const cluster = known(seen.clusterVersion);
  for (const { shown, status, process } of members) {
    const step = { from: status!.version, to: target, cluster, isAppliance: process.isAppliance };
    const problem = validateVersionChange(step);
    if (problem !== undefined) throw new AdminError(`${shown}: ${problem}`);
  }
}
