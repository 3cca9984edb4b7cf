// etcdctl cluster restart: a rolling restart. Each member restarts only when the cluster can tolerate its absence.

import { formatGoDuration } from "../../platform/base/index.ts";
import { AdminError, invalidArgument } from "../error.ts";
import { findLeader, type MemberReport } from "../observe/member-report.ts";
import type { Reporter } from "../reporter.ts";
import { system } from "../system.ts";
import type { ClusterAccess, ProcessInfo } from "./cluster-access.ts";
import { findLocalMember } from "./local-member.ts";
import type { LocalOptions, TaskOptions } from "./options.ts";
import { RestartProgress } from "./restart-progress.ts";
import { createRestarter, type Restarter, type RestarterOptions } from "./restarter.ts";
import type { Step, Task } from "./steps.ts";
import { validateVersionChange } from "./versions.ts";

/** Timeout of the initial checks. The cluster should already be healthy. */
export const initialCheckMs = 15_000;

interface Context {
  readonly access: ClusterAccess;
  readonly restarter: Restarter;
  /** Timeout for one member to come back. */
  readonly timeoutMs: number;
}

type Running = MemberReport & { readonly process: ProcessInfo };

interface RestartOptions extends TaskOptions, RestarterOptions {
  /** The installed etcd version, to validate before the first restart; empty to skip that. */
  readonly targetVersion: string;
}

/** @throws {AdminError} */
export async function planRestart(access: ClusterAccess, options: RestartOptions): Promise<Task> {
  const restarter = await createRestarter(options);
  const members = await running(access, await access.waitUntilHealthy(initialCheckMs));
  await checkTarget(access, members, options.targetVersion);
  const clusterId = members[0]!.status!.header!.clusterId;
  const times = new Map(members.map(({ id, process }) => [id, process.startedAtSeconds]));
  const progress = await RestartProgress.open(options, clusterId, times);
  const restarted = members.filter(({ id, process }) => progress.isRestarted(id, process.startedAtSeconds));
  const left = leaderLast(members.filter((member) => !restarted.includes(member)));
  const notes = [...(progress.isContinued ? [formatResumeNote(progress, restarted)] : []), ...quorumLossNotes(members)];
  const context = { access, restarter, timeoutMs: options.waitMs };
  const steps = left.map((member) => restartStep(member, context));
  // The interrupted command may have ended before a comparison, or because of one.
  if (restarted.length > 0) {
    steps.unshift({ text: "compare the members' data", run: () => compareData([...restarted, ...left], context) });
  }
  const [first, ...others] = steps;
  const begin = async (reporter: Reporter) => {
    await progress.save();
    return first?.run(reporter);
  };
  return {
    title: `Restart ${left.length} of ${members.length} members of cluster ${clusterId.toString(16)}, one at a time`,
    notes,
    steps: first === undefined ? [] : [{ ...first, run: begin }, ...others],
    cleanUp: () => progress.remove(),
  };
}

/** Restarts only this machine's member, with the same checks. @throws {AdminError} */
export async function planMemberRestart(
  access: ClusterAccess,
  options: LocalOptions & RestarterOptions,
): Promise<Pick<Task, "notes" | "steps">> {
  const members = await access.waitUntilHealthy(initialCheckMs);
  const own = await findLocalMember(options.settingsFile, members);
  if (own === undefined) throw new AdminError(`${options.settingsFile} describes no member of this cluster`);
  const [member] = await running(access, [own.member]);
  const context = { access, restarter: await createRestarter(options), timeoutMs: options.waitMs };
  return { notes: quorumLossNotes(members), steps: [restartStep(member!, context)] };
}

async function running(access: ClusterAccess, members: readonly MemberReport[]): Promise<readonly Running[]> {
  return Promise.all(members.map(async (member) => ({ ...member, process: await access.getProcessInfo(member) })));
}

/** Sorts the leader last, so that leadership moves only once. */
function leaderLast(members: readonly Running[]): readonly Running[] {
  const isLeader = ({ id, status }: Running) => status!.leader === id;
  return members.toSorted((a, b) => Number(isLeader(a)) - Number(isLeader(b)));
}

