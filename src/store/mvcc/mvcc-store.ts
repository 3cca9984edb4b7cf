import { assert, BackgroundSlicer, type Clock, SerialQueue, Slicer } from "../../platform/base/index.ts";
import { type Backend, isDamage, type Segment } from "../backend/index.ts";
import { lookUpChanges, readChanges } from "./changes.ts";
import { type CompactionJob, CompactionQueue, removeSuperseded } from "./compaction.ts";
import { StoreCursor } from "./cursor.ts";
import { CompactedError, FutureRevisionError } from "./errors.ts";
import { hashBuckets, hashRecords } from "./hash.ts";
import { StoreHeldHistory } from "./held-history.ts";
import { History } from "./history.ts";
import { KeyIndex } from "./key-index.ts";
import { finishedCompactKey, type Loaded, load, scheduledCompactKey } from "./load.ts";
import type { PageLease, PageRef } from "./page.ts";
import { keyValueAt, readRange, readRevision } from "./range.ts";
import { Readers } from "./readers.ts";
import { encodeEtcdRevision } from "./revision.ts";
import type {
  ChangesFound,
  ChangesLimits,
  ChangesQuery,
  CompactionResult,
  Cursor,
  FoundRange,
  HeldHistory,
  Key,
  KeyState,
  KeyValueHash,
  Missing,
  Payload,
  RangeQuery,
  Store,
  StoreOptions,
  WriteResult,
  WriteTxn,
} from "./store-contract.ts";
import { isMissing } from "./store-contract.ts";
import { findIfNewest, type StoredHead, visitHeads } from "./stored-heads.ts";
import { StoreWriteTxn, type WriteTarget } from "./write-txn.ts";

const pageCacheBytesDefault = 64 << 20;
/** Number of compaction hashes kept, as in etcd. */
const compactionHashesMax = 10;

type ChangesListener = (written: WriteResult) => void;

interface StoreParts {
  readonly backend: Backend;
  readonly clock: Clock;
  readonly index: KeyIndex;
  readonly history: History;
  readonly compactionBatchRecords: number;
  readonly compactionPauseMs: number;
}

/** Opens the store in the backend. @throws {CorruptPageError | BackendError} */
export async function openStore(options: StoreOptions): Promise<Store> {
  const { backend, clock } = options;
  return backend.withoutGarbageCollection(async () => {
    const parts: StoreParts = {
      backend,
      clock,
      index: new KeyIndex(),
      history: new History(backend.history, options.pageCacheBytesMax ?? pageCacheBytesDefault),
      compactionBatchRecords: options.compactionBatchRecords ?? 1000,
      compactionPauseMs: options.compactionPauseMs ?? 10,
    };
    return new MvccStore(parts, await load({ ...options, ...parts }));
  });
}

/**
 * The multi-version key-value store. Every write appends records to the history, and an in-memory index maps each key
 * to its revisions. Only one write transaction is open at a time, and other readers see its revision only after it
 * ends. Reads are synchronous, so a read that needs a page from disk returns `Missing`, and the caller loads the page
 * and tries again.
 */
class MvccStore implements Store {
  readonly #parts: StoreParts;
  readonly #readers: Readers;
  /** Hashing and compaction are mutually exclusive: a hash must not see records that the index has already dropped. */
  readonly #exclusive = new SerialQueue();
  readonly #compactions: CompactionQueue;
  readonly #listeners = new Set<ChangesListener>();
  readonly #writeTarget: WriteTarget;
  #currentRevision: number;
  #isWriting = false;
  /** Resolves when the write in progress ends. */
  #written: PromiseWithResolvers<void> | undefined;
  readonly #compactionRuns = new SerialQueue();
  /** The slicer of the latest background work is kept so that `close` can skip its pauses. */
  #background: Slicer | undefined;
  #hashes: KeyValueHash[] = [];
  #isClosed = false;
  readonly #stopObserving: () => void;
  /** This is 1 if the index contains the empty key (see `isBlank`), which `keyCount` must exclude, and otherwise 0. */
  #blankKeys: number;

