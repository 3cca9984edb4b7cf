import { readdir, realpath } from "node:fs/promises";
import { join, resolve } from "node:path";
import { EtcdError, etcdVersion, formatHexId } from "../../platform/base/index.ts";
import { hostDisk, RealClock } from "../../platform/host/index.ts";
import { type Entry, EntryType } from "../../raft/index.ts";
import { raftpb } from "../../wire/protobuf/index.ts";
import type { BoltFile } from "../backend/bolt/index.ts";
import type { Backend } from "../backend/index.ts";
import {
  decodeConfChange,
  encodeV2State,
  isNewer,
  isVersionDecided,
  loadMembership,
  type MembershipStore,
} from "../membership/index.ts";
import { adoptMembers, indexKey, readMeta, rebuildV2 } from "../snapshot/index.ts";
import { loadV2Store, unixNs } from "../v2store/index.ts";
import { inspectWal, readSnapshotMarks, SnapshotFiles } from "../wal/index.ts";
import {
  adaptLog,
  type CopiedLog,
  clusterChangeIn,
  copyLog,
  lowerVersion,
  startLogAtStoreIndex,
} from "./copied-log.ts";
import { isFileLocked, type MemberTools } from "./data-dir.ts";
import {
  findStoreDisk,
  importedName,
  isOccupied,
  type MemberLocation,
  type MemberPaths,
  memberPaths,
  removeRemains,
  separateWalDir,
} from "./layout/index.ts";
import { exists, makeDataDir } from "./new-directory.ts";
import { writeOrigin } from "./origin.ts";
import { type ReplacedMember, replaceMember } from "./replace-member.ts";
import { fillStore, firstTerm } from "./restore-member.ts";
import { checkSameStore, openStoreFile, type StoreFile, type VerifiedStore } from "./store-file.ts";
import { checkV2BackupOrigin, isV2BackupStore } from "./v2-backup.ts";

export interface MemberImport {
  /** Data directory of a stopped upstream member. It is only read. */
  readonly from: string;
  /** The member's WAL directory, or "" if the WAL is in the data directory. */
  readonly walDir: string;
  /** The data directory to create. If it already exists, it must be empty. */
  readonly to: string;
  /** Identifies the source data (see `computeOrigin`). It is stored in the new directory. */
  readonly origin?: string | undefined;
  /** Rejects the data of a member that has run. */
  readonly onlyJustRestored?: boolean;
  /** Rejects the data of a member that was removed from its cluster. */
  readonly onlyStartable?: boolean;
}

/** The data belong to a member that has run, but only those of a fresh restore are accepted. */
export class MemberHasRunError extends Error {
  override readonly name = "MemberHasRunError";
}

/** The result of moving a member. */
export interface MovedMember extends VerifiedStore {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly memberNames: readonly string[];
  /** `storeIndex` is the last entry applied to the store, and `lastIndex` is the last entry in the WAL. */
  readonly storeIndex: number;
  readonly lastIndex: number;
}

/**
 * Creates a data directory of the appliance with everything from an upstream member of 3.4 to 3.7: WAL, snapshots and
 * store. The stores are compared before the directory is renamed into place.
 * @throws {Error} with a single-line message, after removing the new directory
 */