function formatResumeNote({ begunAt }: RestartProgress, done: readonly MemberReport[]): string {
  const names = done.length === 0 ? "none" : done.map(({ name }) => name).join(", ");
  return `resuming the restart that began at ${begunAt}; already restarted: ${names}`;
}

/** Warns that with one or two voters, a restart loses the quorum and writes wait. */
export function quorumLossNotes(members: readonly MemberReport[]): string[] {
  const voters = members.filter(({ isLearner }) => !isLearner).length;
  if (voters > 2) return [];
  return [`with ${voters} voting member${voters === 1 ? "" : "s"}, writes are blocked during each restart`];
}

/** Rejects a release that could not start, or that upstream does not support, before anything is restarted. */
async function checkTarget(access: ClusterAccess, members: readonly Running[], target: string): Promise<void> {
  if (target === "") return;
  if (!/^3\.\d+\.\d+$/.test(target)) {
    throw invalidArgument(`--target-version must be a release such as 3.6.16: ${JSON.stringify(target)}`);
  }
  const cluster = await access.clusterVersion(members[0]!.endpoint!);
  for (const { shown, status, process } of members) {
    const step = { from: status!.version, to: target, cluster, isAppliance: process.isAppliance };
    const problem = validateVersionChange(step);
    if (problem !== undefined) throw new AdminError(`${shown}: ${problem}`);
  }
}

function restartStep(member: Running, context: Context): Step {
  const command = context.restarter.commandFor(member);
  const how = command === undefined ? "manually, on its machine" : command;
  const isLeader = member.status!.leader === member.id;
  const before = isLeader ? "transfer leadership and " : "";
  return {
    text: `${before}restart ${member.shown}: ${how}`,
    stops: context.restarter.findUnit(member),
    run: (reporter) => restartOne(member, { ...context, reporter }),
  };
}

async function restartOne(member: Running, context: Context & { readonly reporter: Reporter }): Promise<string> {
  const { access, reporter, restarter, timeoutMs } = context;
  const members = await access.waitUntilHealthy(timeoutMs);
  const present = members.find(({ id }) => id === member.id);
  if (present === undefined) return "it is no longer a member";
  const voters = members.filter(({ isLearner }) => !isLearner);
  if (findLeader(members)?.id === member.id && voters.length > 1) {
    await access.transferLeadership(present, members);
  }
  const cluster = await access.clusterVersion(present.endpoint!);
  const beganMs = system().monotonicMs();
  await restarter.restart(member, reporter);
  const { startedAtSeconds } = member.process;
  const process = await access.waitForRestart(member, startedAtSeconds, timeoutMs);
  const after = await access.waitUntilHealthy(timeoutMs);
  const tookMs = system().monotonicMs() - beganMs;
  const returned = after.find(({ id }) => id === member.id)!;
  const { version } = returned.status!;
  const step = { from: member.status!.version, to: version, cluster, ...process };
  const problem = validateVersionChange(step);
  if (problem !== undefined) {
    throw new AdminError(`${problem}; the others were not restarted`);
  }
  const other = after.find(({ id, isLearner }) => id !== member.id && !isLearner);
  const same = other && (await compareData([returned, other], context));
  const took = `back after ${formatGoDuration(Math.round(tookMs))}`;
  const release = process.release === undefined ? version : `${process.release} (etcd ${version})`;
  return [took, `version ${release}`, ...(same === undefined ? [] : [same])].join(", ");
}

/** Learners are left out, because they reject HashKV. @throws {AdminError} if the data differ */
export async function compareData(
  members: readonly MemberReport[],
  { access, timeoutMs }: Pick<Context, "access" | "timeoutMs">,
): Promise<string | undefined> {
  const voters = members.filter(({ isLearner }) => !isLearner);
  if (voters.length < 2) return undefined;
  const [first, ...others] = voters.map(({ name }) => name);
  const revision = await access.requireSameData(voters, timeoutMs);
  return `${first} has the same data as ${others.join(", ")} at revision ${revision}`;
}
