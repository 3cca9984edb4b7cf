// etcdctl cluster recover: the majority is lost for good, and the survivor with the most data continues the cluster.
import { readFile, rm } from "node:fs/promises";
import { setTimeout as pause } from "node:timers/promises";
import { settingOf } from "../../bin/etcdctl/connection.ts";
import { badArguments, CliError, type CliInvocation, exitCodes } from "../../platform/cli/index.ts";
import { etcdVersion, type Settings } from "../../platform/config/index.ts";
import { replaceFile } from "../../platform/host/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { readMemberSettings } from "../certs/host-settings.ts";
import { changed } from "../durable-changes.ts";
import {
  type ListedMember,
  membersAt,
  ownPeerUrls,
  type PeerState,
  type PeerTls,
  peerTlsOf,
  stateAt,
  upstreamVersionAt,
} from "../peer-queries.ts";
import { bringInStep } from "./add-member.ts";
import { ClusterAccess, type MemberReport, pollUntil, shownAs } from "./cluster-access.ts";
import { type JoinFile, movedFile, peerUrlOf } from "./join-file.ts";
import { filesStep, newcomerOf } from "./machine-files.ts";
import { changeSettings } from "./own-member.ts";
import { minorOf, restarterOf } from "./restart.ts";
import { carryOut, type Step } from "./steps.ts";

const forcing = "ETCD_FORCE_NEW_CLUSTER";

/** What an interrupted recovery still has to do. */
interface Note {
  readonly others: readonly JoinFile[];
  /** Absent in notes of older releases. */
  readonly upstream?: readonly UpstreamMember[];
}

interface Work {
  readonly invocation: CliInvocation;
  readonly access: ClusterAccess;
  readonly settings: Settings;
  readonly own: Survivor;
  readonly notePath: string;
  readonly note: Note;
  /** `m1=http://10.0.0.1:2380`, for each appliance. */
  readonly appliances: readonly string[];
}

export async function recoverCluster(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  if (args.length > 0) throw badArguments("cluster recover command accepts no arguments");
  const file = flags.text("file");
  const settings = await readMemberSettings(file);
  const setting = await settingOf(invocation);
  const survey = await surveyFrom(settings);
  const { members, own, state } = survey;
  const notePath = `${file}.recovering`;
  const begun = await readNote(notePath);
  // After its restart, this member is either the only member or in a cluster that has a leader again.
  const isBegun = begun !== undefined && (members.length === 1 || state.leader !== "0");
  const without = flags.list("without");
  const isKept = ({ has, name }: Survivor) => has !== "lost" && !without.includes(name);
  if (!isBegun) {
    rejectNeedless(members);
    const patience = { isAwaited: isKept, withinMs: flags.durationMs("wait") };
    rejectBehind(await heardOut(survey, settings, patience), isKept);
  }
  const kept = members.filter((member) => member.id !== own.id && isKept(member));
  const note = isBegun ? begun : noteOf(kept, own, flags.text("data-dir"));
  const lost = members.filter((member) => !isKept(member)).map(({ shown }) => shown);
  // The other survivors still have the old membership.
  const alone = { ...setting.clientOptions, endpoints: own.clientUrls };
  const access = new ClusterAccess({ ...setting, clientOptions: alone });
  const appliances = [
    ...own.peerUrls.map((peerUrl) => `${own.name}=${peerUrl}`),
    ...note.others.map((other) => `${other.name}=${peerUrlOf(other)}`),
  ];
  const work = { invocation, access, settings, own, notePath, note, appliances };
  const { others, upstream = [] } = note;
  await carryOut(invocation, {
    title: `Recover the cluster from ${own.shown}, which has revision ${state.revision}`,
    notes: isBegun
      ? ["this continues an interrupted recovery"]
      : [`given up for ever, and must never start with their data again: ${lost.join(", ")}`],
    steps: [
      ...(isBegun ? [] : [await aloneStep(work)]),
      settleStep(work),
      ...(others.length === 0 ? [] : [filesStep(invocation, others, true)]),
      ...others.map((one) => bringInStep(invocation, access, newcomerOf(invocation, one))),
      ...returnUpstreamSteps(invocation, { access, members: upstream, present: appliances }),
    ],
  });
  if (!flags.bool("dry-run")) await rm(notePath, { force: true });
}