export async function importMember(
  { from, walDir, to, origin, onlyJustRestored = false, onlyStartable = false }: MemberImport,
  tools: MemberTools,
): Promise<MovedMember> {
  const paths = memberPaths(from, walDir);
  await checkImportSource({ from, walDir });
  const fill = async (building: string): Promise<MovedMember> => {
    const target = memberPaths(building);
    const isStoreComplete = () => hasStorageVersion(paths.upstreamStore);
    const log = await copyLog({ ...paths, store: paths.upstreamStore, isStoreComplete }, target, tools);
    await writeOrigin(building, origin);
    if (onlyJustRestored && !isJustRestored(log)) {
      throw new MemberHasRunError(`${from} holds a member that has already run`);
    }
    const { file, place } = await openUpstreamStore(paths, log);
    try {
      let same: VerifiedStore | undefined;
      let memberNames: readonly string[] = [];
      const isV2Backup = await isV2BackupStore(file.bolt);
      if (isV2Backup) checkV2BackupOrigin(from, log);
      const missing = isV2Backup ? (["key"] as const) : [];
      // Bucket `v2store` is skipped, because `importV2Keys` rebuilds it from the WAL and its snapshot.
      const filled = { file: file.bolt, metadata: place, leftOut: ["v2store", ...missing] as const };
      await fillStore(target.store, filled, {
        tools,
        async change(backend) {
          same = await checkSameStore(file.bolt, backend, { ...tools, leftOut: missing });
          const reconcile = isV2Backup ? forgetOldMembers : reconcileMembers;
          memberNames = await reconcile(backend, { ...target, log, place }, tools);
          if (onlyStartable && (await loadMembership({ backend })).isRemoved(log.memberId)) {
            throw new Error(`${from} holds a member that was removed from its cluster`);
          }
          await importV2Keys(backend, { log, place }, tools);
        },
      });
      return {
        ...same!,
        memberId: log.memberId,
        clusterId: log.clusterId,
        memberNames,
        storeIndex: place.index,
        lastIndex: log.lastIndex,
      };
    } finally {
      await file.close();
    }
  };
  return makeDataDir(to, fill);
}

/** @throws {Error} unless the directory has a stopped member of upstream etcd 3.4 or later */
export async function checkImportSource({ from, walDir }: Pick<MemberImport, "from" | "walDir">): Promise<void> {
  const paths = memberPaths(from, walDir);
  if (await isOccupied(paths.store)) throw new Error(`${from} already holds a member of this etcd`);
  if (!(await exists(paths.upstreamStore))) {
    throw new Error(`${from} holds no member of upstream etcd: ${paths.upstreamStore} does not exist`);
  }
  if (await isFileLocked(paths.upstreamStore)) {
    throw new Error(`${from} is in use by another process: stop that etcd first`);
  }
  await rejectSecondLog(from, walDir);
  const version = await findTooOldVersion({ dataDir: from, walDir });
  if (version !== undefined) {
    throw new Error(
      `${from} holds a member of a cluster of version ${version}: upgrade the cluster to upstream's 3.4 first`,
    );
  }
}

/**
 * Returns the cluster version of a stopped upstream member, such as `3.3.0`, if it is older than 3.4. Those versions
 * serve the v2 API by default, and the appliance cannot run beside them. A fresh restore of any version is
 * accepted, as it has neither v2 keys nor running members. This only reads. The import reports an unreadable store.
 */
export async function findTooOldVersion({ dataDir, walDir }: MemberLocation): Promise<string | undefined> {
  const paths = memberPaths(dataDir, walDir);
  const { version = "" } = (await readUpstreamInfo(paths.upstreamStore).catch(() => undefined)) ?? {};
  if (!isVersionDecided(version) || !isNewer("3.4.0", version)) return undefined;
  return (await isStillInFirstTerm(paths).catch(() => false)) ? undefined : version;
}

/**
 * Upstream's `snapshot restore` creates a WAL next to the store by default, while an old one may still be in `walDir`.
 */
async function rejectSecondLog(from: string, walDir: string): Promise<void> {
  const { wal: beside } = memberPaths(from);
  if (walDir === "" || resolve(walDir) === resolve(beside)) return;
  const names = await readdir(beside).catch((): string[] => []);
  if (!names.some((name) => name.endsWith(".wal"))) return;
  if ((await realpath(beside)) === (await realpath(walDir).catch(() => ""))) return;
  throw new Error(
    `Cannot import ${from}: found a WAL in both ${walDir} (--wal-dir) and ${beside}; after a restore the latter is the current one: replace the files in ${walDir} with its files`,
  );
}

/** Rebuilds the v2 store up to the store's log position. The member applies later entries itself. */
async function importV2Keys(
  backend: Backend,
  { log, place }: SettledStore,
  { clock, logger }: MemberTools,
): Promise<void> {
  const store = await loadV2Store({ backend, nowNs: () => unixNs(clock) });
  const entries = log.entriesAfter(0).filter(({ index }) => index <= place.index);
  rebuildV2(store, { snapshot: log.snapshot, entries, logger });
}

interface SettledStore {
  readonly log: CopiedLog;
  readonly place: UpstreamStore["place"];
}

