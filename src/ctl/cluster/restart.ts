// etcdctl cluster restart: one member after the other, each only while the cluster can do without it.

import { mkdir, readFile, rm } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import { formatGoDuration } from "../../base/index.ts";
import {
  badArguments,
  CliError,
  type CliInvocation,
  type CliWorld,
  exitCodes,
} from "../../cli/index.ts";
import { replaceFile } from "../../host/index.ts";
import { changed } from "../lasting-changes.ts";
import { ClusterAccess, leaderOf, type Member, type ProcessFacts } from "./cluster-access.ts";
import { type Restarter, restarterOf } from "./restart-how.ts";
import { carryOut, type Step } from "./steps.ts";
import { versionMistake } from "./version-step.ts";

/** For the checks before anything changes: the cluster should be well already. */
const firstLookMs = 15_000;

interface Work {
  readonly access: ClusterAccess;
  readonly restarter: Restarter;
  /** For one member to come back. */
  readonly withinMs: number;
}

type Running = Member & { readonly process: ProcessFacts };

export async function restartCluster(invocation: CliInvocation): Promise<void> {
  const { args, flags, world } = invocation;
  if (args.length > 0) throw badArguments("cluster restart command accepts no arguments");
  if (!flags.bool("when-safe")) {
    throw badArguments(
      "--when-safe is needed: members are only restarted while the others are well",
    );
  }
  const access = await ClusterAccess.open(invocation);
  const restarter = await restarterOf(invocation);
  const members = await running(access, await access.settled(firstLookMs));
  await checkTarget(access, members, flags.text("target-version"));
  const clusterId = members[0]!.status!.header!.clusterId;
  const times = new Map(members.map(({ id, process }) => [id, process.startedAtSeconds]));
  const progress = await RestartProgress.open(world, clusterId, times);
  const isDone = ({ id, process }: Running) => progress.isDone(id, process.startedAtSeconds);
  const left = inOrder(members.filter((member) => !isDone(member)));
  const notes = [
    ...(progress.isContinued ? [continuedText(progress, members.filter(isDone))] : []),
    ...pauses(members),
  ];
  const work = { access, restarter, withinMs: flags.durationMs("wait") };
  const steps = left.map((member) => restartStep(member, work));
  const [first, ...others] = steps;
  const begin = async () => {
    await progress.save();
    return first?.run();
  };
  await carryOut(invocation, {
    title: `Restart ${left.length} of ${members.length} members of cluster ${clusterId.toString(16)}, one after the other`,
    notes,
    steps: first === undefined ? [] : [{ ...first, run: begin }, ...others],
  });
  if (!flags.bool("dry-run")) await progress.forget();
}

async function running(
  access: ClusterAccess,
  members: readonly Member[],
): Promise<readonly Running[]> {
  return Promise.all(
    members.map(async (member) => ({ ...member, process: await access.processOf(member) })),
  );
}

/** The leader last, so that leadership moves only once. */
function inOrder(members: readonly Running[]): readonly Running[] {
  const isLeader = ({ id, status }: Running) => status!.leader === id;
  return members.toSorted((a, b) => Number(isLeader(a)) - Number(isLeader(b)));
}

function continuedText({ begunAt }: RestartProgress, done: readonly Member[]): string {
  const names = done.length === 0 ? "none" : done.map(({ name }) => name).join(", ");
  return `this continues the restart that began at ${begunAt}; done already: ${names}`;
}

/** With one or two voters, nobody else can take over. */
function pauses(members: readonly Member[]): string[] {
  const voters = members.filter(({ isLearner }) => !isLearner).length;
  if (voters > 2) return [];
  return [`with ${voters} voting member${voters === 1 ? "" : "s"}, writes wait while one restarts`];
}

/** Refuses a release that could not start, or that upstream does not support, before anything is restarted. */
async function checkTarget(
  access: ClusterAccess,
  members: readonly Running[],
  target: string,
): Promise<void> {
  if (target === "") return;
  if (!/^3\.\d+\.\d+$/.test(target)) {
    throw badArguments(
      `--target-version must be a release such as 3.6.16: ${JSON.stringify(target)}`,
    );
  }
  const cluster = await access.clusterVersion(members[0]!.endpoint!);
  for (const { shown, status, process } of members) {
    const step = { from: status!.version, to: target, cluster, isAppliance: process.isAppliance };
    const mistake = versionMistake(step);
    if (mistake !== undefined) throw new CliError(exitCodes.error, `${shown}: ${mistake}`);
  }
}

