// etcdctl cluster move: changes member addresses one at a time while the cluster runs.

import { stat } from "node:fs/promises";
import { isIP } from "node:net";
import { join } from "node:path";
import { badArguments, CliError, type CliInvocation, exitCodes } from "../../platform/cli/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { actAs, isRoot, type MovedPeers, movedPeersPath, replaceFile } from "../../platform/host/index.ts";
import { readMemberSettings } from "../certs/host-settings.ts";
import { changed } from "../durable-changes.ts";
import { type Host, parseHosts } from "../init/plan.ts";
import { type ListedMember, membersAt, ownPeerUrls, type PeerTls, peerTlsOf, stateAt } from "../peer-queries.ts";
import { recordPeerUrls } from "./add-member.ts";
import { ClusterAccess, type MemberReport, pollUntil } from "./cluster-access.ts";
import { type JoinFile, joinPlanOf, movedFile, peerUrlOf, tlsOfMember, urlAt } from "./join-file.ts";
import { adviceFor, filesStep, issueForMachines } from "./machine-files.ts";
import { addressSettings, changeSettings, type Own, ownMember, putText, startOwn } from "./own-member.ts";
import { isThisMachine, type Restarter, restarterOf } from "./restart.ts";
import { carryOut, type Step } from "./steps.ts";

const firstLookMs = 15_000;

interface Work {
  readonly invocation: CliInvocation;
  readonly access: ClusterAccess;
  readonly own: Own | undefined;
  readonly restarter: Restarter;
}

export async function moveCluster(invocation: CliInvocation): Promise<void> {
  const { args } = invocation;
  if (args.length !== 1) {
    throw badArguments("cluster move command needs the new addresses: m1=10.1.0.1,m2=10.1.0.2");
  }
  if (invocation.flags.bool("offline")) {
    return moveOffline(invocation);
  }
  const hosts = parseHosts(args[0]!, "the list of addresses");
  const access = await ClusterAccess.open(invocation);
  const members = await access.settled(firstLookMs);
  const own = await ownMember(invocation, members);
  const { circular, ordered: moves } = orderOf(movesTo(members, hosts));
  if (circular.length > 0) {
    const names = circular.map(({ member }) => member.name).join(", ");
    const advice = "stop them, give their machines the new addresses, and run this command there with --offline";
    throw badArguments(`${names} exchange their addresses, and cannot run meanwhile: ${advice}`);
  }
  const files = moves.map(({ file }) => file);
  const others = files.filter(({ name }) => name !== own?.member.name);
  const work = { invocation, access, own, restarter: await restarterOf(invocation) };
  await carryOut(invocation, {
    title: `Give ${files.length} of ${members.length} members other addresses, one after the other`,
    notes: ["each machine must have its new address already"],
    steps: [
      ...(others.length === 0 ? [] : [filesStep(invocation, others, false)]),
      ...moves.map((move) => moveStep(work, move)),
    ],
  });
}

function moveStep(work: Work, { clientUrl, file, member, to }: Move<MemberReport>): Step {
  const { access, invocation, own, restarter } = work;
  const { flags, io } = invocation;
  const settingsFile = flags.text("file");
  const isOwn = own?.member.id === member.id;
  let before: string | undefined;
  return {
    text: `move ${member.shown} to ${file.address}${isOwn ? `: write ${settingsFile} and restart` : ""}`,
    async run() {
      const withinMs = flags.durationMs("wait");
      await access.settled(withinMs);
      const isThere = member.clientUrls.includes(clientUrl);
      if (isOwn && !isThere) {
        const settings = addressSettings(joinPlanOf(file, settingsFile), file.movedCluster!);
        before = await changeSettings(settingsFile, settings);
        if (file.isSecure) await issueForMachines(invocation, [], true);
        await restarter.restart(member);
      } else if (!isThere) {
        for (const line of adviceFor(invocation, file)) {
          io.stdout.write(`      ${line}\n`);
        }
      }
      await access.answersAt(clientUrl, member, withinMs);
      await recordPeerUrls(access, member, to);
      before = undefined;
      await access.settled(withinMs);
      return `clients reach it at ${clientUrl}`;
    },
    async undo() {
      if (before === undefined) return undefined;
      await putText(settingsFile, before);
      await restarter.restart(member);
      return `${settingsFile} is as it was`;
    },
  };
}

// Assigns the new addresses, for `etcdctl cluster move` with and without --offline.

export interface Move<MemberReport extends ListedMember> {
  readonly member: MemberReport;
  readonly file: JoinFile;
  /** Its new peer URLs. */
  readonly to: readonly string[];
  /** Its new client URL. */
  readonly clientUrl: string;
}