/** Makes sure that the members are known, and that the cluster's version is supported. */
async function reconcileMembers(
  backend: Backend,
  target: SettledStore & { readonly wal: string; readonly snap: string },
  tools: MemberTools,
): Promise<readonly string[]> {
  const { memberId, snapshot } = target.log;
  const membership = await membershipOf(backend, target, tools);
  if (snapshot?.data.length === 0) {
    // The appliance starts from a snapshot's file.
    const files = new SnapshotFiles(tools.disk, { dir: target.snap, clock: tools.clock });
    await files.save({ ...snapshot, data: encodeV2State(membership) });
  }
  await adaptLog({ ...target, program: etcdVersion }, tools);
  if (lowerVersion(membership, etcdVersion, tools)) {
    await startLogAtStoreIndex({ ...target, membership }, tools);
  }
  if (membership.isRemoved(memberId)) {
    tools.logger.warn(`member ${formatHexId(memberId)} was removed from its cluster: it will not start`);
  }
  return listMemberNames(membership);
}

/**
 * A v2 backup has a new member ID, which --force-new-cluster adds. That would fail while the backup's snapshot has the
 * old members, one of them with the same peer URL.
 */
async function forgetOldMembers(
  backend: Backend,
  target: SettledStore & { readonly wal: string; readonly snap: string },
  tools: MemberTools,
): Promise<readonly string[]> {
  tools.logger.warn("importing a v2 backup: it has only the v2 keys that upstream etcd has written");
  const { snapshot, memberId } = target.log;
  if (snapshot === undefined || snapshot.metadata.confState.voters.includes(memberId)) {
    return reconcileMembers(backend, target, tools);
  }
  await startLogAtStoreIndex({ ...target, membership: await loadMembership({ backend }) }, tools);
  return [];
}

async function membershipOf(
  backend: Backend,
  { log, place }: SettledStore,
  tools: MemberTools,
): Promise<MembershipStore> {
  const { index } = place;
  if (place.isOfKeysOnly && hasConfChangeAfter(log, index)) {
    return membersAt({ index, log }, backend, tools);
  }
  const membership = await loadMembership({ backend });
  if (membership.members().length === 0 && log.snapshot !== undefined) {
    adoptMembers(membership, log.snapshot, tools.logger);
  }
  return membership;
}

/** Member names, or IDs for members that have never run. */
export function listMemberNames(membership: MembershipStore): string[] {
  return membership.members().map(({ id, name }) => (name === "" ? formatHexId(id) : name));
}

// Reads from `meta` upstream etcd's position in the log, and chooses the file that is the store.

interface UpstreamStore {
  readonly file: StoreFile;
  readonly place: UpstreamPosition;
}

/** The last log entry in a store. */
interface UpstreamPosition {
  readonly index: number;
  readonly term: number;
  /**
   * Set for a 3.4 store, whose index advances only on key writes. It may already include later entries of other kinds.
   */
  readonly isOfKeysOnly: boolean;
}

/**
 * Opens the store that an upstream member would start from. This is normally its own. If the member crashed after it
 * logged a leader's snapshot but before it switched to it, it is the received store. The caller must close it.
 * @throws {Error} if neither store reaches the beginning of the log
 */
async function openUpstreamStore(
  paths: { readonly snap: string; readonly upstreamStore: string },
  log: CopiedLog,
): Promise<UpstreamStore> {
  const begin = log.snapshot?.metadata.index ?? 0;
  const own = await openStoreFile(paths.upstreamStore);
  try {
    const { index, term } = await readPlace(own.bolt);
    if (index >= begin) {
      const isOfKeysOnly = term === undefined;
      return { file: own, place: { index, term: findTerm(log, index, term), isOfKeysOnly } };
    }
  } catch (error) {
    await own.close();
    throw error;
  }
  await own.close();
  const received = join(paths.snap, `${begin.toString(16).padStart(16, "0")}.snap.db`);
  if (!(await exists(received))) {
    throw new Error(
      `Cannot import ${paths.upstreamStore}: its WAL begins after index ${begin}, which the backend has not reached; start the upstream member once, so that it recovers`,
    );
  }
  const file = await openStoreFile(received);
  const { term } = log.snapshot!.metadata;
  return { file, place: { index: begin, term, isOfKeysOnly: false } };
}

