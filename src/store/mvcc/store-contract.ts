import type { Clock } from "../../platform/base/index.ts";
import type { Backend } from "../backend/index.ts";
import type { PageLease, PageRef } from "./page.ts";

/**
 * Keys are latin1 strings, one char per byte (`buffer.latin1Slice()`): they sort like the bytes, and V8 stores them
 * with one byte per char. Never empty.
 */
export type Key = string;

/** Where a range ends: "" means only the one key, "\0" means no end (all keys >= key), anything else is exclusive. */
export type RangeEnd = string;
export const singleKey: RangeEnd = "";
export const openEnd: RangeEnd = "\0";

/**
 * An encoded mvccpb.KeyValue at `bytes[start..end)`, exactly as upstream etcd marshals it: fields 1 key, 2
 * create_revision, 3 mod_revision, 4 version, 5 value, 6 lease, zero fields omitted. A tombstone holds the key only.
 * The bytes never change and stay valid as long as they are held (they share a page of up to 16 KiB with their
 * neighbours).
 */
export interface Payload {
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
}

export interface RangeQuery {
  readonly key: Key;
  readonly end: RangeEnd;
  /** The revision to read at. Zero or less means the current revision. */
  readonly revision: number;
  /** The maximum number of payloads to return. Zero or less means no limit. It does not affect `count`. */
  readonly limit: number;
  readonly countOnly: boolean;
  /** Reads from the highest key down. @default false */
  readonly isDescending?: boolean;
  /** Allows payloads without their values, most of which need no page. Some may still have one. @default false */
  readonly ignoresValues?: boolean;
}

/** The result of a read that needs pages that are not in memory. Pass them to `Store.load` and repeat the read. */
export interface Missing {
  readonly kind: "missing";
  readonly pages: readonly PageRef[];
}

export function isMissing(result: unknown): result is Missing {
  return typeof result === "object" && result !== null && "kind" in result && result.kind === "missing";
}

export interface FoundRange {
  readonly kind: "found";
  /** The store's revision as the reader sees it, for the response header. */
  readonly revision: number;
  /** Number of keys alive in the range at the requested revision, whatever the limit. */
  readonly count: number;
  /** The key-values in the query's order, up to its limit. The list is empty with `countOnly`. */
  readonly payloads: readonly Payload[];
}

/** One put or delete, as recorded in the history. */
export interface Change {
  readonly kind: "put" | "delete";
  readonly key: Key;
  readonly main: number;
  readonly sub: number;
  /** A put whose create_revision is its own revision (etcd's IsCreate): it has no previous key-value. */
  readonly isCreate: boolean;
  /** For a delete, the KeyValue has only the key. The watch event adds `main` as its mod_revision. */
  readonly payload: Payload;
}

export interface ChangesQuery extends KeyBounds {
  /** The first revision to return. */
  readonly from: number;
  /** The number of keys that may be examined. Those next to a changed key count too. */
  readonly keysMax: number;
}

export interface ChangesLimits {
  /** Maximum number of main revisions to return. */
  readonly revisionsMax: number;
  /**
   * Stops after the revision that reaches this many payload bytes, plus a fixed overhead per change; one revision is
   * always returned whole.
   */
  readonly bytesMax: number;
  /**
   * The read stops before a revision that has more changes after this many bytes, even if it is the first one.
   * @default no limit
   */
  readonly revisionBytesMax?: number;
}

export interface ChangesFound {
  readonly kind: "found";
  /** The changes are in revision order, and a revision is never split between two results. */
  readonly changes: readonly Change[];
  /** The first revision that has not been returned. At the end of the history, it is the current revision plus 1. */
  readonly next: number;
}

/** The state of a key, from the index alone (no page is touched). */
export interface KeyState {
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
}

/**
 * The one write transaction. Its reads see its own writes; all other reads see the revision before, until `end`. A
 * caller that awaits something before `end` must keep the backend from committing half of it (`Backend.hold`).
 * A read that returns `Missing` is repeated after `Store.load`; the transaction stays open meanwhile.
 */
export interface WriteTxn {
  /** The revision for inner response headers. It is the store's revision, plus 1 once something has been written. */
  readonly revision: number;
  /** The point in the history that the transaction's reads currently see. */
  readonly moment: Moment;
  /** `value` is copied. Attaching and detaching leases is up to the lessor. */
  put(key: Key, value: Uint8Array, lease: bigint): void;
  /** Writes a tombstone for each live key of the range, in order, at most `keysMax`. @default all of them */
  deleteRange(key: Key, end: RangeEnd, keysMax?: number): Deleted;
  /**
   * Reads a range, including the transaction's own writes. `query.revision` must not exceed `revision`.
   * @throws {CompactedError | FutureRevisionError}
   */
  range(query: RangeQuery): FoundRange | Missing;
  /** Reads one step of a range without counting it. A step has at most `pairsMax` key-values and a few megabytes. */
  rangeStep(query: RangeQuery, pairsMax: number): RangeStep | Missing;
  /** The live key's state, including this transaction's writes; undefined if there is none. */
  state(key: Key): KeyState | undefined;
  /** Makes the writes the store's newest revision. A txn that wrote nothing creates no revision. */
  end(): WriteResult;
}

