import { type ConfState, type Entry, emptyConfState, type HardState, type Snapshot } from "../../raft/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { isKnownToAll } from "../apply/index.ts";
import {
  attributesRequest,
  type ClusterChange,
  decodeClusterRequest,
  decodeV2Request,
  encodeV2State,
  isNewer,
  type MembershipStore,
  parseVersion,
  toClusterVersion,
  versionRequest,
} from "../membership/index.ts";
import { decodeLogRequest, type LogRequest } from "../snapshot/index.ts";
import {
  newestSnapshot,
  openWal,
  readSnapshotMarks,
  restoreTerm,
  SnapshotFiles,
  WalCorruptionError,
  WalMissingError,
} from "../wal/index.ts";
import type { MemberTools } from "./data-dir.ts";
import { copyFiles, exists } from "./new-directory.ts";

interface LogDirs {
  readonly wal: string;
  readonly snap: string;
}

interface MemberLog extends LogDirs {
  /** The store of the same member, which can still be restored if its WAL cannot be read. */
  readonly store?: string;
  /** For an upstream member: whether its store has everything that a `.snap` file has, as it does from 3.6 on. */
  readonly isStoreComplete?: () => Promise<boolean>;
}

/** A member's WAL, from its newest snapshot on. */
export interface CopiedLog {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly hardState: HardState;
  /** It has no data if only the WAL records it. */
  readonly snapshot: Snapshot | undefined;
  readonly lastIndex: number;
  /** Returns the term of the entry at this index, or undefined if the log does not contain it. */
  termAt(index: number): number | undefined;
  /** Entries with a higher index, committed or not. */
  entriesAfter(index: number): readonly Entry[];
}

const segmentNames = /^[0-9a-f]{16}-[0-9a-f]{16}\.wal$/;
const snapshotNames = /^[0-9a-f]{16}-[0-9a-f]{16}\.snap$/;

/**
 * Copies the WAL and the snapshots of a member, of the appliance or upstream: both have the same format. Opens the copy
 * like a member, which truncates a tail torn by a crash.
 * @throws {Error} with recovery advice, if the WAL is damaged or missing; or the system's error
 */
export async function copyLog(from: MemberLog, to: LogDirs, tools: MemberTools): Promise<CopiedLog> {
  tools.logger.info("copying the WAL");
  try {
    if (from.store !== undefined && !(await exists(from.wal))) {
      throw new WalMissingError(
        `${from.wal}: no such file or directory; if the WAL is in another directory, set --wal-dir`,
      );
    }
    return await copyAndOpen(from, to, tools);
  } catch (error) {
    const isOfLog = error instanceof WalCorruptionError || error instanceof WalMissingError;
    if (from.store === undefined || !isOfLog) throw error;
    const reason = error.message.replaceAll(to.wal, from.wal).replaceAll(to.snap, from.snap);
    throw new Error(
      `${reason}; without the WAL, you can restore a new cluster from the backend: etcdutl snapshot restore ${from.store} --skip-hash-check --data-dir <new directory>`,
    );
  }
}

async function copyAndOpen(from: MemberLog, to: LogDirs, tools: MemberTools): Promise<CopiedLog> {
  const { disk, clock, logger } = tools;
  await copyFiles(from.wal, to.wal, segmentNames);
  await copyFiles(from.snap, to.snap, snapshotNames);
  const files = new SnapshotFiles(disk, { dir: to.snap, clock, logger });
  const snapshot = await newestSnapshot(disk, files, { dir: to.wal, clock });
  if (from.isStoreComplete === undefined) return openCopy({ dir: to.wal, snapshot }, tools);
  const fromIndex = snapshot?.metadata.index ?? 0;
  const marks = await readSnapshotMarks(disk, { dir: to.wal, clock, fromIndex });
  const withoutFile = marks.filter(({ index }) => index > fromIndex);
  if (withoutFile.length === 0) return openCopy({ dir: to.wal, snapshot }, tools);
  const { index, term, confState } = withoutFile.reduce((a, b) => (b.index > a.index ? b : a));
  if (confState !== undefined && (await from.isStoreComplete())) {
    return openCopy({ dir: to.wal, snapshot: { data: nothing, metadata: { index, term, confState } } }, tools);
  }
  const missing = `${from.snap} has no intact .snap file of index ${index}, where etcd before 3.6 keeps its members and v2 keys; the backend has no v2 keys`;
  // The entries before a snapshot can replace its file, except those of a restore, which lack the restored keys.
  if (withoutFile.some((mark) => mark.term === restoreTerm)) throw new WalMissingError(missing);
  return openCopy({ dir: to.wal, snapshot }, tools).catch((error: unknown) => {
    throw error instanceof WalCorruptionError ? new WalMissingError(`${error.message}; ${missing}`) : error;
  });
}