function noteOf(kept: readonly Survivor[], own: Survivor, dataDir: string): Note {
  const appliances = kept.filter(({ upstreamVersion }) => upstreamVersion === undefined);
  return {
    others: appliances.map((member) => joinFileOf(member, own, dataDir)),
    upstream: kept.flatMap(({ host, name, peerUrls, upstreamVersion: version }) =>
      version === undefined ? [] : [{ name, address: host, peerUrls, version }],
    ),
  };
}

async function readNote(path: string): Promise<Note | undefined> {
  try {
    return JSON.parse(await readFile(path, "utf8")) as Note;
  } catch {
    return undefined;
  }
}

/** @throws {CliError} if a majority of the voters is alive */
function rejectNeedless(members: readonly Survivor[]): void {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const alive = voters.filter(({ has }) => has !== "lost");
  if (alive.length * 2 <= voters.length) return;
  const names = alive.map(({ name }) => name).join(", ");
  const text = `the majority is not lost: ${names} answer; see etcdctl doctor`;
  throw new CliError(exitCodes.error, text);
}

/** @throws {CliError} if the log of another kept survivor is ahead, or may be */
function rejectBehind({ members, own }: Survey, isKept: (member: Survivor) => boolean): void {
  const refuse = (text: string) => new CliError(exitCodes.error, text);
  const compared = members.filter(isKept);
  const mute = compared.find(({ has }) => has === "mute");
  if (mute !== undefined) {
    const text = `${mute.shown} runs upstream etcd, and did not tell ${own.name} its log position in a vote request`;
    const advice = `compare the revision of "etcdutl snapshot status" for member/snap/db there with that of ${own.name}`;
    throw refuse(`${text}: ${advice}, and give it up with --without ${mute.name}`);
  }
  const most = compared.find(
    ({ has }) => isAhead(has, own.has) && !compared.some((other) => isAhead(other.has, has as LogEnd)),
  );
  if (most === undefined) return;
  const shownEnd = ({ index, term }: LogEnd) => `log index ${index} of term ${term}`;
  const numbers = `${shownEnd(most.has as LogEnd)}, and ${own.name} only ${shownEnd(own.has)}`;
  const first = most.upstreamVersion === undefined ? "" : "import its data into an appliance, and ";
  throw refuse(`${most.shown} is ahead: it has ${numbers}; ${first}run this command there`);
}

function joinFileOf(member: Survivor, own: Survivor, dataDir: string): JoinFile {
  const { address, ...file } = movedFile(member, member.host);
  return { ...file, address, dataDir, peerUrls: own.peerUrls, replacesData: true };
}

/**
 * Restarts as the only member. The setting is in the file for this start only: every start with it removes all other
 * members.
 */
async function aloneStep(work: Work): Promise<Step> {
  const { access, invocation, note, notePath, own, settings } = work;
  const { flags } = invocation;
  const restarter = await restarterOf(invocation);
  const file = flags.text("file");
  return {
    text: `restart ${own.shown} as the only member, with all its data`,
    async run() {
      await replaceFile(notePath, JSON.stringify(note), { mode: 0o600 });
      changed(`${notePath} is written`);
      await changeSettings(file, new Map([[forcing, "true"]]));
      await restarter.restart(own);
      await pollUntil({
        what: `${own.shown} to come back`,
        withinMs: flags.durationMs("wait"),
        look: async () => (await isAlone(settings)) || undefined,
      });
      const [member] = await access.settled(flags.durationMs("wait"));
      return `it leads, at revision ${member!.status!.header!.revision}`;
    },
    async undo() {
      await changeSettings(file, new Map([[forcing, "false"]]));
      return `${file} no longer forces a new cluster`;
    },
  };
}

async function isAlone(settings: Settings): Promise<boolean> {
  const tls = peerTlsOf(settings);
  for (const peerUrl of ownPeerUrls(settings)) {
    const members = await membersAt(tls, peerUrl).catch(() => []);
    if (members.length === 1) return true;
  }
  return false;
}