export interface RangeStep {
  readonly payloads: readonly Payload[];
  /** Where the next step starts; undefined at the end of the range. */
  readonly nextKey: Key | undefined;
}

export interface Deleted {
  readonly keys: readonly Key[];
  /** The live key at which to continue deleting, or undefined if the range has none left. */
  readonly next: Key | undefined;
}

/** The inclusive key range of a transaction whose changes are too large to list and must be read from the history. */
export interface ChangedSpan {
  readonly first: Key;
  readonly last: Key;
}

/** If a transaction makes more changes, or larger ones, they are not listed: readers find them in the history. */
export const listedChangesMax = 10_000;
export const listedBytesMax: number = 8 * 1024 * 1024;

export interface WriteResult {
  readonly revision: number;
  /** The changes in order. The list is empty if nothing was written or if `span` is set. */
  readonly changes: readonly Change[];
  /** Set if the changes exceed `listedChangesMax` or `listedBytesMax`. */
  readonly span: ChangedSpan | undefined;
}

/** Reads a range at one revision in slices, leaving the event loop free in between. */
export interface Cursor {
  readonly revision: number;
  /**
   * Up to `recordsMax` further payloads in order, [] at the end. Stops after the payload that reaches `bytesMax`
   * bytes, and reads at most that many bytes of pages at a time, plus one page.
   */
  next(recordsMax: number, bytesMax?: number): Promise<readonly Payload[]>;
  /** Must be called: while a cursor is open, compaction does not remove what it may still read. */
  close(): void;
}

/** A point in the history. */
export interface Moment {
  /** This must be an explicit revision, not 0 for the current one. */
  readonly revision: number;
  /**
   * The number of the revision's changes that are visible.
   * @default all
   */
  readonly sub?: number | undefined;
}

export type KeyBounds = Pick<RangeQuery, "key" | "end">;
export type OrderedBounds = Pick<RangeQuery, "key" | "end" | "isDescending">;

/** The part of a range that remains after a step. */
export function continueAt<Range extends OrderedBounds>(range: Range, nextKey: Key): Range {
  return range.isDescending ? { ...range, end: `${nextKey}\0` } : { ...range, key: nextKey };
}

/** Some changes of a revision, by their sub revisions, both ends included. */
export interface SubRange {
  readonly first: number;
  readonly last: number;
}

export interface ChangesStep {
  readonly changes: readonly Change[];
  /** Where the next step starts; undefined at the end. */
  readonly nextSub: number | undefined;
}

/** A step of `HeldHistory` ends as soon as it reaches either of these limits. */
export const heldStepRecords = 1_000;
export const heldStepBytes: number = 128 * 1024;

/**
 * Protects the history from some revision on, for a client that reads at its own pace. Compactions wait until the hold
 * is released, but revoke it if the reader stalls or takes too long (see readers.ts). Once it is released or revoked,
 * reads throw a `CompactedError`.
 */
export interface HeldHistory {
  /** The largest page that has been in memory. A step reads at least one record, which may be that large. */
  readonly largestPageBytes: number;
  /** Also holds an earlier revision, which must not be compacted. */
  include(revision: number): void;
  /** The number of keys in the range. `query.revision` must not be 0. */
  count(query: RangeQuery): number;
  /** One step of a range. With `sizesOnly`, no page is needed, and only the lengths of the payloads are valid. */
  range(
    range: OrderedBounds & Moment & Pick<RangeQuery, "ignoresValues">,
    bounds: { readonly recordsMax: number; readonly sizesOnly: boolean },
  ): RangeStep | Missing;
  /** Reads the first few of `keys`, and at least one. The result has undefined for a key that is not alive. */
  keys(keys: readonly Key[], moment: Moment): readonly (Payload | undefined)[] | Missing;
  /** One step of the changes of a revision. */
  changes(main: number, subs: SubRange): ChangesStep | Missing;
  /**
   * Returns sub revisions that cover all changes of revision `main` to the key range, and possibly other changes.
   * Returns undefined only if the revision did not change the range.
   */
  findChanges(main: number, range: KeyBounds): SubRange | undefined;
  /** The same payloads, in a form that does not keep evicted pages in memory. */
  retain(payloads: readonly Payload[]): readonly Payload[];
  /** See `Store.load`. */
  load(pages: readonly PageRef[]): Promise<PageLease>;
  /** Releasing twice is harmless. */
  release(): void;
}

/**
 * A generator that reads from a `HeldHistory` in steps. Each step yields an item, or undefined if it produced none. If
 * it yields `Missing`, the caller must load those pages and keep them in memory during the next step.
 */
export type Reading<Item, Result = void> = Generator<Item | Missing | undefined, Result, undefined>;

/** Repeats a read of a `HeldHistory` until its pages are in memory. */
export function* readLoaded<Result>(read: () => Result | Missing): Reading<never, Result> {
  for (;;) {
    const result = read();
    if (!isMissing(result)) return result;
    yield result;
  }
}

