// etcdctl cluster restart: a rolling restart. Each member restarts only when the cluster can tolerate its absence.
import { mkdir, readdir, readFile, rm } from "node:fs/promises";
import { homedir, networkInterfaces } from "node:os";
import { dirname, join } from "node:path";
import { formatGoDuration } from "../../platform/base/index.ts";
import { badArguments, CliError, type CliInvocation, type CliIo, exitCodes } from "../../platform/cli/index.ts";
import { replaceFile } from "../../platform/host/index.ts";
import { readHostSettings } from "../certs/host-settings.ts";
import { changed } from "../durable-changes.ts";
import { serviceFile } from "../init/plan.ts";
import { runChild } from "../run-child.ts";
import { serviceOf } from "../service.ts";
import { ClusterAccess, leaderOf, type MemberReport, type ProcessFacts } from "./cluster-access.ts";
import { carryOut, type Step } from "./steps.ts";

/** Timeout of the initial checks. The cluster should already be healthy. */
const firstLookMs = 15_000;

interface Work {
  readonly access: ClusterAccess;
  readonly restarter: Restarter;
  /** Timeout for one member to come back. */
  readonly withinMs: number;
}

type Running = MemberReport & { readonly process: ProcessFacts };

export async function restartCluster(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  if (args.length > 0) throw badArguments("cluster restart command accepts no arguments");
  if (!flags.bool("when-safe")) {
    throw badArguments("--when-safe is needed: members are only restarted while the others are well");
  }
  const access = await ClusterAccess.open(invocation);
  const restarter = await restarterOf(invocation);
  const members = await running(access, await access.settled(firstLookMs));
  await checkTarget(access, members, flags.text("target-version"));
  const clusterId = members[0]!.status!.header!.clusterId;
  const times = new Map(members.map(({ id, process }) => [id, process.startedAtSeconds]));
  const progress = await RestartProgress.open(io, clusterId, times);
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
    throw badArguments(`--target-version must be a release such as 3.6.16: ${JSON.stringify(target)}`);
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
  return { text: `${before}restart ${member.shown}: ${how}`, run: () => restartOne(member, work) };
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
  const same = other && `same data as ${other.name} at revision ${await access.sameData(returned, other)}`;
  const took = `back after ${formatGoDuration(Math.round(tookMs))}`;
  return [took, `version ${version}`, ...(same === undefined ? [] : [same])].join(", ");
}

// Progress of a rolling restart, so that an interrupted one can resume. The file holds the start time of each member's
// process at the beginning. A member with a different start time has been restarted since.

/** Older progress is ignored, and a new restart begins. */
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

  /** Loads saved progress, if any. Writes nothing. */
  static async open(io: CliIo, clusterId: bigint, startedAt: ReadonlyMap<bigint, number>): Promise<RestartProgress> {
    const home = io.env.XDG_STATE_HOME || join(io.env.HOME || homedir(), ".local/state");
    const path = join(home, "etcdctl", `restart-${clusterId.toString(16)}.json`);
    const former = await readBegun(path);
    const ageMs = io.date().getTime() - new Date(former?.at ?? 0).getTime();
    if (former !== undefined && ageMs < validMs) return new RestartProgress(path, former, true);
    const times = [...startedAt].map(([id, seconds]) => [id.toString(16), seconds]);
    const begun = { at: io.date().toISOString(), startedAt: Object.fromEntries(times) };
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

// How a member's process is restarted: by systemd on this machine, by the operator's command on others, or by the
// operator.

/** Only matching values are substituted into a command: names and URLs come from the members and are untrusted. */
const plainWord = /^[A-Za-z0-9][A-Za-z0-9._:-]*$/;

type Place = Pick<MemberReport, "name" | "host" | "shown">;

export interface Restarter {
  /** "systemctl restart etcd", for the list of steps; undefined: the operator does it. */
  commandFor(member: Place): string | undefined;
  /** @throws {CliError} if the command fails */
  restart(member: Place): Promise<void>;
}

/** @throws {CliError} if the command has no placeholder for the member's machine */
export async function restarterOf({ flags, io }: CliInvocation): Promise<Restarter> {
  const given = flags.text("restart-command");
  const units = await ownUnits();
  const commandFor = (member: Place) => {
    const unit = isThisMachine(member.host) ? units.get(member.name) : undefined;
    if (unit !== undefined) return `systemctl restart ${unit}`;
    return given === "" ? undefined : filled(given, member);
  };
  return {
    commandFor,
    async restart(member) {
      const command = commandFor(member);
      if (command === undefined) {
        io.stdout.write(`      restart it there, as with: systemctl restart etcd\n`);
        return;
      }
      const end = await runChild(["/bin/sh", "-c", command], { io, env: {} });
      if (end.kind === "succeeded") return changed(`${member.name} is restarted`);
      throw new CliError(exitCodes.error, `"${command}" failed: ${end.text}`);
    },
  };
}

/** `{host}` and `{name}` are replaced. */
function filled(command: string, { host, name, shown }: Place): string {
  return command.replace(/\{(host|name)\}/g, (_, what: "host" | "name") => {
    const word = { host, name }[what];
    if (plainWord.test(word)) return word;
    const text = `the ${what} of ${shown} has characters that a shell would interpret`;
    throw new CliError(exitCodes.error, `${text}: ${JSON.stringify(word)}`);
  });
}

/** The units of this machine's members, by the name of the member. */
async function ownUnits(): Promise<ReadonlyMap<string, string>> {
  const directory = dirname(serviceFile);
  const files = (await readdir(directory).catch(() => [])).filter((name) => name.endsWith(".conf"));
  const units = new Map<string, string>();
  for (const file of files.map((name) => join(directory, name))) {
    const unit = serviceOf(file)!;
    // The unit names the member after the file, unless the file has a name.
    const settings = await readHostSettings(file).catch(() => undefined);
    const isNamed = settings?.name !== undefined && settings.name !== "default";
    const name = isNamed || unit === "etcd" ? settings?.name : unit.replace("etcd@", "");
    if (name !== undefined) units.set(name, unit);
  }
  return units;
}

export function isThisMachine(host: string): boolean {
  if (host === "localhost" || host.startsWith("127.")) return true;
  const own = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses);
  return own.some(({ address }) => address === host);
}

// Allowed version changes of a member. Pure functions.

interface VersionStep {
  /** `3.6.16` */
  readonly from: string;
  readonly to: string;
  /** The version that all members have in common, `3.6.0`. */
  readonly cluster: string;
  /** Appliances work at every cluster version from 3.4 on, so they may skip minor versions. */
  readonly isAppliance: boolean;
}

/** Why a member must not take this step; undefined if it may. */
export function versionMistake({ from, to, cluster, isAppliance }: VersionStep): string | undefined {
  const [fromMinor, toMinor, clusterMinor] = [from, to, cluster].map(minorOf) as [number, number, number];
  if (toMinor < clusterMinor) {
    const advice = `first run etcdctl downgrade enable 3.${clusterMinor - 1}`;
    return `${to} cannot be in a cluster of version ${cluster}: ${advice}`;
  }
  if (!isAppliance && toMinor - fromMinor > 1) {
    return `${from} to ${to} is more than one minor version: install 3.${fromMinor + 1} first`;
  }
  return undefined;
}

/** All releases with this API are 3.x. */
export function minorOf(version: string): number {
  return Number(version.split(".")[1]);
}