function settleStep({ access, appliances, invocation }: Work): Step {
  const file = invocation.flags.text("file");
  const settings = new Map([
    [forcing, "false"],
    ["ETCD_INITIAL_CLUSTER", appliances.join(",")],
    ["ETCD_INITIAL_CLUSTER_STATE", "existing"],
  ]);
  return {
    text: `write the recovered cluster to ${file}`,
    async run() {
      // An interrupted run may have added a survivor that has not started yet.
      const isAwaited = ({ clientUrls }: MemberReport) => clientUrls.length === 0;
      await access.settled(invocation.flags.durationMs("wait"), isAwaited);
      await changeSettings(file, settings);
      return undefined;
    },
  };
}

// Rejoins upstream etcd members. The recovered cluster has only appliances, so its version is newer than theirs.

const { Downgrade } = services["etcdserverpb.Maintenance"];
const { DowngradeAction, DowngradeRequest } = etcdserverpb;

interface UpstreamMember {
  readonly name: string;
  readonly address: string;
  readonly peerUrls: readonly string[];
  /** `3.5.35` */
  readonly version: string;
}

interface Return {
  readonly access: ClusterAccess;
  readonly members: readonly UpstreamMember[];
  /** `m1=http://10.0.0.1:2380`, for each member that the cluster has by then. */
  readonly present: readonly string[];
}

function returnUpstreamSteps(invocation: CliInvocation, { access, members, present }: Return): Step[] {
  if (members.length === 0) return [];
  const lowest = Math.min(...members.map(({ version }) => minorOf(version)));
  const withinMs = invocation.flags.durationMs("wait");
  const isOlder = lowest < minorOf(etcdVersion);
  const cluster = [...present];
  return [
    ...(isOlder ? [lowerStep(access, lowest, withinMs)] : []),
    ...members.map(({ address, name, peerUrls }) => {
      cluster.push(...peerUrls.map((peerUrl) => `${name}=${peerUrl}`));
      const advice = [
        `now stop etcd on ${name}, and move its data away; then start it with`,
        `ETCD_INITIAL_CLUSTER_STATE=existing ETCD_INITIAL_CLUSTER=${cluster.join(",")}`,
      ];
      return bringInStep(invocation, access, { name, address, peerUrl: peerUrls[0]!, advice });
    }),
  ];
}

/** Downgrades the cluster one minor version at a time. */
function lowerStep(access: ClusterAccess, wanted: number, withinMs: number): Step {
  const look = async () => {
    const members = await access.members();
    const { endpoint, status } = members.find((member) => member.status !== undefined)!;
    const current = minorOf(await access.clusterVersion(endpoint!));
    const { enabled = false, targetVersion = "" } = status!.downgradeInfo ?? {};
    const isLowering = enabled && minorOf(targetVersion) < current;
    if (current > wanted && !isLowering) {
      const version = `3.${current - 1}`;
      const request = DowngradeRequest.create({ action: DowngradeAction.ENABLE, version });
      await access.change(Downgrade, request);
    }
    // Without a downgrade or a member of that version, the cluster version is about to rise to that of the appliances.
    const isHeld = enabled || members.some((one) => minorOf(one.status?.version ?? "") === wanted);
    return current === wanted && isHeld ? `the cluster has version 3.${wanted}` : undefined;
  };
  return {
    text: `lower the version of the cluster to 3.${wanted}, for upstream etcd`,
    run: () => pollUntil({ what: `the cluster to have version 3.${wanted}`, withinMs, look }),
  };
}

// Finds the survivors of a cluster without a quorum, and their log positions. Members started after the loss serve no
// clients, but respond at their peer addresses. Upstream etcd members do not report their position there, but their
// vote requests contain it.

/** The end of a member's log. */
interface LogEnd {
  readonly term: number;
  readonly index: number;
}

interface Survivor extends ListedMember {
  /** "m1 (10.0.0.1)" */
  readonly shown: string;
  readonly host: string;
  /** "lost": no response. "mute": the member runs, but has not reported its log position. */
  readonly has: LogEnd | "lost" | "mute";
  /** `3.5.35`; undefined for an appliance. */
  readonly upstreamVersion: string | undefined;
}