export interface KeyValueHash {
  readonly hash: number;
  /** The revision that was hashed. */
  readonly hashRevision: number;
  /** The compact revision the hash was computed with: -1 when never compacted. */
  readonly compactRevision: number;
  /** The store's revision at the time of the request, for the response header. */
  readonly currentRevision: number;
}

export interface CompactionResult {
  readonly compactRevision: number;
  readonly removedRecords: number;
  readonly removedBytes: number;
}

export interface Store {
  readonly currentRevision: number;
  /** The revision of the latest requested compaction, or -1 if the store was never compacted. */
  readonly compactRevision: number;
  /**
   * Bytes of the key space as stored, including records waiting for compaction. The other buckets are not counted: they
   * are small in comparison.
   */
  readonly sizeBytes: number;
  /** Equals `sizeBytes`, because neither counts removed records, even before their disk space is reclaimed. */
  readonly sizeInUseBytes: number;
  /** The number of live keys. */
  readonly keyCount: number;

  write(): WriteTxn;
  /** Resolves when no write is in progress; undefined if there is none now. */
  whenWritten(): Promise<void> | undefined;
  /** @throws {CompactedError | FutureRevisionError} */
  range(query: RangeQuery): FoundRange | Missing;
  /** Returns the live key's state at the current revision, or "changing" if the open transaction has written it. */
  state(key: Key): KeyState | "changing" | undefined;
  /**
   * The key-value of a key at a revision (for prev_kv: mod_revision - 1); undefined if absent, deleted or compacted.
   */
  at(key: Key, revision: number): Payload | undefined | Missing;
  /** All changes with main >= revision. @throws {CompactedError} if revision < compact revision. */
  changesFrom(revision: number, limits: ChangesLimits): ChangesFound | Missing;
  /**
   * Like `changesFrom` for a range of keys, whose changes it finds in the index. It reads no other page.
   * @returns undefined if more than `keysMax` keys would have to be examined
   */
  changesOf(query: ChangesQuery, limits: ChangesLimits): ChangesFound | Missing | undefined;
  /** @throws {CompactedError | FutureRevisionError} */
  cursor(query: RangeQuery): Cursor;
  /** Keeps everything that reads at this revision or a later one need. The caller must release it. */
  hold(revision: number): HeldHistory;

  /** The size of a page that a read has just reported as missing. */
  sizeOf(page: PageRef): number;
  /** Returns the pages that must be loaded for these queries. Queries with an invalid revision are ignored. */
  missingFor(queries: readonly RangeQuery[]): readonly PageRef[];
  /** Loads the pages and keeps them in memory until the lease is released. */
  load(pages: readonly PageRef[]): Promise<PageLease>;
  /** Calls `attempt` until all its pages are loaded; they stay in memory meanwhile. */
  whenLoaded<T>(attempt: () => T | Missing): Promise<T>;

  /**
   * Calls the listener at the end of each txn that wrote something, in revision order. Returns an unsubscribe function.
   */
  onChanges(listener: (written: WriteResult) => void): () => void;

  /**
   * Makes `revision` the compact revision: reads below it fail from now on. `runCompaction` removes the data.
   * @throws {CompactedError} if revision <= compact revision @throws {FutureRevisionError} if revision > current
   */
  compact(revision: number): void;
  /** Makes a higher revision the current and the compact revision, like `bumpRevision`. It calls no listener. */
  raise(revision: number): void;
  /** Removes what is compacted, in slices. Resolves when that is done, or when the store is closed. */
  runCompaction(): Promise<CompactionResult>;
  /** True from `compact` (or a restart in the middle) until `runCompaction` has finished. */
  readonly isCompactionPending: boolean;

  /**
   * Hashes the history up to `revision`, where 0 means the current revision. For the compact revision, it returns the
   * hash from before that compaction if `compactionHashes` has it. With `isBackground`, it slows down while the thread
   * is short of CPU time.
   * @throws {CompactedError | FutureRevisionError}
   */
  hashKv(revision: number, options?: { readonly isBackground?: boolean }): Promise<KeyValueHash>;
  /** Hash over all buckets at one point in time: Maintenance.Hash. */
  hashAll(): Promise<number>;
  /** Cached hashes of the latest compactions, newest first, at most 10. */
  readonly compactionHashes: readonly KeyValueHash[];

  /** Changes how many page bytes are kept in memory; see `StoreOptions`. */
  limitPageCache(bytesMax: number): void;

  /** Stops background work. The caller must commit and close the backend. */
  close(): Promise<void>;
}

export interface StoreOptions {
  readonly backend: Backend;
  readonly clock: Clock;
  /** Page bytes kept in memory; other pages are read from the backend again. @default 64 MiB */
  readonly pageCacheBytesMax?: number;
  /** etcd's --experimental-compaction-batch-limit: records removed between two pauses. @default 1000 */
  readonly compactionBatchRecords?: number;
  /** etcd's --experimental-compaction-sleep-interval. @default 10 */
  readonly compactionPauseMs?: number;
  /** Called for each live key with a lease while the store is opened, in any order. */
  readonly onLeasedKey?: ((key: Key, lease: bigint) => void) | undefined;
}
