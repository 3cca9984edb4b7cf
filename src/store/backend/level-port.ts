import type { ReadOnlyDisk } from "../../platform/base/index.ts";

/** One operation of an atomic write. */
export type LevelOperation =
  | { readonly type: "put"; readonly key: Buffer; readonly value: Buffer }
  | { readonly type: "del"; readonly key: Buffer };

/** A range of LevelDB keys that includes `gte` and excludes `lt`. */
export interface StoredBounds {
  readonly gte: Buffer;
  readonly lt: Buffer;
}

/** A point-in-time view of the key-values. */
export interface LevelSnapshot {
  /** `bounds` must be one of the snapshot's ranges. */
  iterate(bounds: StoredBounds): LevelIterator;
  close(): Promise<void>;
}

export interface LevelIterator {
  /** The next key-values in key order, at most `count`; [] at the end. */
  nextv(count: number): Promise<readonly (readonly [Buffer, Buffer])[]>;
  close(): Promise<void>;
}

/**
 * The operations that the backend needs of a LevelDB; `level`, `memory-level` and the crash-testing one provide them.
 */
export interface LevelPort {
  /** No batch may be written during `get` or `getMany`, because they hold a snapshot (decision 0046). */
  get(key: Buffer): Promise<Buffer | undefined>;
  getMany(keys: Buffer[]): Promise<(Buffer | undefined)[]>;
  /**
   * Writes the operations atomically. With `sync`, the log file that contains them is durable when this resolves, but
   * earlier log files are not synced. `operations` may be iterated several times until then.
   */
  batch(operations: Iterable<LevelOperation>, options: { readonly sync: boolean }): Promise<void>;
  /** The last key-value within the bounds. */
  last(bounds: StoredBounds): Promise<readonly [Buffer, Buffer] | undefined>;
  /** Sees the key-values as they are at the time of this call. */
  iterate(bounds: StoredBounds): LevelIterator;
  /** Includes every batch that has resolved. Reading it fails once the database has been reopened. */
  snapshot(ranges: readonly StoredBounds[]): LevelSnapshot;
  /** Deletes everything within the bounds; not atomic. */
  clear(bounds: StoredBounds): Promise<void>;
  /**
   * Tries to recover after a batch has hit a full disk. Returns whether the database accepts batches again and has room
   * for `bytes`. Earlier batches are preserved, and concurrent reads either succeed or wait.
   */
  recover(bytes: number): Promise<boolean>;
  /**
   * Closes and opens the database, unless an iteration is in progress. No batch may be written meanwhile, and reads
   * wait. If it fails because the disk is full, call `recover`.
   */
  tryReopen(): Promise<boolean>;
  /** Rewrites the key-values within the bounds without deleted and overwritten ones. */
  compact(bounds: StoredBounds): Promise<void>;
  diskBytes(): Promise<number>;
  /**
   * Copies or links the database's files into an empty directory on the same file system. The copy may be read, but not
   * opened as a database in place. No batch may be written meanwhile. If LevelDB's background compaction removes a
   * table at the wrong moment, the copy is incomplete and fails to open.
   */
  copyTo(path: string): Promise<void>;
  /** Unfinished iterations fail. */
  close(): Promise<void>;
}

/** Opens databases, each in a directory of its own. */
export interface LevelEngine {
  /** A database is reopened when its manifest and LOG have grown by this much. @default never */
  readonly rotationBytes?: number;
  /** Rejects if the database is damaged or already open, or if it does not exist and must not be created. */
  open(path: string, options: { readonly create: boolean }): Promise<LevelPort>;
  /** Verifies the files of an open database. @throws {BackendError} "corrupt" */
  verify?(disk: ReadOnlyDisk, path: string): Promise<void>;
  /** Removes the files of a closed database, and no others. */
  remove(path: string): Promise<void>;
}