interface Survey {
  readonly own: Survivor & { readonly has: LogEnd };
  readonly state: PeerState;
  /** Including this machine's member. */
  readonly members: readonly Survivor[];
  /** Where this machine's member answers. */
  readonly peerUrl: string;
}

/** A member that has just been started answers within this time. */
const startMs = 15_000;
/**
 * A member without a leader asks for votes after one to two election timeouts; another candidate may delay that a few
 * times.
 */
const candidacyMs = 30_000;
const betweenLooksMs = 200;

/** @throws {CliError} unless a member runs on this machine */
function surveyFrom(settings: Settings): Promise<Survey> {
  return pollUntil({
    what: `${settings.name}, the member of this machine, to answer`,
    withinMs: startMs,
    look: () => lookFrom(settings),
  });
}

async function lookFrom(settings: Settings): Promise<Survey> {
  const tls = peerTlsOf(settings);
  for (const peerUrl of ownPeerUrls(settings)) {
    const state = await stateAt(tls, peerUrl);
    if (typeof state === "string") continue;
    const listed = await membersAt(tls, peerUrl);
    const members = await Promise.all(
      listed.map(async (member): Promise<Survivor> => {
        const isOwn = member.id.toString(16) === state.member;
        const found = isOwn ? toldBy(state) : await lookAt(member, tls);
        return { ...member, ...shownAs(member), ...found };
      }),
    );
    const own = members.find(({ id }) => id.toString(16) === state.member);
    if (own !== undefined) return { own: { ...own, has: endOf(state) }, state, members, peerUrl };
  }
  throw new Error("if it does not run, start it");
}

function endOf({ lastIndex, lastTerm }: Pick<PeerState, "lastIndex" | "lastTerm">): LogEnd {
  return { term: lastTerm, index: lastIndex };
}

type Found = Pick<Survivor, "has" | "upstreamVersion">;

function toldBy(state: PeerState): Found {
  return { has: endOf(state), upstreamVersion: undefined };
}

async function lookAt({ id, peerUrls }: ListedMember, tls: PeerTls): Promise<Found> {
  let found: Found = { has: "lost", upstreamVersion: undefined };
  for (const peerUrl of peerUrls) {
    const state = await stateAt(tls, peerUrl);
    if (state === "silent") continue;
    if (state === "unknown") {
      found = { has: "mute", upstreamVersion: await upstreamVersionAt(tls, peerUrl) };
    } else if (state.member === id.toString(16)) {
      return toldBy(state);
    }
  }
  return found;
}

interface Patience {
  readonly isAwaited: (member: Survivor) => boolean;
  readonly withinMs: number;
}

/** Waits for vote requests from the "mute" survivors. Those that send none before the timeout stay "mute". */
async function heardOut(
  { members: surveyed, ...survey }: Survey,
  settings: Settings,
  { isAwaited, withinMs }: Patience,
): Promise<Survey> {
  const tls = peerTlsOf(settings);
  const isMissing = (member: Survivor) => member.has === "mute" && isAwaited(member);
  const startedMs = performance.now();
  let members = surveyed;
  const endMs = startedMs + Math.min(withinMs, candidacyMs);
  while (members.some(isMissing) && performance.now() < endMs) {
    await pause(betweenLooksMs);
    const askedMs = performance.now();
    const state = await stateAt(tls, survey.peerUrl);
    const candidates = typeof state === "string" ? [] : (state.candidates ?? []);
    // Ignore earlier vote requests: the candidate's log may have grown since.
    const fresh = candidates.filter(({ agoMs }) => askedMs - agoMs > startedMs);
    members = members.map((member) => {
      const candidate = fresh.find((one) => one.member === member.id.toString(16));
      const isHeard = candidate !== undefined && isMissing(member);
      return isHeard ? { ...member, has: endOf(candidate) } : member;
    });
  }
  return { ...survey, members };
}

function isAhead(one: Survivor["has"], other: LogEnd): boolean {
  if (typeof one === "string") return false;
  return one.term === other.term ? one.index > other.index : one.term > other.term;
}
