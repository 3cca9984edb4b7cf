import { assert, type Clock, type Disk, formatHexId, type Logger } from "../../../platform/base/index.ts";
import { makeNamesDurable } from "../../../platform/host/index.ts";
import {
  type Entry,
  EntryType,
  emptyConfState,
  emptyHardState,
  type HardState,
  noMember,
  type PersistedState,
} from "../../../raft/index.ts";
import {
  type ClusterMember,
  computeClusterId,
  encodeConfChange,
  initialMembers,
  type Sha1,
} from "../../../store/membership/index.ts";
import {
  createWal,
  newestSnapshot,
  openWal,
  SnapshotFiles,
  type SnapshotSave,
  type WalWrite,
} from "../../../store/wal/index.ts";
import { etcdserverpb, raftpb } from "../../../wire/protobuf/index.ts";
import type { OpenedLog } from "../consensus/opened-log.ts";
import type { MemberDeps, MemberDirs, MemberIdentity } from "../options/member-deps.ts";
import type { MemberOptions } from "../options/member-options.ts";
import { type FoundLog, hasFiles } from "../repair/inspect-log.ts";

const { Metadata } = etcdserverpb;

interface LogPlace {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly walDir: string;
  readonly snapDir: string;
  /** The WAL as it was just inspected, which saves reading it again. */
  readonly found?: FoundLog;
  onWrite(write: WalWrite): void;
  readonly onSave?: (save: SnapshotSave) => void;
}

/**
 * Opens the WAL of the member in this directory, or creates one for a new member.
 * @throws {WalCorruptionError | WalError}
 */
export async function openMemberLog(
  options: MemberOptions,
  deps: Pick<MemberDeps, "disk" | "clock" | "logger" | "metrics" | "sha1"> & Pick<LogPlace, "found">,
  dirs: MemberDirs,
): Promise<OpenedLog> {
  // The WAL keeps the callbacks below. They must not refer to `deps`, which has all entries that were inspected.
  const { disk, metrics, clock } = deps;
  const place = {
    ...deps,
    walDir: dirs.wal,
    snapDir: dirs.snap,
    onWrite: ({ bytes, durationMs, durable }: WalWrite) => {
      metrics.etcd.etcd_disk_wal_write_bytes_total.inc(bytes);
      metrics.etcd.etcd_disk_wal_write_duration_seconds.observe(durationMs / 1000);
      if (durable) metrics.etcd.etcd_disk_wal_fsync_duration_seconds.observe(durationMs / 1000);
      metrics.stages.took("fsync", durationMs, clock.monotonicMs());
    },
    onSave: ({ encodeMs, writeMs }: SnapshotSave) => {
      metrics.etcd.etcd_debugging_snap_save_marshalling_duration_seconds.observe(encodeMs / 1000);
      metrics.etcd.etcd_snap_fsync_duration_seconds.observe(writeMs / 1000);
      metrics.etcd.etcd_debugging_snap_save_total_duration_seconds.observe((encodeMs + writeMs) / 1000);
    },
  };
  await disk.makeDirectory(dirs.snap);
  const { sha1, logger } = deps;
  const isNew = !(await hasFiles(disk, dirs.wal, ".wal"));
  const log = await (isNew ? createLog(place, deriveIdentity(options, sha1)) : reopenLog(place));
  if (!isBlank(log.persisted)) return log;
  // The WAL is blank, because it is new or a crash interrupted its creation. In both cases this member has not yet sent
  // anything to the others, so it can safely start from the beginning.
  await makeNamesDurable(disk, dirs.wal);
  await makeNamesDurable(disk, dirs.snap);
  if (beginsCluster(log.identity, options, sha1)) return beginLog(log, listMembers(options, sha1));
  logger.info("waiting for the cluster to bring this member up to date", {
    "local-member-id": formatHexId(log.identity.memberId),
    "cluster-id": formatHexId(log.identity.clusterId),
  });
  return log;
}

/** The members as known without the log: of the cluster to join, or of the new one. */
export function expectedMembers(own: MemberIdentity, options: MemberOptions, sha1: Sha1): readonly ClusterMember[] {
  if (options.join !== undefined) return options.join.members;
  return beginsCluster(own, options, sha1) ? listMembers(options, sha1) : [];
}

/**
 * Whether an empty WAL belongs to a member of a new cluster. A joining member gets its first entries from the leader.
 */
function beginsCluster(own: MemberIdentity, options: MemberOptions, sha1: Sha1): boolean {
  if (options.join !== undefined) return false;
  const ids = listMembers(options, sha1).map(({ id }) => id);
  return ids.includes(own.memberId) && computeClusterId(ids, sha1) === own.clusterId;
}

