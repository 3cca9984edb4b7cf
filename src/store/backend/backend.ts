import type { ReadOnlyDisk } from "../../platform/base/index.ts";
import type { HistoryLog } from "./segments/segment-log.ts";
import type { SharedFiles } from "./shared-files.ts";

/**
 * The history of revisions and some small, ordered buckets. Changes of both join an open batch in memory and reach the
 * disk together, with the consistent index of the last log entry they contain. So a crash loses only a suffix, which
 * the WAL replays. Every read is verified. The backend owns keys and values from the moment they are passed in: the
 * caller must not change them.
 */
export interface Backend {
  readonly history: HistoryLog;
  put(bucket: Bucket, key: Buffer, value: Buffer | LateValue): void;
  delete(bucket: Bucket, key: Buffer): void;
  /**
   * Recorded in `meta` with the next batch. Everything put before belongs to entries <= index, and the index must not
   * decrease.
   */
  setConsistentIndex(position: ConsistentIndex): void;
  /** The log position of the store on disk, or after the open batch: 0/0 for a new store. */
  readonly consistentIndex: ConsistentIndex;

  /** Reads include the open batch. This one reads the whole bucket to verify it, so it is for small buckets. */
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
   * During a hold, moves the records appended so far from memory to their segment files. They count only with the next
   * commit, so a crash before it loses all of them. Call it again only after it has resolved.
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
   * The database's own files, including everything passed in before the call; `atMoment` as for `snapshot`. Very rarely
   * a file is removed meanwhile, and the files cannot be used for a successor.
   */
  checkpoint(atMoment?: () => void): Promise<BackendCheckpoint>;
  /** The sealed segments, which never change and make up most of the database. A later checkpoint has most of them. */
  sealedSegments(): SharedFiles;
  /**
   * Creates a backend that is to replace this one, beside it: empty, or with the files of a checkpoint, which `fill`
   * writes. There is only one at a time: an earlier one is removed.
   * @throws {BackendError} "corrupt" if the files are not a database
   */
  successor(fill?: (files: FilesSink) => Promise<void>): Promise<BackendSuccessor>;
  /** The successor that was complete when the process exited, if it has not replaced this backend yet. */
  completeSuccessor(): Promise<BackendSuccessor | undefined>;
  /** The first damage that a read of the history, or `scrub`, has found. */
  readonly damage: Error | undefined;
  /** Reads all segments and tables through `disk`, until one is damaged. */
  scrub(disk: ReadOnlyDisk): Promise<void>;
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
   * Removes all other received files, which may be sent again.
   * @throws {BackendError} "corrupt" if one was not received
   */
  keepOnly(names: readonly string[]): Promise<void>;
}

/** A backend that is about to replace another one. A crash before that leaves the other one unchanged. */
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
  /** Closes it; if it is complete, the next start finds it. */
  leave(): Promise<void>;
  /** Closes and removes it. */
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

/**
 * Upstream etcd's buckets plus one for the v2 store, which upstream keeps elsewhere. In name order, as their positions
 * are persisted.
 */
export const storedBuckets = [...buckets, "v2store"] as const;

export type Bucket = (typeof storedBuckets)[number];
