// etcdctl cluster restart: a rolling restart. Each member restarts only when the cluster can tolerate its absence.

import { AdminError, invalidArgument } from "../error.ts";
import { known } from "../observe/fact.ts";
import type { MemberReport } from "../observe/member-report.ts";
import type { ProcessInfo } from "./cluster-access.ts";
import type { Observation } from "./observe-cluster.ts";
import type { Plan, PlannedStep } from "./plan.ts";
import { validateVersionChange } from "./versions.ts";

type Running = MemberReport & { readonly process: ProcessInfo };

interface RestartOptions {
  /** The installed etcd version, to validate before the first restart; empty to skip that. */
  readonly targetVersion: string;
}

/**
 * A run after an interrupted one restarts all members again. Only a restart shows that a member has its present
 * settings, which may come from any file on another machine.
 * @throws {AdminError}
 */
export function planRestart(seen: Observation, { targetVersion }: RestartOptions): Plan {
  const members = listRunning(seen);
  if (targetVersion !== "") checkTarget(seen, members, targetVersion);
  const clusterId = members[0]!.status!.header!.clusterId.toString(16);
  return {
    title: `Restart ${members.length} of ${members.length} members of cluster ${clusterId}, one at a time`,
    notes: quorumLossNotes(members),
    steps: leaderLast(members).map((member, at) => ({ kind: "restart-member", member, comparesAll: at === 0 })),
  };
}

/** Describes the members that a rolling restart has left without their installed release and settings. */
export function listOutdated(before: Observation, after: Observation): string[] {
  return listRunning(after).flatMap(({ id, shown, process }) => {
    if (process.isRestartPending) return `${shown} does not run its installed release`;
    const isSame = known(before.processes).get(id)?.startedAtSeconds === process.startedAtSeconds;
    return isSame ? `${shown} has not restarted` : [];
  });
}

function listRunning(seen: Observation): Running[] {
  return known(seen.members).map((member) => ({ ...member, process: known(seen.processes).get(member.id)! }));
}

/** Restarts only this machine's member, with the same checks. @throws {AdminError} */
export function planOwnRestart(seen: Observation, { settingsFile }: { readonly settingsFile: string }): Plan {
  const [members, own] = [known(seen.members), known(seen.own)];
  if (own === undefined) throw new AdminError(`${settingsFile} describes no member of this cluster`);
  const steps: PlannedStep[] = [{ kind: "restart-member", member: own.member, comparesAll: false }];
  return { title: `Restart ${own.member.name}`, notes: quorumLossNotes(members), steps };
}

/** Sorts the leader last, so that leadership moves only once. */
export function leaderLast<Member extends MemberReport>(members: readonly Member[]): readonly Member[] {
  const isLeader = ({ id, status }: Member) => status!.leader === id;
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