export function listMembers(options: MemberOptions, sha1: Sha1): readonly ClusterMember[] {
  return initialMembers(options.initialCluster, { token: options.initialClusterToken, sha1 });
}

function deriveIdentity(options: MemberOptions, sha1: Sha1): MemberIdentity {
  if (options.join !== undefined) {
    const { memberId, clusterId } = options.join;
    return { memberId, clusterId };
  }
  const members = listMembers(options, sha1);
  const own = members.find(({ name }) => name === options.name);
  assert(own !== undefined, "a member of a new cluster is in its initial cluster");
  const ids = members.map(({ id }) => id);
  return { memberId: own.id, clusterId: computeClusterId(ids, sha1) };
}

/** Whether a WAL contains nothing but its owner's ids. */
function isBlank({ hardState, snapshot }: PersistedState): boolean {
  return snapshot === undefined && hardState.term === 0 && hardState.commit === 0;
}

export async function createLog(place: LogPlace, identity: MemberIdentity): Promise<OpenedLog> {
  const { disk, walDir: dir, clock, logger, onWrite } = place;
  const metadata = Metadata.encode(Metadata.create({ nodeId: identity.memberId, clusterId: identity.clusterId }));
  const wal = await createWal(disk, { dir, metadata, clock, logger, onWrite });
  const files = new SnapshotFiles(disk, { dir: place.snapDir, clock, logger, onSave: place.onSave });
  const persisted = {
    hardState: emptyHardState,
    confState: emptyConfState,
    snapshot: undefined,
    entries: [],
    applied: 0,
  };
  return { identity, wal, files, persisted };
}

/**
 * The first entries of a new cluster's log are the configuration changes that add the initial members, in order of
 * their ids; they are committed from the start, as every initial member writes the same ones.
 */
async function beginLog(log: OpenedLog, members: readonly ClusterMember[]): Promise<OpenedLog> {
  const entries = members.map((member, n): Entry => {
    const data = raftpb.ConfChange.encode(encodeConfChange({ kind: "add", member }, 0n));
    return { term: 1, index: n + 1, type: EntryType.confChange, data };
  });
  const hardState = { term: 1, vote: 0n, commit: entries.length };
  await log.wal.append({ entries, hardState });
  return { ...log, persisted: { ...log.persisted, hardState, entries } };
}

/** Opens the WAL of an existing member, after its newest usable snapshot. */
async function reopenLog(place: LogPlace): Promise<OpenedLog> {
  const { disk, walDir: dir, clock, logger, onWrite } = place;
  const files = new SnapshotFiles(disk, { dir: place.snapDir, clock, logger, onSave: place.onSave });
  // A snapshot renamed but not synced by a killed process would be used now, and be lost in a power loss.
  await disk.syncDirectory(place.snapDir);
  const known = place.found?.kind === "usable" ? place.found : undefined;
  const snapshot = known === undefined ? await newestSnapshot(disk, files, { dir, clock }) : known.snapshot;
  const start = snapshot?.metadata ?? { index: 0, term: 0 };
  if (known !== undefined) await files.setAsideDamaged(start.index);
  const opened = await openWal(disk, { dir, clock, logger, onWrite, start, inspected: known?.wal });
  if (opened.repaired !== undefined) {
    logger.warn("repaired the WAL tail after a crash", { ...opened.repaired });
  }
  // A crash has interrupted the installation of such a snapshot, and its store is about to be removed. Its mark stays
  // in the WAL, and with its file it would count as soon as the commit index passes it.
  await files.removeAfter(opened.hardState.commit).catch(async (error: unknown) => {
    await opened.wal.close();
    throw error;
  });
  const metadata = Metadata.decode(opened.metadata);
  return {
    identity: { memberId: metadata.nodeId, clusterId: metadata.clusterId },
    wal: opened.wal,
    files,
    persisted: {
      hardState: withTermOf(opened.entries.at(-1), opened.hardState),
      confState: snapshot?.metadata.confState ?? emptyConfState,
      snapshot,
      // The WAL reader rejects entries of any type that raft does not know.
      entries: opened.entries as readonly Entry[],
      applied: snapshot?.metadata.index ?? 0,
    },
  };
}

/**
 * Raises the hard state's term to that of the last entry. An interrupted write may have stored entries of a new term
 * without the hard state that follows them. The member sent no vote in that term, so the vote is cleared.
 */
export function withTermOf(last: Pick<Entry, "term"> | undefined, hardState: HardState): HardState {
  if (last === undefined || last.term <= hardState.term) return hardState;
  return { ...hardState, term: last.term, vote: noMember };
}
