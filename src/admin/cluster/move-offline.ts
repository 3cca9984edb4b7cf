// etcdctl cluster move --offline: the addresses changed while all members were down. Each member is given the new
// addresses, and the cluster records them once it has a quorum again. The voters stay the same, so a minority cannot
// form a cluster of its own.

import { stat } from "node:fs/promises";
import { isIP } from "node:net";
import { join } from "node:path";
import { includesUrl, isThisMachine } from "../../platform/address/index.ts";
import { type ClusterMember, errorMessage } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { actAs, isRoot } from "../../platform/host/index.ts";
import {
  isOccupied,
  isReplacementUnfinished,
  type MovedPeers,
  memberPaths,
  movedPeersMarker,
  readRecordedMembers,
} from "../../store/datadir/layout/index.ts";
import { readMemberSettings } from "../certs/host-settings.ts";
import { recordChange } from "../durable-changes.ts";
import { AdminError, invalidArgument } from "../error.ts";
import type { Host } from "../init/plan.ts";
import { type PeerView, queryOwnViews, queryPeerViews } from "../observe/peer-members.ts";
import { getPeerTls, type PeerTls } from "../peer-queries.ts";
import { pollUntil } from "../poll.ts";
import { findUnitName } from "../unit-name.ts";
import { writeJoinFilesStep } from "./actions/write-join-files.ts";
import { editAddresses } from "./edit-addresses.ts";
import { formatPeerUrl, type JoinFile, tlsOfMember, toJoinPlan } from "./join-file.ts";
import { addressSettings, startLocalMember } from "./local-member.ts";
import { certifyOwnAddress, deleteCopies } from "./machine-certificates.ts";
import { buildMoves, type Destination, findCycleBreakers } from "./move-order.ts";
import type { JoinFileOptions, LocalOptions } from "./options.ts";
import { OtherMachines } from "./other-machines.ts";
import type { Step, Task } from "./steps.ts";

/** How long to wait for a process that holds the data directory to respond at its peer address. */
const startMs = 30_000;

/** @throws {AdminError} */
export async function planOfflineMove(options: JoinFileOptions & Destination): Promise<Task> {
  const { hosts, settingsFile } = options;
  const settings = await readMemberSettings(settingsFile);
  const members = await recordedMembers(settings, hosts);
  const files = filesFor(members, options);
  const own = files.find(({ name }) => name === settings.name);
  if (own === undefined) {
    const text = `the list has no address for ${settings.name}, the member of this machine`;
    throw invalidArgument(`${text}: give the same list on all machines`);
  }
  checkAddressIsLocal(own);
  const isListed = (file: JoinFile) =>
    members.some(({ name, peerUrls }) => name === file.name && includesUrl(peerUrls, formatPeerUrl(file)));
  if (files.every(isListed) && (await isMoveRecorded(own, getPeerTls(settings)))) {
    return { title: "the cluster runs at these addresses", notes: [], steps: [] };
  }
  await checkNoQuorum(settings, own);
  const others = files.filter((file) => file !== own);
  const machines = new OtherMachines(options);
  return {
    title: `Bring ${settings.name} back at ${own.address}`,
    notes: stayingNotes(members, hosts),
    // The other machines decide their own addresses, and may follow later.
    listUnmet: async () =>
      (await isMoveRecorded(own, tlsOfMember(toJoinPlan(own, settingsFile))))
        ? []
        : ["the cluster has not recorded the addresses"],
    steps: [
      ...(others.length === 0
        ? []
        : [await writeJoinFilesStep({ files: others, hasOwn: false }, { machines, options })]),
      ...(await offlineMoveSteps(options, own, { machines, others })),
    ],
  };
}

/** The view of this machine's member, if it runs. A response without a member ID needs upstream's data here. */
async function queryLocalMember(settings: Settings, address?: string): Promise<PeerView | undefined> {
  const isUpstream = await isOccupied(memberPaths(settings.dataDir).upstreamStore);
  return (await queryOwnViews(settings, address)).find(({ state }) => isUpstream || state !== undefined);
}

/** The member list according to this machine's member, running or stopped. @throws {AdminError} */
async function recordedMembers(settings: Settings, hosts: readonly Host[]): Promise<readonly ClusterMember[]> {
  const address = hosts.find(({ name }) => name === settings.name)?.address;
  const { DataInUseError, stoppedMembers } = await import("../../store/datadir/index.ts");
  return pollUntil({
    what: "this machine's member to report the member list",
    timeoutMs: startMs,
    async poll() {
      const running = await queryLocalMember(settings, address);
      if (running !== undefined) return running.members;
      try {
        return await stoppedMembers(settings.dataDir);
      } catch (error) {
        // The member may be starting: retry.
        if (error instanceof DataInUseError) throw error;
        const ofLastRun = await membersOfLastRun(settings.dataDir);
        if (ofLastRun !== undefined) return ofLastRun;
        const text = `cannot read the members of the cluster: ${errorMessage(error)}`;
        throw new AdminError(text, { cause: error });
      }
    },
  });
}

/**
 * For a member whose backend is lost or damaged, and which cannot repair it until it knows where the others are.
 * Undefined if the member itself is gone or is being replaced, as the peers file outlives it.
 */
async function membersOfLastRun(dataDir: string): Promise<readonly ClusterMember[] | undefined> {
  if (!(await isOccupied(join(dataDir, "member"))) || (await isReplacementUnfinished(dataDir))) return undefined;
  return readRecordedMembers(dataDir);
}