/** The moves in list order. @throws {CliError} if the list is invalid */
export function movesTo<MemberReport extends ListedMember>(
  members: readonly MemberReport[],
  hosts: readonly Host[],
): readonly Move<MemberReport>[] {
  const moves = hosts.map(({ address, name }) => {
    const member = members.find((one) => one.name === name);
    if (member !== undefined) {
      const file = movedFile(member, address);
      const isSecure = member.clientUrls[0]!.startsWith("https:");
      const clientUrl = urlAt(address, file.ports.client, isSecure);
      return { member, file, to: [peerUrlOf(file)], clientUrl };
    }
    const names = members.map((one) => one.name).join(", ");
    throw badArguments(`there is no member ${name}: the members are ${names}`);
  });
  const after = members.flatMap((member) => {
    const name = member.name || `member-${member.id.toString(16)}`;
    const peerUrls = moves.find((one) => one.member === member)?.to ?? member.peerUrls;
    return peerUrls.map((peerUrl) => ({ name, peerUrl }));
  });
  const all = after.map(({ peerUrl }) => peerUrl);
  const twice = all.find((peerUrl, at) => all.indexOf(peerUrl) !== at);
  if (twice !== undefined) throw badArguments(`two members would be at ${twice}`);
  const movedCluster = after.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(",");
  return moves.map((move) => ({ ...move, file: { ...move.file, movedCluster } }));
}

interface Order<One> {
  /** Ordered so that each move's new addresses are free once the earlier moves are done. */
  readonly ordered: readonly One[];
  /** Moves that form cycles: the members swap addresses. */
  readonly circular: readonly One[];
}

export function orderOf<One extends Move<ListedMember>>(moves: readonly One[]): Order<One> {
  const ordered: One[] = [];
  let waiting = moves;
  for (;;) {
    const isFree = (move: One) =>
      !waiting.some((other) => other !== move && other.member.peerUrls.some((url) => move.to.includes(url)));
    const free = waiting.filter(isFree);
    if (free.length === 0) return { ordered, circular: waiting };
    ordered.push(...free);
    waiting = waiting.filter((move) => !free.includes(move));
  }
}

/** One member of each cycle. Once it releases its address, the others can move. */
export function roomMakers<One extends Move<ListedMember>>(moves: readonly One[]): readonly One[] {
  const [first, ...others] = orderOf(moves).circular;
  return first === undefined ? [] : [first, ...roomMakers(others)];
}

// etcdctl cluster move --offline: the addresses changed while all members were down. Each member is given the new
// addresses, and the cluster records them once it has a quorum again. The voters stay the same, so a minority cannot
// form a cluster of its own.

/** How long to wait for a process that holds the data directory to respond at its peer address. */
const startMs = 30_000;

async function moveOffline(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  const hosts = parseHosts(args[0]!, "the list of addresses");
  const settingsFile = flags.text("file");
  const settings = await readMemberSettings(settingsFile);
  const members = await recordedMembers(settings, hosts);
  const files = filesFor(members, hosts);
  const own = files.find(({ name }) => name === settings.name);
  if (own === undefined) {
    const text = `the list has no address for ${settings.name}, the member of this machine`;
    throw badArguments(`${text}: give the same list on all machines`);
  }
  rejectElsewhere(own);
  await rejectRunning(settings, own);
  const others = files.filter((file) => file !== own);
  await carryOut(invocation, {
    title: `Bring ${settings.name} back at ${own.address}`,
    notes: stayingNotes(members, hosts),
    steps: [
      ...(others.length === 0 ? [] : [filesStep(invocation, others, false)]),
      ...returnSteps(invocation, own, adviceOf(invocation, others)),
    ],
  });
}

function adviceOf(invocation: CliInvocation, others: readonly JoinFile[]): string[] {
  if (others.length === 0) return [];
  return ["on the other machines:", ...others.flatMap((file) => adviceFor(invocation, file))];
}

/** The member list according to this machine's member, running or stopped. @throws {CliError} */
async function recordedMembers(settings: Settings, hosts: readonly Host[]): Promise<readonly ListedMember[]> {
  const tls = peerTlsOf(settings);
  const address = hosts.find(({ name }) => name === settings.name)?.address;
  const { DataInUseError, stoppedMembers } = await import("../../store/datadir/index.ts");
  return pollUntil({
    what: "the member of this machine to tell the others",
    withinMs: startMs,
    async look() {
      for (const peerUrl of ownPeerUrls(settings, address)) {
        const running = await membersAt(tls, peerUrl).catch(() => undefined);
        if (running?.some(({ name }) => name === settings.name)) return running;
      }
      try {
        return await stoppedMembers(settings.dataDir);
      } catch (error) {
        // The member may be starting: retry.
        if (error instanceof DataInUseError) throw error;
        const text = `cannot read the members of the cluster: ${(error as Error).message}`;
        throw new CliError(exitCodes.error, text, { cause: error });
      }
    },
  });
}