async function openCopy(
  { dir, snapshot }: { readonly dir: string; readonly snapshot: Snapshot | undefined },
  { disk, clock, logger }: MemberTools,
): Promise<CopiedLog> {
  const start = { index: snapshot?.metadata.index ?? 0, term: snapshot?.metadata.term ?? 0 };
  const opened = await openWal(disk, { dir, clock, logger, start });
  await opened.wal.close();
  const { repaired, entries, hardState } = opened;
  if (repaired !== undefined) logger.warn("repaired the log's tail after a crash", { ...repaired });
  const { nodeId, clusterId } = etcdserverpb.Metadata.decode(opened.metadata);
  return {
    memberId: nodeId,
    clusterId,
    hardState,
    snapshot,
    lastIndex: start.index + entries.length,
    termAt: (index) => (index === start.index ? start.term : entries[index - start.index - 1]?.term),
    entriesAfter: (index) => entries.slice(Math.max(0, index - start.index)),
  };
}

interface LogToAdapt {
  readonly wal: string;
  /** The copied log. */
  readonly log: CopiedLog;
  /** The last log entry in the store. */
  readonly place: { readonly index: number };
  /** The version of the etcd that will use the log, such as `3.5.17`. */
  readonly program: string;
  readonly isUpstream?: boolean;
}

/**
 * Adapts the entries of a copied log that are not in the store yet, so that the program can apply them: rewritten
 * entries replace those with the same indexes.
 */
export async function adaptLog(
  { wal: dir, log, place, program, isUpstream = false }: LogToAdapt,
  { disk, clock, logger }: MemberTools,
): Promise<void> {
  const entries = log.entriesAfter(place.index);
  const fitted = entries.map((entry) => adaptEntry(entry, program, { isUpstream }));
  const first = fitted.findIndex((entry, n) => entry !== entries[n]);
  if (first < 0) return;
  const changed = fitted.filter((entry, n) => entry !== entries[n]).map(({ index }) => index);
  logger.warn(`rewriting WAL entries for etcd ${program}`, { indexes: changed });
  const start = log.snapshot?.metadata ?? { index: 0, term: 0 };
  const { wal } = await openWal(disk, { dir, clock, logger, start });
  try {
    await wal.append({ entries: fitted.slice(first), hardState: log.hardState });
  } finally {
    await wal.close();
  }
}

// A cluster's version is the lowest version of its members, and normally does not decrease. Moving a member's data to
// an older etcd must lower it. The new version is written to the store and to a new snapshot, at which the log then
// begins, because the earlier entries still contain the old version.

/** Derives the raft configuration from the membership, and so as of the store's position in the log. */
export function toConfState(membership: MembershipStore): ConfState {
  const idsOf = (isLearner: boolean): bigint[] =>
    membership
      .members()
      .filter((member) => member.isLearner === isLearner)
      .map(({ id }) => id);
  return { ...emptyConfState, voters: idsOf(false), learners: idsOf(true) };
}

/**
 * Lowers the cluster version to that of the etcd that will use the data, if necessary.
 * @param program the version of that etcd, such as `3.5.17`
 * @returns whether the version was lowered
 */
export function lowerVersion(membership: MembershipStore, program: string, { logger }: MemberTools): boolean {
  const { clusterVersion } = membership;
  if (clusterVersion === undefined || !isNewer(clusterVersion, program)) return false;
  const version = toClusterVersion(parseVersion(program)!);
  logger.warn(`lowering the cluster version from ${clusterVersion} to ${version}`);
  membership.applyCluster({ kind: "version", version });
  return true;
}

interface Seal {
  readonly wal: string;
  readonly snap: string;
  readonly log: CopiedLog;
  readonly membership: MembershipStore;
  /** The store's position in the log. */
  readonly place: { readonly index: number; readonly term: number };
  /**
   * The data of the new snapshot, with the members and the v2 keys.
   * @default only the members
   */
  readonly v2State?: Buffer | undefined;
}

