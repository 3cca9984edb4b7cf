import type { DiskFile } from "../../platform/base/index.ts";

/**
 * Ordered, persistent buckets with batched writes: changes join an open batch in memory and reach the disk together,
 * with the consistent index of the last log entry they contain, so that a crash loses only a suffix, which the WAL
 * replays. The backend owns keys and values from the moment they are passed in: the caller must not change them.
 */
export interface Backend {
  put(bucket: Bucket, key: Buffer, value: Buffer | LateValue): void;
  delete(bucket: Bucket, key: Buffer): void;
  /**
   * Recorded with the next batch (in `meta` if that is synced or a snapshot's). Everything put before belongs to
   * entries <= index, and the index must not decrease.
   */
  setConsistentIndex(position: ConsistentIndex): void;
  /** The log position of the store on disk, or after the open batch: 0/0 for a new store. */
  readonly consistentIndex: ConsistentIndex;

  /** Reads include the open batch. The synchronous form is for start-up and for single small values. */
  get(bucket: Bucket, key: Buffer): Promise<Buffer | undefined>;
  /**
   * All key-values of `from <= key < to` in key order, in chunks, as they were at the time of the call (open batch
   * included). Those with their own memory belong to the caller, who may free it.
   */
  entries(bucket: Bucket, range?: BucketRange): AsyncIterable<readonly BucketEntry[]>;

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
   * a file is removed meanwhile, and the files cannot be used for a successor. Rejects if directories cannot share
   * files.
   */
  checkpoint(atMoment?: () => void): Promise<BackendCheckpoint>;
  /**
   * The current table files, which are immutable and make up most of the database. A later checkpoint shares most of
   * them. Rejects as `checkpoint` does.
   */
  tables(): Promise<SharedFiles>;
  /**
   * Creates a backend that is to replace this one, beside it: empty, or with the files of a checkpoint, which `fill`
   * writes. There is only one at a time: an earlier one is removed.
   * @throws {BackendError} "corrupt" if the files are not a database
   */
  successor(fill?: (files: FilesSink) => Promise<void>): Promise<BackendSuccessor>;
  /** The successor that was complete when the process exited, if it has not replaced this backend yet. */
  completeSuccessor(): Promise<BackendSuccessor | undefined>;
  /** Bytes of the files on disk. */
  diskBytes(): Promise<number>;
  /**
   * Returns the space of deleted and committed key-values to the file system, by rewriting the remaining key-values in
   * the range. Does not report failure; does nothing if the backend is no longer open.
   */
  reclaim(bucket: Bucket, range: BucketRange): Promise<void>;
  /** Like `reclaim`, for the whole database. */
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
  /**
   * All key-values of the bucket in key order, the same at every call. Owned by the caller like those of
   * `Backend.entries`.
   */
  entries(bucket: Bucket): AsyncIterable<readonly BucketEntry[]>;
  close(): Promise<void>;
}

/** Files of a backend. Close it soon: until then the disk keeps data overwritten since. */
export interface SharedFiles {
  /** Identifies one open instance of the database. Within it, tables with the same name and size are identical. */
  readonly opening: object;
  readonly files: readonly SharedFile[];
  open(name: string): Promise<Pick<DiskFile, "read" | "close">>;
  close(): Promise<void>;
}

export interface SharedFile {
  readonly name: string;
  readonly sizeBytes: number;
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

export interface BucketRange {
  readonly from?: Buffer;
  readonly to?: Buffer;
}

export interface BucketEntry {
  readonly key: Buffer;
  readonly value: Buffer;
}

/** etcd's buckets (bbolt names), in name order. Here `key` contains pages of revisions, see mvcc. */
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

/** The disk failed a read or a write, or returned wrong data. After a failed write nothing more is written. */
export class BackendError extends Error {
  override readonly name = "BackendError";
  readonly code: "open" | "read" | "write" | "corrupt" | "closed" | "superseded";

  constructor(code: BackendError["code"], message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