/** One file for each member in the list. @throws {AdminError} if the list is invalid */
function filesFor(members: readonly ClusterMember[], destination: Destination): readonly JoinFile[] {
  const moves = buildMoves(members, destination);
  const cycleBreakers = findCycleBreakers(moves);
  const moved: MovedPeers = Object.fromEntries(
    moves.map((move) => {
      const { member, to } = move;
      // Members that swap addresses need an intermediate URL. With a leading zero in the port (02380), the cluster sees
      // a different URL that still leads to the same address.
      const via = to.map((peerUrl) => peerUrl.replace(/:(\d+)$/, ":0$1"));
      const passing = cycleBreakers.includes(move) ? { via } : {};
      return [member.id.toString(16), { from: member.peerUrls, to, ...passing }];
    }),
  );
  return moves.map(({ file }) => ({ ...file, moved }));
}

function checkAddressIsLocal({ address, name }: JoinFile): void {
  if (isIP(address) === 0 || isThisMachine(address)) return;
  throw invalidArgument(`the new address of ${name}, ${address}, is not an address of this machine`);
}

/** @throws {AdminError} if the cluster has a quorum, in which case members must move one at a time */
async function checkNoQuorum(settings: Settings, own: JoinFile): Promise<void> {
  const advertised = settings.initialAdvertisePeerUrls.map(({ href }) => href);
  if (advertised.includes(formatPeerUrl(own))) return;
  if (((await queryLocalMember(settings))?.state?.leader ?? "0") === "0") return;
  throw new AdminError("the cluster has a leader: omit --offline to move the members while it runs");
}

function stayingNotes(members: readonly ClusterMember[], hosts: readonly Host[]): string[] {
  const staying = members.filter(({ name }) => !hosts.some((host) => host.name === name));
  if (staying.length === 0) return [];
  return [`these members keep their addresses: ${staying.map(({ name }) => name).join(", ")}`];
}

/** The steps to run on the machine that the file is for. */
export async function offlineMoveSteps(
  options: LocalOptions,
  file: JoinFile,
  { machines, others = [] }: { readonly machines?: OtherMachines; readonly others?: readonly JoinFile[] } = {},
): Promise<Step[]> {
  const { settingsFile, waitMs } = options;
  const plan = toJoinPlan(file, settingsFile);
  const addresses = addressSettings(plan, file.movedCluster!);
  const { config, listeners } = await editAddresses(settingsFile, addresses, { isOffline: true });
  return [
    {
      text: `write the addresses to ${config.path}${listeners}`,
      async run() {
        const { dataDir } = await readMemberSettings(settingsFile);
        // This file is written first. With only its settings changed, the member would dial the old peer addresses.
        await writeMoved(dataDir, file.moved!);
        if (file.isSecure) await certifyOwnAddress(options, file.address);
        await config.write();
        return undefined;
      },
    },
    {
      text: `start ${file.name}`,
      stops: findUnitName(options.settingsFile),
      run: () => startLocalMember(options, "without waiting"),
    },
    {
      text: "wait for a quorum to commit the new addresses",
      async run(reporter) {
        if (others.length > 0) reporter.info("on the other machines:");
        for (const other of others) await machines!.deliver(other, reporter);
        const outcome = await waitForQuorum(file, tlsOfMember(plan), waitMs);
        // No later run writes the join files again. They stay, since a machine outside the quorum may need its own.
        for (const { name } of others) await deleteCopies(options, { name });
        return outcome;
      },
    },
  ];
}

async function writeMoved(dataDir: string, moved: MovedPeers): Promise<void> {
  const { gid, uid } = await stat(join(dataDir, "member")).catch((error: Error) => {
    throw new AdminError(`there is no member: ${error.message}`);
  });
  const { findDataOwner } = await import("../../store/datadir/index.ts");
  await actAs(await findDataOwner(dataDir), () => {
    const owner = isRoot() ? { gid, uid } : undefined;
    return movedPeersMarker(dataDir, { owner }).write(moved);
  });
  recordChange("the member is told where the others are");
}

/** Whether this machine's member runs at its new address, in a cluster that has recorded the move. */
export function isMoveRecorded(file: JoinFile, tls: PeerTls | undefined): Promise<boolean> {
  return waitForQuorum(file, tls, 0).then(
    () => true,
    () => false,
  );
}

/** Resolves when the cluster has recorded all addresses. @throws {AdminError} */
function waitForQuorum(file: JoinFile, tls: PeerTls | undefined, timeoutMs: number): Promise<string> {
  const moved = new Map(Object.entries(file.moved!));
  const peerUrl = formatPeerUrl(file);
  return pollUntil({
    what: "a quorum",
    timeoutMs,
    async poll() {
      const [view] = await queryPeerViews(tls, [peerUrl]);
      if (view === undefined) throw new Error(`${file.name} does not respond at ${peerUrl}`);
      const { members, state } = view;
      if (state === undefined || state.leader === "0") throw new Error("there is no leader yet");
      const isAt = ({ id, peerUrls }: ClusterMember, place: "from" | "via" | "to") =>
        moved.get(id.toString(16))?.[place]?.join() === peerUrls.join();
      const isLeft = (member: ClusterMember) => isAt(member, "from") || isAt(member, "via");
      if (members.some((member) => isLeft(member) && !isAt(member, "to"))) {
        throw new Error("the cluster has not recorded the addresses yet");
      }
      const elsewhere = members
        .filter((member) => moved.has(member.id.toString(16)) && !isAt(member, "to"))
        .map(({ name, peerUrls }) => `${name} is at ${peerUrls.join(", ")}, as configured on its machine`);
      return ["the cluster has a leader and has committed the new addresses", ...elsewhere].join("; ");
    },
  });
}
