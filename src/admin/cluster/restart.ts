import { formatGoDuration } from "../../platform/base/index.ts";
import { AdminError, invalidArgument } from "../error.ts";
import type { Reporter } from "../reporter.ts";
import { type ClusterAccess, leaderOf, type MemberReport, type ProcessFacts } from "./cluster-access.ts";
import type { TaskOptions } from "./options.ts";
import { RestartProgress } from "./restart-progress.ts";
import { type Restarter, type RestarterOptions, restarterOf } from "./restarter.ts";
import type { Step, Task } from "./steps.ts";
import { versionMistake } from "./versions.ts";

/** Timeout of the initial checks. The cluster should already be healthy. */
const firstLookMs = 15_000;

interface Work {
  readonly access: ClusterAccess;
  readonly restarter: Restarter;
  /** Timeout for one member to come back. */
  readonly withinMs: number;
}

type Running = MemberReport & { readonly process: ProcessFacts };

interface RestartOptions extends TaskOptions, RestarterOptions {
  /** The installed etcd version, to validate before the first restart; empty to skip that. */
  readonly targetVersion: string;
}

/** @throws {AdminError} */
export async function planRestart(access: ClusterAccess, options: RestartOptions): Promise<Task> {
  const restarter = await restarterOf(options);
  const members = await running(access, await access.settled(firstLookMs));
  await checkTarget(access, members, options.targetVersion);
  const clusterId = members[0]!.status!.header!.clusterId;
  const times = new Map(members.map(({ id, process }) => [id, process.startedAtSeconds]));
  const progress = await RestartProgress.open(options, clusterId, times);
  const isDone = ({ id, process }: Running) => progress.isDone(id, process.startedAtSeconds);
  const left = inOrder(members.filter((member) => !isDone(member)));
  const notes = [
    ...(progress.isContinued ? [continuedText(progress, members.filter(isDone))] : []),
    ...pauses(members),
  ];
  const work = { access, restarter, withinMs: options.waitMs };
  const steps = left.map((member) => restartStep(member, work));
  const [first, ...others] = steps;
  const begin = async (reporter: Reporter) => {
    await progress.save();
    return first?.run(reporter);
  };
  return {
    title: `Restart ${left.length} of ${members.length} members of cluster ${clusterId.toString(16)}, one after the other`,
    notes,
    steps: first === undefined ? [] : [{ ...first, run: begin }, ...others],
    cleanUp: () => progress.forget(),
  };
}

async function running(access: ClusterAccess, members: readonly MemberReport[]): Promise<readonly Running[]> {
  return Promise.all(members.map(async (member) => ({ ...member, process: await access.processOf(member) })));
}

/** The leader last, so that leadership moves only once. */
function inOrder(members: readonly Running[]): readonly Running[] {
  const isLeader = ({ id, status }: Running) => status!.leader === id;
  return members.toSorted((a, b) => Number(isLeader(a)) - Number(isLeader(b)));
}

function continuedText({ begunAt }: RestartProgress, done: readonly MemberReport[]): string {
  const names = done.length === 0 ? "none" : done.map(({ name }) => name).join(", ");
  return `this continues the restart that began at ${begunAt}; done already: ${names}`;
}

/** Warns that with one or two voters, a restart loses the quorum and writes wait. */
function pauses(members: readonly MemberReport[]): string[] {
  const voters = members.filter(({ isLearner }) => !isLearner).length;
  if (voters > 2) return [];
  return [`with ${voters} voting member${voters === 1 ? "" : "s"}, writes wait while one restarts`];
}

/** Refuses a release that could not start, or that upstream does not support, before anything is restarted. */
async function checkTarget(access: ClusterAccess, members: readonly Running[], target: string): Promise<void> {
  if (target === "") return;
  if (!/^3\.\d+\.\d+$/.test(target)) {
    throw invalidArgument(`--target-version must be a release such as 3.6.16: ${JSON.stringify(target)}`);
  }
  const cluster = await access.clusterVersion(members[0]!.endpoint!);
  for (const { shown, status, process } of members) {
    const step = { from: status!.version, to: target, cluster, isAppliance: process.isAppliance };
    const mistake = versionMistake(step);
    if (mistake !== undefined) throw new AdminError(`${shown}: ${mistake}`);
  }
}

function restartStep(member: Running, work: Work): Step {
  const command = work.restarter.commandFor(member);
  const how = command === undefined ? "when you restart it there" : command;
  const isLeader = member.status!.leader === member.id;
  const before = isLeader ? "hand over leadership and " : "";
  return {
    text: `${before}restart ${member.shown}: ${how}`,
    run: (reporter) => restartOne(member, { ...work, reporter }),
  };
}

async function restartOne(member: Running, work: Work & { readonly reporter: Reporter }): Promise<string> {
  const { access, reporter, restarter, withinMs } = work;
  const members = await access.settled(withinMs);
  const present = members.find(({ id }) => id === member.id);
  if (present === undefined) return "it is no longer a member";
  const voters = members.filter(({ isLearner }) => !isLearner);
  if (leaderOf(members)?.id === member.id && voters.length > 1) {
    await access.handOver(present, members);
  }
  const cluster = await access.clusterVersion(present.endpoint!);
  const beganMs = performance.now();
  await restarter.restart(member, reporter);
  const { startedAtSeconds } = member.process;
  const process = await access.restarted(member, startedAtSeconds, withinMs);
  const after = await access.settled(withinMs);
  const tookMs = performance.now() - beganMs;
  const returned = after.find(({ id }) => id === member.id)!;
  const { version } = returned.status!;
  const step = { from: member.status!.version, to: version, cluster, ...process };
  const mistake = versionMistake(step);
  if (mistake !== undefined) {
    throw new AdminError(`${mistake}; the others were not restarted`);
  }
  const other = after.find(({ id }) => id !== member.id);
  const same = other && `same data as ${other.name} at revision ${await access.sameData(returned, other)}`;
  const took = `back after ${formatGoDuration(Math.round(tookMs))}`;
  return [took, `version ${version}`, ...(same === undefined ? [] : [same])].join(", ");
}
