import type { ReadOnlyDisk } from "../../platform/base/index.ts";
import type { HistoryLog } from "./segments/segment-log.ts";
import type { SharedFiles } from "./shared-files.ts";

/**
 * The backend stores the history of revisions and some small, ordered buckets. Changes to both are collected in an open
 * batch in memory, and committed together with the consistent index, which is the index of the last raft entry that
 * they include. A crash therefore loses only the latest entries, which the WAL replays. Every read is verified.
 *
 * The backend takes ownership of the keys and values passed to it, so the caller must not change them.
 */
export interface Backend {
  readonly history: HistoryLog;
  put(bucket: Bucket, key: Buffer, value: Buffer | LateValue): void;
  delete(bucket: Bucket, key: Buffer): void;
  /**
   * Sets the position that the next batch records in `meta`. All earlier changes must come from entries up to this
   * index, and the index must not decrease.
   */
  setConsistentIndex(position: ConsistentIndex): void;
  /** The raft log position of the store, including the open batch. Index and term are 0 for a new store. */
  readonly consistentIndex: ConsistentIndex;

  /** Reads a key, including uncommitted changes. It scans the whole bucket to verify it, so use it on small buckets. */
  get(bucket: Bucket, key: Buffer): Promise<Buffer | undefined>;
  /**
   * All key-values in key order, in chunks, as they were at the time of the call. A key-value that is missing or stale
   * on disk is detected only at the end, so nothing must be acted on before.
   */
  entries(bucket: Bucket): AsyncIterable<readonly BucketEntry[]>;

  /**
   * Bytes waiting in the open batch and in batches being written; past a limit the apply loop waits in
   * `commit`.
   */
  readonly pendingBytes: number;
  /**
   * `hook` runs synchronously at the start of every commit, whoever requests it: a writer that collects small changes
   * flushes them there, so that a batch always contains everything up to its consistent index. Returns an unsubscribe
   * function.
   */
  onBeforeCommit(hook: () => void): () => void;
  /**
   * Writes everything passed in so far. With `sync` it resolves only once that is durable. On a full disk it waits
   * until there is room; further changes stay in memory meanwhile.
   */
  commit(options?: { readonly sync: boolean }): Promise<void>;
  /**
   * Stops all writes to the disk until the returned function is called: commits, snapshots and checkpoints wait. For
   * callers that need more than one event loop tick to pass in changes that belong together; they must always release
   * the hold. Only one hold can be active.
   */
  hold(): () => void;
  /**
   * During a hold, moves the records appended so far from memory to their segment files. They become part of the
   * database only with the next commit, so a crash before that loses all of them. Calls must not overlap.
   */
  spill(): Promise<void>;
  /**
   * Called when a commit hits a full disk, and with undefined when it has succeeded. Returns an unsubscribe function.
   */
  onDiskFull(listener: (error: Error | undefined) => void): () => void;
  /**
   * A point-in-time view of all key-values, including everything passed in before the call. `atMoment` runs
   * synchronously at that moment, so that state kept only in memory can be recorded consistently with
   * `consistentIndex`.
   */
  snapshot(atMoment?: () => void): Promise<BackendSnapshot>;
  /**
   * Commits and returns the database's files. `atMoment` works as for `snapshot`. Very rarely, LevelDB removes a table
   * while the files are collected, and then no successor can be opened from them.
   */
  checkpoint(atMoment?: () => void): Promise<BackendCheckpoint>;
  /** The sealed segments, which never change and make up most of the database. A later checkpoint has most of them. */
  sealedSegments(): SharedFiles;
  /**
   * Creates a backend that will replace this one. It is empty, unless `fill` writes the files of a checkpoint to it.
   * There is only one successor at a time, so an earlier one is removed.
   * @throws {BackendError} "corrupt" if the files are not a database
   */
  successor(fill?: (files: FilesSink) => Promise<void>): Promise<BackendSuccessor>;
  /** Opens the successor that an earlier process completed but did not switch to, if there is one. */
  completeSuccessor(): Promise<BackendSuccessor | undefined>;
  /** Damage that a read of the history, or `scrub`, has found, and that `recheck` has not withdrawn. */
  readonly damage: Error | undefined;
  /** Reads all segments and tables through `disk`, until one is damaged. */
  scrub(disk: ReadOnlyDisk): Promise<void>;
  /**
   * Verifies again what was found damaged, or everything if an earlier process has found damage, and updates `damage`.
   * @param disk should bypass the kernel's cache
   */
  recheck(disk: ReadOnlyDisk): Promise<void>;
  /** Bytes of the files on disk. */
  diskBytes(): Promise<number>;
  /** Returns the space of removed records to the file system in the background, if there is enough of it. */
  collectGarbage(): void;
  /** Runs `work` while the list of segments changes only by appends. */
  withoutGarbageCollection<Result>(work: () => Promise<Result>): Promise<Result>;
  /** Resolves when no file has a removed record or a deleted key-value any more. */
  defragment(): Promise<void>;
  /** Loses uncommitted changes: for a clean stop call `commit({ sync: true })` first. Ends any wait for disk space. */
  close(): Promise<void>;
}