/** Upstream records a storage version once its cluster runs 3.6, which has no v2 keys. */
async function hasStorageVersion(path: string): Promise<boolean> {
  const file = await openStoreFile(path);
  return (await readMeta(file.bolt).finally(() => file.close())).has("storageVersion");
}

/** Returns the stored term, or looks it up in the WAL, because 3.4 members do not store it. */
function findTerm(log: CopiedLog, index: number, stored: number | undefined): number {
  const term = stored ?? log.termAt(index);
  if (term !== undefined) return term;
  if (index === 0) return 0;
  throw new Error(
    `Cannot determine the term of index ${index}, where the store ends: the WAL ends at index ${log.lastIndex}`,
  );
}

async function readPlace(bolt: BoltFile): Promise<{ readonly index: number; readonly term: number | undefined }> {
  const meta = await readMeta(bolt);
  const numberOf = (key: string): number | undefined => {
    const value = meta.get(key);
    if (value === undefined) return undefined;
    const number = value.length === 8 ? Number(value.readBigUInt64BE()) : Number.NaN;
    if (Number.isSafeInteger(number)) return number;
    throw new Error(`Cannot use meta/${key}: ${value.toString("hex")} is not an 8-byte safe integer`);
  };
  return { index: numberOf(indexKey) ?? 0, term: numberOf("term") };
}

// The store of a 3.4 member contains the members as of its last sync, but its position in the log is that of the last
// write to the key space: later configuration changes would be applied twice, which is rejected. So the members are
// taken from the snapshot, with the changes in the log up to the store's position.

/**
 * Sets the membership, including the backend's buckets, to its state at an index of the log.
 * @throws {SnapshotRejectedError | MembershipFormatError}
 */
async function membersAt(
  { index, log }: { readonly index: number; readonly log: CopiedLog },
  backend: Backend,
  { logger }: MemberTools,
): Promise<MembershipStore> {
  for (const bucket of ["members", "members_removed"] as const) {
    for await (const pairs of backend.entries(bucket)) {
      for (const { key } of pairs) backend.delete(bucket, key);
    }
  }
  await backend.commit();
  const membership = await loadMembership({ backend });
  if (log.snapshot !== undefined) adoptMembers(membership, log.snapshot, logger);
  for (const entry of log.entriesAfter(0)) {
    if (entry.index <= index) apply(entry, membership);
  }
  return membership;
}

/** Whether the log has a configuration change that is not applied yet according to the store's position. */
function hasConfChangeAfter(log: CopiedLog, index: number): boolean {
  return log.entriesAfter(index).some(({ type }) => type !== EntryType.normal);
}

function apply(entry: Entry, membership: MembershipStore): void {
  if (entry.type === EntryType.normal) {
    const change = clusterChangeIn(entry);
    if (change !== undefined) membership.applyCluster(change);
    return;
  }
  const change = decodeConfChange(raftpb.ConfChange.decode(entry.data));
  try {
    membership.validate(change);
    membership.applyConfiguration(change);
  } catch (error) {
    // The change was also rejected when it was first applied.
    if (!(error instanceof EtcdError)) throw error;
  }
}

// Recognizes a data directory created by upstream's `snapshot restore` in which no member has run yet: the log contains
// the members, then a snapshot of the first term, and nothing else. The first election would start the second term.

const firstTermSnapshot = /^0{15}1-[0-9a-f]{16}\.snap$/;

/** A cheap test of the snapshots only. `isJustRestored` must confirm a positive result. */
export async function looksJustRestored({ wal, snap }: MemberPaths): Promise<boolean> {
  const [logs, snapshots] = await Promise.all([namesIn(wal, ".wal"), namesIn(snap, ".snap")]);
  if (logs.length !== 1) return false;
  if (snapshots.length > 0) return snapshots.length === 1 && firstTermSnapshot.test(snapshots[0]!);
  const marks = await readSnapshotMarks(hostDisk(), { dir: wal, clock: new RealClock() }).catch(() => []);
  return marks.at(-1)?.term === firstTerm;
}