function restartStep(member: Running, work: Work): Step {
  const command = work.restarter.commandFor(member);
  const how = command === undefined ? "when you restart it there" : command;
  const isLeader = member.status!.leader === member.id;
  const before = isLeader ? "hand over leadership and " : "";
  return {
    text: `${before}restart ${member.shown}: ${how}`,
    run: () => restartOne(member, work),
  };
}

async function restartOne(member: Running, work: Work): Promise<string> {
  const { access, restarter, withinMs } = work;
  const members = await access.settled(withinMs);
  const present = members.find(({ id }) => id === member.id);
  if (present === undefined) return "it is no longer a member";
  const voters = members.filter(({ isLearner }) => !isLearner);
  if (leaderOf(members)?.id === member.id && voters.length > 1) {
    await access.handOver(present, members);
  }
  const cluster = await access.clusterVersion(present.endpoint!);
  const beganMs = performance.now();
  await restarter.restart(member);
  const { startedAtSeconds } = member.process;
  const process = await access.restarted(member, startedAtSeconds, withinMs);
  const after = await access.settled(withinMs);
  const tookMs = performance.now() - beganMs;
  const returned = after.find(({ id }) => id === member.id)!;
  const { version } = returned.status!;
  const step = { from: member.status!.version, to: version, cluster, ...process };
  const mistake = versionMistake(step);
  if (mistake !== undefined) {
    throw new CliError(exitCodes.error, `${mistake}; the others were not restarted`);
  }
  const other = after.find(({ id }) => id !== member.id);
  const same =
    other && `same data as ${other.name} at revision ${await access.sameData(returned, other)}`;
  const took = `back after ${formatGoDuration(Math.round(tookMs))}`;
  return [took, `version ${version}`, ...(same === undefined ? [] : [same])].join(", ");
}

// What an interrupted restart of a cluster had reached, so that the next one goes on there. The file has the start time of each member's
// process when the work began: a member with another one has been restarted since.

/** Later, another restart is meant. */
const validMs = 24 * 3_600_000;

interface Begun {
  readonly at: string;
  /** Seconds since 1970, by member ID in hex. */
  readonly startedAt: Readonly<Record<string, number>>;
}

class RestartProgress {
  readonly #path: string;
  readonly #begun: Begun;
  /** Whether this continues an interrupted restart. */
  readonly isContinued: boolean;

  private constructor(path: string, begun: Begun, isContinued: boolean) {
    this.#path = path;
    this.#begun = begun;
    this.isContinued = isContinued;
  }

  /** Changes nothing yet. */
  static async open(
    world: CliWorld,
    clusterId: bigint,
    startedAt: ReadonlyMap<bigint, number>,
  ): Promise<RestartProgress> {
    const home = world.env.XDG_STATE_HOME || join(world.env.HOME || homedir(), ".local/state");
    const path = join(home, "etcdctl", `restart-${clusterId.toString(16)}.json`);
    const former = await readBegun(path);
    const ageMs = world.date().getTime() - new Date(former?.at ?? 0).getTime();
    if (former !== undefined && ageMs < validMs) return new RestartProgress(path, former, true);
    const times = [...startedAt].map(([id, seconds]) => [id.toString(16), seconds]);
    const begun = { at: world.date().toISOString(), startedAt: Object.fromEntries(times) };
    return new RestartProgress(path, begun, false);
  }

  get begunAt(): string {
    return this.#begun.at;
  }

  isDone(id: bigint, startedAtSeconds: number): boolean {
    const before = this.#begun.startedAt[id.toString(16)];
    return before !== undefined && before !== startedAtSeconds;
  }

  async save(): Promise<void> {
    await mkdir(join(this.#path, ".."), { recursive: true });
    await replaceFile(this.#path, JSON.stringify(this.#begun), { mode: 0o600 });
    changed("the restart is noted");
  }

  async forget(): Promise<void> {
    await rm(this.#path, { force: true });
  }
}

async function readBegun(path: string): Promise<Begun | undefined> {
  try {
    return JSON.parse(await readFile(path, "utf8")) as Begun;
  } catch {
    return undefined;
  }
}