/**
 * Builds a large value lazily when it is read or written, once for all changes so far. Must return the value as of the
 * call.
 */
export type LateValue = () => Buffer;

/** The content of a backend at one moment. Close it soon: until then the disk keeps data overwritten since. */
export interface BackendSnapshot {
  readonly consistentIndex: ConsistentIndex;
  /** All key-values of the bucket in key order, the same at every call. */
  entries(bucket: Bucket): AsyncIterable<readonly BucketEntry[]>;
  /** The live records of the history, see `HistoryView.records`. */
  records(): AsyncIterable<Buffer>;
  close(): Promise<void>;
}

/** The files of a backend at one moment. */
export interface BackendCheckpoint extends SharedFiles {
  readonly consistentIndex: ConsistentIndex;
}

/** Receives the files of a checkpoint, one after the other. */
export interface FilesSink {
  /** @throws {BackendError} "corrupt" if a database has no such file, or it was already received */
  begin(name: string): Promise<void>;
  /** Appends to the current file. The bytes may be reused once it resolves. */
  write(bytes: Buffer): Promise<void>;
  /** Ends the current file. */
  end(): Promise<void>;
  /**
   * Removes the received files that are not in `names`. They may then be sent again.
   * @throws {BackendError} "corrupt" if a named file was not received
   */
  keepOnly(names: readonly string[]): Promise<void>;
}

/** A backend that is being prepared to replace its predecessor. A crash before `takeOver` leaves the old one intact. */
export interface BackendSuccessor {
  /** Contains nothing of its predecessor, but shares its disk and its disk-full listeners. */
  readonly backend: Backend;
  /** When it resolves, everything passed in so far is durable, and `completeSuccessor` finds it after a crash. */
  complete(): Promise<void>;
  /**
   * Replaces the predecessor, durably and atomically. From then on the predecessor rejects everything with a
   * BackendError "superseded", except commits, which do nothing; it is removed in the background. Only the successor
   * must be closed.
   */
  takeOver(): Promise<void>;
  /** Closes the successor but keeps its files. If it is complete, the next start finds it. */
  leave(): Promise<void>;
  /** Closes the successor and removes its files. */
  abandon(): Promise<void>;
}

export interface ConsistentIndex {
  readonly index: number;
  readonly term: number;
}

export interface BucketEntry {
  readonly key: Buffer;
  readonly value: Buffer;
}

/** etcd's buckets (bbolt names), in name order. Here `key` stays empty: its content is the history. */
export const buckets = [
  "alarm",
  "auth",
  "authRoles",
  "authUsers",
  "cluster",
  "key",
  "lease",
  "members",
  "members_removed",
  "meta",
] as const;

/** Upstream etcd's buckets plus one for the v2 store, which upstream keeps elsewhere. */
export const storedBuckets = [...buckets, "v2store"] as const;

export type Bucket = (typeof storedBuckets)[number];