/** Makes a copied log begin at the store's position. Entries that are not in the store yet stay. */
export async function startLogAtStoreIndex(
  { wal: dir, snap, log, membership, place, v2State = encodeV2State(membership) }: Seal,
  { disk, clock, logger }: MemberTools,
): Promise<void> {
  const before = log.snapshot?.metadata ?? { index: 0, term: 0 };
  const files = new SnapshotFiles(disk, { dir: snap, clock, logger });
  const metadata = { ...place, confState: toConfState(membership) };
  if (place.index === before.index) await files.remove(before);
  await files.save({ data: v2State, metadata });
  const { wal, hardState } = await openWal(disk, { dir, clock, logger, start: before });
  try {
    const commit = Math.max(hardState.commit, place.index);
    await wal.append({ entries: [], hardState: { ...hardState, commit } });
    if (place.index > before.index) await wal.saveSnapshot(metadata);
  } finally {
    await wal.close();
  }
}

// The following functions convert log entries that are not in the store yet. The etcd that will apply them may be older
// than the one that wrote them.

const { InternalRaftRequest, Request } = etcdserverpb;

const nothing = Buffer.alloc(0);

/**
 * Converts an entry so that a program of version `program` (`3.5.17`) can apply it: with no higher cluster version than
 * that, and of a kind that the program knows. An entry without meaning for an older program becomes empty. Returns the
 * entry itself if possible, so that members moved one after the other have the same log.
 * @param isUpstream - the program is upstream etcd
 */
export function adaptEntry(
  entry: Entry,
  program: string,
  { isUpstream = false }: { readonly isUpstream?: boolean } = {},
): Entry {
  const requested = decodeLogRequest(entry);
  if (requested === undefined) return entry;
  let data: Buffer | undefined;
  if (requested.kind === "v3") data = adaptV3(requested.request, program);
  else if (decodeV2Request(requested.request) !== undefined) data = adaptV2(requested.request, program);
  else if (isUpstream) data = adaptV2KeyRequest(requested, program);
  return data === undefined ? entry : { ...entry, data };
}

/** Upstream etcd exits on v2 requests from 3.6 on, so the entry is emptied. Earlier versions need the plain v2 form. */
function adaptV2KeyRequest(
  { request, isBesideRange }: Extract<LogRequest, { kind: "v2" }>,
  program: string,
): Buffer | undefined {
  if (!isNewer("3.6.0", program)) return nothing;
  return isBesideRange ? Request.encode(request) : undefined;
}

/** Whether the entry is a v2 request that sets neither a member's attributes nor the cluster version. */
export function isUsersV2Request(entry: Entry): boolean {
  const requested = decodeLogRequest(entry);
  return requested?.kind === "v2" && decodeV2Request(requested.request) === undefined;
}

/** Returns the entry's `ClusterChange`, in v2 or v3 form, if it has one. Configuration changes do not count. */
export function clusterChangeIn(entry: Entry): ClusterChange | undefined {
  const requested = decodeLogRequest(entry);
  if (requested === undefined) return undefined;
  return requested.kind === "v2" ? decodeV2Request(requested.request) : decodeClusterRequest(requested.request);
}

/** Lowers the version in a v2 request that sets the cluster version. Returns undefined if no change is needed. */
function adaptV2(request: etcdserverpb.Request, program: string): Buffer | undefined {
  const change = decodeV2Request(request);
  if (change?.kind !== "version" || !isNewer(change.version, program)) return undefined;
  return Request.encode({ ...request, val: versionAtMost(change.version, program) });
}

function adaptV3(request: etcdserverpb.InternalRaftRequest, program: string): Buffer | undefined {
  const change = decodeClusterRequest(request);
  const isKnown = isKnownToAll(request, program);
  if (change?.kind === "version") {
    const ver = versionAtMost(change.version, program);
    if (!isKnown) return Request.encode({ ...versionRequest(ver), id: readRequestId(request) });
    if (ver === change.version) return undefined;
    const clusterVersionSet = { ...request.clusterVersionSet!, ver };
    return InternalRaftRequest.encode({ ...request, clusterVersionSet });
  }
  if (isKnown) return undefined;
  if (change?.kind !== "attributes") return nothing;
  const { id, attributes } = change;
  return Request.encode({ ...attributesRequest(id, attributes), id: readRequestId(request) });
}

function versionAtMost(version: string, program: string): string {
  return isNewer(version, program) ? toClusterVersion(parseVersion(program)!) : version;
}

function readRequestId(request: etcdserverpb.InternalRaftRequest): bigint {
  return request.header?.id ?? request.id;
}