/** One file for each member in the list. @throws {CliError} if the list is invalid */
function filesFor(members: readonly ListedMember[], hosts: readonly Host[]): readonly JoinFile[] {
  const moves = movesTo(members, hosts);
  const makingRoom = roomMakers(moves);
  const moved: MovedPeers = Object.fromEntries(
    moves.map((move) => {
      const { member, to } = move;
      // The same address under a URL that the cluster treats as different: port 02380 is 2380.
      const via = to.map((peerUrl) => peerUrl.replace(/:(\d+)$/, ":0$1"));
      const passing = makingRoom.includes(move) ? { via } : {};
      return [member.id.toString(16), { from: member.peerUrls, to, ...passing }];
    }),
  );
  return moves.map(({ file }) => ({ ...file, moved }));
}

function rejectElsewhere({ address, name }: JoinFile): void {
  if (isIP(address) === 0 || isThisMachine(address)) return;
  throw badArguments(`this machine, that of ${name}, does not have the address ${address}`);
}

/** @throws {CliError} if the cluster has a quorum, in which case members must move one at a time */
async function rejectRunning(settings: Settings, own: JoinFile): Promise<void> {
  const advertised = settings.initialAdvertisePeerUrls.map(({ href }) => href);
  if (advertised.includes(peerUrlOf(own))) return;
  for (const peerUrl of ownPeerUrls(settings)) {
    const state = await stateAt(peerTlsOf(settings), peerUrl);
    if (typeof state === "string" || state.leader === "0") continue;
    const text = "the cluster has a leader: leave out --offline, and members move while it runs";
    throw new CliError(exitCodes.error, text);
  }
}

function stayingNotes(members: readonly ListedMember[], hosts: readonly Host[]): string[] {
  const staying = members.filter(({ name }) => !hosts.some((host) => host.name === name));
  if (staying.length === 0) return [];
  return [`at their former addresses: ${staying.map(({ name }) => name).join(", ")}`];
}

/** The steps to run on the machine that the file is for. */
export function returnSteps(invocation: CliInvocation, file: JoinFile, advice: readonly string[]): Step[] {
  const { flags, io } = invocation;
  const settingsFile = flags.text("file");
  const plan = joinPlanOf(file, settingsFile);
  return [
    {
      text: `write the addresses to ${settingsFile}`,
      async run() {
        const { dataDir } = await readMemberSettings(settingsFile);
        // Written first: with only its settings changed, the member would dial the others at their old addresses.
        await writeMoved(dataDir, file.moved!);
        await changeSettings(settingsFile, addressSettings(plan, file.movedCluster!));
        if (file.isSecure) await issueForMachines(invocation, [], true);
        return undefined;
      },
    },
    { text: `start ${file.name}`, run: () => startOwn(invocation, "without waiting") },
    {
      text: "wait for a majority, which records the addresses",
      async run() {
        for (const line of advice) io.stdout.write(`      ${line}\n`);
        return majority(file, tlsOfMember(plan), flags.durationMs("wait"));
      },
    },
  ];
}

async function writeMoved(dataDir: string, moved: MovedPeers): Promise<void> {
  const path = movedPeersPath(dataDir);
  const { gid, uid } = await stat(join(dataDir, "member")).catch((error: Error) => {
    throw new CliError(exitCodes.error, `there is no member: ${error.message}`);
  });
  const { findDataOwner } = await import("../../store/datadir/index.ts");
  await actAs(await findDataOwner(dataDir), () => {
    const owner = isRoot() ? { gid, uid } : undefined;
    return replaceFile(path, JSON.stringify(moved), { mode: 0o600, owner });
  });
  changed("the member is told where the others are");
}

/** Resolves when the cluster has recorded all addresses. @throws {CliError} */
function majority(file: JoinFile, tls: PeerTls | undefined, withinMs: number): Promise<string> {
  const moved = new Map(Object.entries(file.moved!));
  const peerUrl = peerUrlOf(file);
  return pollUntil({
    what: "a majority of the members",
    withinMs,
    async look() {
      const state = await stateAt(tls, peerUrl);
      if (state === "silent") throw new Error(`${file.name} does not answer at ${peerUrl}`);
      if (state === "unknown" || state.leader === "0") throw new Error("there is no leader yet");
      const members = await membersAt(tls, peerUrl);
      const isAt = ({ id, peerUrls }: ListedMember, place: "from" | "via" | "to") =>
        moved.get(id.toString(16))?.[place]?.join() === peerUrls.join();
      const isLeft = (member: ListedMember) => isAt(member, "from") || isAt(member, "via");
      if (members.some((member) => isLeft(member) && !isAt(member, "to"))) {
        throw new Error("the cluster has not recorded the addresses yet");
      }
      const elsewhere = members
        .filter((member) => moved.has(member.id.toString(16)) && !isAt(member, "to"))
        .map(({ name, peerUrls }) => `${name} is at ${peerUrls.join(", ")}, as its machine says`);
      return ["the cluster has a leader, and the new addresses", ...elsewhere].join("; ");
    },
  });
}