/** Like `isJustRestored`, without a copy of the WAL. */
async function isStillInFirstTerm(paths: MemberPaths): Promise<boolean> {
  if (!(await looksJustRestored(paths))) return false;
  const options = { dir: paths.wal, clock: new RealClock() };
  const start = (await readSnapshotMarks(hostDisk(), options)).at(-1);
  if (start === undefined) return false;
  return (await inspectWal(hostDisk(), { ...options, start })).contents.hardState.term === firstTerm;
}

async function namesIn(path: string, suffix: string): Promise<string[]> {
  const names = await readdir(path).catch((): string[] => []);
  return names.filter((name) => name.endsWith(suffix));
}

/** Checks the contents of the log. */
function isJustRestored({ snapshot, hardState, lastIndex }: CopiedLog): boolean {
  return snapshot?.metadata.term === firstTerm && hardState.term === firstTerm && lastIndex === snapshot.metadata.index;
}

/** Information about an upstream member, read from its store alone. */
interface UpstreamInfo {
  /** Version of the cluster: `3.4.0`. */
  readonly version: string | undefined;
  readonly revision: bigint;
  /** The names of the members in the store. A member without a name is listed by its ID. */
  readonly members: readonly string[];
}

/** Advice on importing the data described by `describeUpstreamData`. */
export function importAdvice(dataDir: string): string {
  return `import it with "etcdutl import ${dataDir} --data-dir <new directory>", or start with --import-upstream-data; under systemd, run "etcdctl cluster convert" instead`;
}

/** Describes the content of the directory, in one line. */
export async function describeUpstreamData(dataDir: string): Promise<string> {
  const what = `${dataDir} holds a member of upstream etcd`;
  const facts = await readUpstreamInfo(memberPaths(dataDir).upstreamStore).catch((error: Error) => error);
  if (facts instanceof Error) return `${what}, whose store cannot be read (${facts.message})`;
  const { version = "unknown", revision, members } = facts;
  return `${what} (cluster version ${version}, revision ${revision}, members ${members.join(", ")})`;
}

type InPlaceImport = MemberLocation & Pick<MemberImport, "onlyJustRestored" | "onlyStartable">;

/**
 * Imports an upstream member's data in place: an appliance member replaces it, and the original is kept beside it under
 * another name.
 * @throws {MemberHasRunError} if only data of a fresh restore are accepted, and these are not
 * @throws {Error} with a single-line message, with the directories unchanged
 */
export async function importInPlace(
  options: InPlaceImport,
  tools: MemberTools,
): Promise<ReplacedMember & { readonly moved: MovedMember }> {
  const { dataDir } = options;
  const to = join(await findStoreDisk(dataDir), importedName);
  // The remains of an interrupted import are not reused, because the upstream member may have run since.
  await removeRemains(to);
  try {
    const moved = await importMember({ ...options, from: dataDir, walDir: separateWalDir(options), to }, tools);
    const time = new Date(tools.clock.wallMs()).toISOString().replaceAll(":", "").slice(0, 17);
    return { moved, ...(await replaceMember(options, { built: to, label: `official-${time}Z` })) };
  } catch (error) {
    await removeRemains(to).catch(() => undefined);
    throw error;
  }
}

async function readUpstreamInfo(path: string): Promise<UpstreamInfo> {
  const file = await openStoreFile(path);
  try {
    return await readFacts(file);
  } finally {
    await file.close();
  }
}

async function readFacts({ bolt }: StoreFile): Promise<UpstreamInfo> {
  const names = await bolt.bucketNames();
  const version = names.includes("cluster") ? await bolt.get("cluster", Buffer.from("clusterVersion")) : undefined;
  const members: string[] = [];
  if (names.includes("members")) {
    for await (const pairs of bolt.pairs("members")) {
      for (const { key, value } of pairs) members.push(parseName(value) ?? key.toString());
    }
  }
  const last = (await isV2BackupStore(bolt)) ? undefined : await bolt.last("key");
  return { version: version?.toString(), revision: last === undefined ? 0n : last.key.readBigUInt64BE(), members };
}

function parseName(json: Buffer): string | undefined {
  const { name } = JSON.parse(json.toString()) as { readonly name?: string };
  return name;
}