  constructor(parts: StoreParts, loaded: Loaded) {
    this.#parts = parts;
    this.#readers = new Readers(parts.clock);
    this.#blankKeys = parts.index.state("") === undefined ? 0 : 1;
    this.#currentRevision = loaded.currentRevision;
    this.#compactions = new CompactionQueue(loaded.compactRevision, loaded.finishedRevision);
    this.#writeTarget = {
      index: parts.index,
      history: parts.history,
      compactRevision: () => this.compactRevision,
      finish: (result) => this.#finishWrite(result),
    };
    // This hook is never removed, because a commit after `close` must still include the earlier writes.
    parts.backend.onBeforeCommit(() => parts.history.store());
    this.#stopObserving = parts.backend.history.observe({
      flush: () => parts.history.seal(),
      replaced: (segments, successor) => this.#moveRecords(segments, successor),
    });
  }

  /** Garbage collection has replaced segments. Until the index is updated, readers find records by their revision. */
  async #moveRecords(segments: readonly Segment[], successor: Segment | undefined): Promise<void> {
    const { history, index, clock } = this.#parts;
    history.replace(segments, successor);
    const visit = (head: StoredHead): void => {
      const id = findIfNewest(index, head);
      if (id !== undefined) index.table.move(id, head.page, head.offset);
    };
    if (successor !== undefined) await visitHeads(successor, { slicer: new Slicer(clock), visit });
  }

  get index(): KeyIndex {
    return this.#parts.index;
  }

  get history(): History {
    return this.#parts.history;
  }

  get currentRevision(): number {
    return this.#currentRevision;
  }

  get compactRevision(): number {
    return this.#compactions.compactRevision;
  }

  get sizeBytes(): number {
    return this.#parts.history.bytes;
  }

  get sizeInUseBytes(): number {
    return this.#parts.history.bytes;
  }

  get keyCount(): number {
    return this.#parts.index.alive - this.#blankKeys;
  }

  get isCompactionPending(): boolean {
    return !this.#compactions.isEmpty;
  }

  get compactionHashes(): readonly KeyValueHash[] {
    return this.#hashes;
  }

  write(): WriteTxn {
    assert(!this.#isWriting, "one transaction writes at a time");
    this.#isWriting = true;
    return new StoreWriteTxn(this.#writeTarget, this.#currentRevision);
  }

  #finishWrite(result: WriteResult): void {
    this.#isWriting = false;
    this.#written?.resolve();
    this.#written = undefined;
    if (result.revision === this.#currentRevision) return;
    this.#currentRevision = result.revision;
    for (const listener of this.#listeners) listener(result);
  }

  whenWritten(): Promise<void> | undefined {
    if (!this.#isWriting) return undefined;
    this.#written ??= Promise.withResolvers<void>();
    return this.#written.promise;
  }

  range(query: RangeQuery): FoundRange | Missing {
    return readRange(this, query);
  }

  state(key: Key): KeyState | "changing" | undefined {
    const { index } = this.#parts;
    const id = index.find(key);
    if (id !== undefined && index.table.mod(id) > this.#currentRevision) return "changing";
    return index.state(key);
  }

  at(key: Key, revision: number): Payload | undefined | Missing {
    if (revision < this.compactRevision || revision > this.#currentRevision) return undefined;
    return keyValueAt(this, key, revision);
  }

  changesFrom(revision: number, limits: ChangesLimits): ChangesFound | Missing {
    return readChanges(this, revision, limits);
  }

  changesOf(query: ChangesQuery, limits: ChangesLimits): ChangesFound | Missing | undefined {
    return lookUpChanges(this, query, limits);
  }

  cursor(query: RangeQuery): Cursor {
    const revision = readRevision(this, query.revision);
    return new StoreCursor(
      { ...query, revision },
      {
        view: this,
        slicer: new Slicer(this.#parts.clock),
        reader: this.#readers.open(revision),
      },
    );
  }

  hold(revision: number): HeldHistory {
    return new StoreHeldHistory(this, this.#readers.open(revision, { isRevocable: true }));
  }

  sizeOf(page: PageRef): number {
    return this.history.sizeOf(page);
  }

  missingFor(queries: readonly RangeQuery[]): readonly PageRef[] {
    const pages = new Set<PageRef>();
    for (const query of queries) {
      const isRejected =
        query.revision > this.#currentRevision || (query.revision > 0 && query.revision < this.compactRevision);
      if (isRejected) continue;
      const result = readRange(this, query);
      if (result.kind === "missing") for (const page of result.pages) pages.add(page);
    }
    return [...pages];
  }

  load(pages: readonly PageRef[]): Promise<PageLease> {
    return this.history.cache.load(pages);
  }

  async whenLoaded<T>(attempt: () => T | Missing): Promise<T> {
    const leases: PageLease[] = [];
    try {
      for (;;) {
        const result = attempt();
        if (!isMissing(result)) return result;
        leases.push(await this.load(result.pages));
      }
    } finally {
      for (const lease of leases) lease.release();
    }
  }

  onChanges(listener: ChangesListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  compact(revision: number): void {
    if (revision <= this.compactRevision) throw new CompactedError(revision, this.compactRevision);
    if (revision > this.#currentRevision) {
      throw new FutureRevisionError(revision, this.#currentRevision);
    }
    this.#compactions.add(revision);
    this.#putCompactRevision(scheduledCompactKey, revision);
  }

  raise(revision: number): void {
    assert(!this.#isWriting && revision > this.#currentRevision, "the revision is raised between transactions");
    const { index, history } = this.#parts;
    index.record("", history.appendBlank(revision), { created: revision, version: 1 });
    this.#blankKeys = 1;
    this.#currentRevision = revision;
    this.compact(revision);
  }

  #putCompactRevision(key: Buffer, revision: number): void {
    this.#parts.backend.put("meta", key, encodeEtcdRevision({ main: revision, sub: 0 }));
  }

  runCompaction(): Promise<CompactionResult> {
    // Joining the current run is not enough: it may already have found the list of jobs empty.
    return this.#compactionRuns.run(() => this.#runCompactions());
  }

  async #runCompactions(): Promise<CompactionResult> {
    const removed = { removedRecords: 0, removedBytes: 0 };
    for (;;) {
      const job = this.#compactions.first;
      if (job === undefined || this.#isClosed) break;
      await this.#readers.passed(job.revision);
      if (this.#isClosed) break;
      const result = await this.#exclusive.run(() => this.#compactOnce(job));
      if (result === undefined) break;
      removed.removedRecords += result.records;
      removed.removedBytes += result.bytes;
    }
    return { compactRevision: this.compactRevision, ...removed };
  }

  /** Call this within `#exclusive`. A store without pauses serves no requests that the work could delay. */
  #beginBackgroundWork(): Slicer {
    const { clock, compactionPauseMs } = this.#parts;
    this.#background = compactionPauseMs > 0 && !this.#isClosed ? new BackgroundSlicer(clock) : new Slicer(clock);
    return this.#background;
  }

  async #compactOnce(job: CompactionJob): Promise<{ records: number; bytes: number } | undefined> {
    const slicer = this.#beginBackgroundWork();
    const hash = job.isWhole ? await this.#hashBefore(job, slicer) : undefined;
    const removed = await removeSuperseded(
      {
        ...this.#parts,
        slicer,
        batchRecords: this.#parts.compactionBatchRecords,
        pauseMs: this.#parts.compactionPauseMs,
        isClosed: () => this.#isClosed,
      },
      job.revision,
    );
    if (removed === undefined) return undefined;
    this.#parts.backend.collectGarbage();
    this.#putCompactRevision(finishedCompactKey, job.revision);
    this.#compactions.done();
    if (hash !== undefined) this.#hashes = [hash, ...this.#hashes].slice(0, compactionHashesMax);
    return removed;
  }

  async #hashBefore(job: CompactionJob, slicer: Slicer): Promise<KeyValueHash | undefined> {
    const { revision, previous: compactRevision } = job;
    const currentRevision = this.#currentRevision;
    const range = { revision, compactRevision, keepsTombstone: true };
    try {
      const hash = await hashRecords({ ...this.#parts, slicer }, range);
      return { hash, hashRevision: revision, compactRevision, currentRevision };
    } catch (error) {
      // The backend has recorded the damage. The compaction needs no values, and may remove the damaged one.
      if (isDamage(error)) return undefined;
      throw error;
    }
  }

  async hashKv(revision: number, { isBackground = false } = {}): Promise<KeyValueHash> {
    const currentRevision = this.#currentRevision;
    // Hashes of earlier compactions are not used: their revisions can no longer be read. 0 means the current revision.
    if (revision > 0 && revision === this.compactRevision) {
      const remembered = this.#hashes.find((hash) => hash.hashRevision === revision);
      if (remembered !== undefined) return { ...remembered, currentRevision };
    }
    const hashRevision = readRevision(this, revision);
    const compactRevision = this.compactRevision;
    const reader = this.#readers.open(hashRevision);
    try {
      const hash = await this.#exclusive.run(() =>
        hashRecords(
          { ...this.#parts, slicer: isBackground ? this.#beginBackgroundWork() : new Slicer(this.#parts.clock) },
          { revision: hashRevision, compactRevision, keepsTombstone: false },
        ),
      );
      return { hash, hashRevision, compactRevision, currentRevision };
    } finally {
      reader.close();
    }
  }

  async hashAll(): Promise<number> {
    const snapshot = await this.#parts.backend.snapshot();
    try {
      return await hashBuckets(snapshot, new Slicer(this.#parts.clock));
    } finally {
      await snapshot.close();
    }
  }

  limitPageCache(bytesMax: number): void {
    this.history.cache.limit(bytesMax);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#readers.stop();
    // The tail is sealed because other code may append to the backend's history once the store is closed.
    this.#parts.history.seal();
    this.#stopObserving();
    this.#background?.skipSleeps();
    await this.#compactionRuns.run(() => Promise.resolve());
    await this.#exclusive.run(() => Promise.resolve());
  }
}
