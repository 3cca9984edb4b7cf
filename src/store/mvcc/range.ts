import { blockBytesMax, type Revision, recordEnd, recordPayloadStart } from "../backend/index.ts";
import type { EntryId, EntryTable } from "./entry-table.ts";
import { CompactedError, FutureRevisionError } from "./errors.ts";
import type { History } from "./history.ts";
import { entryOf, type KeyIndex } from "./key-index.ts";
import type { KeyWalk } from "./key-ranges.ts";
import { bareKeyOverheadBytes, writeBareKey } from "./key-value.ts";
import { olderAt, olderIsTombstone, olderRevision } from "./older-revision-lists.ts";
import { findRecord, type Page, type PageRef } from "./page.ts";
import type { PageCache } from "./page-cache.ts";
import { continueAt, type FoundRange, type Payload, type RangeQuery, type RangeStep } from "./store-contract.ts";

/** The state that a read sees. */
export interface View {
  readonly index: KeyIndex;
  readonly history: History;
  readonly currentRevision: number;
  readonly compactRevision: number;
}

/** The revision to read at. @throws {CompactedError | FutureRevisionError} */
export function readRevision(view: View, requested: number): number {
  if (requested > view.currentRevision) throw new FutureRevisionError(requested, view.currentRevision);
  if (requested <= 0) return view.currentRevision;
  if (requested < view.compactRevision) throw new CompactedError(requested, view.compactRevision);
  return requested;
}

/** Internal form of `Missing`. */
export interface MissingPages {
  readonly kind: "missing";
  readonly pages: readonly PageRef[];
}

const noBytes: Buffer = Buffer.alloc(0);

/** Collects payloads, or the missing pages that hold them. */
export class PayloadCollector {
  readonly payloads: Payload[] = [];
  readonly missing = new Set<PageRef>();
  /** Bytes of the payloads and the missing pages. */
  bytes = 0;
  /** Receives the payloads that are built from the index. Each slab is twice as large as the last, up to a page. */
  #slab = noBytes;
  #slabEnd = 0;

  add({ bytes }: Page, offset: number): void {
    const payload = { bytes, start: recordPayloadStart(offset), end: recordEnd(bytes, offset) };
    this.payloads.push(payload);
    this.bytes += payload.end - payload.start;
  }

  /**
   * Adds the newest record of the walk's key without its value, which needs no page. The key must be alive.
   * @returns false if the key has a lease, whose ID is not in the index
   */
  tryAddFromIndex(table: EntryTable, keys: KeyWalk): boolean {
    const id = entryOf(keys.number);
    if (table.isLeased(id)) return false;
    const key = keys.readKey();
    const bytesMax = key.length + bareKeyOverheadBytes;
    if (this.#slabEnd + bytesMax > this.#slab.length) {
      this.#slab = Buffer.allocUnsafe(Math.max(bytesMax, Math.min(2 * this.#slab.length, blockBytesMax)));
      this.#slabEnd = 0;
    }
    const start = this.#slabEnd;
    const pair = { key, createRevision: table.created(id), modRevision: table.mod(id), version: table.version(id) };
    this.#slabEnd = writeBareKey(this.#slab, pair, start);
    this.payloads.push({ bytes: this.#slab, start, end: this.#slabEnd });
    this.bytes += this.#slabEnd - start;
    return true;
  }

  addMissing(history: History, page: PageRef): void {
    if (this.missing.has(page)) return;
    this.missing.add(page);
    this.bytes += history.sizeOf(page);
  }
}

/**
 * Returns payloads that are cheap to keep. A payload keeps its whole page in memory, and a page that is evicted and
 * loaded again is a second buffer. So if the cache is overflowing, payloads smaller than half their page are copied.
 */
export function retainable(payloads: readonly Payload[], cache: PageCache): readonly Payload[] {
  if (payloads.length === 0 || !cache.isOverflowing) return payloads;
  const copiedBytes = ({ bytes, start, end }: Payload): number => (2 * (end - start) < bytes.length ? end - start : 0);
  const bytes = Buffer.allocUnsafe(payloads.reduce((sum, payload) => sum + copiedBytes(payload), 0));
  let end = 0;
  return payloads.map((payload) => {
    if (copiedBytes(payload) === 0) return payload;
    const start = end;
    end += payload.bytes.copy(bytes, start, payload.start, payload.end);
    return { bytes, start, end };
  });
}

function isAliveAt(table: EntryTable, id: EntryId, revision: number): boolean {
  if (table.mod(id) <= revision) return table.version(id) > 0;
  const older = table.older(id);
  if (older === undefined) return false;
  const place = olderAt(older, revision);
  return place >= 0 && !olderIsTombstone(older, place);
}

/** Adds the key-value at the revision, at which it must be alive. */
function gather({ index, history }: View, id: EntryId, revision: number, into: PayloadCollector): void {
  const { table } = index;
  let at: Revision;
  if (table.mod(id) <= revision) {
    const ref = table.page(id);
    const newest = history.cache.get(ref);
    if (newest !== undefined) {
      into.add(newest, table.offset(id));
      return;
    }
    if (history.has(ref)) {
      into.addMissing(history, ref);
      return;
    }
    // Garbage collection has moved the record, and the index does not know its new place yet.
    at = { main: table.mod(id), sub: table.sub(id) };
  } else {
    const older = table.older(id)!;
    at = olderRevision(older, olderAt(older, revision));
  }
  const ref = history.findPage(at.main, at.sub)!;
  const page = history.cache.get(ref);
  if (page === undefined) into.addMissing(history, ref);
  else into.add(page, findRecord(page, at));
}

/** Reads one key at a revision that is neither compacted nor in the future. */
export function keyValueAt(view: View, key: string, revision: number): Payload | undefined | MissingPages {
  const id = view.index.find(key);
  if (id === undefined || !isAliveAt(view.index.table, id, revision)) return undefined;
  const collector = new PayloadCollector();
  gather(view, id, revision, collector);
  if (collector.missing.size > 0) return { kind: "missing", pages: [...collector.missing] };
  return collector.payloads[0];
}

export function readRange(view: View, query: RangeQuery): FoundRange | MissingPages {
  const revision = readRevision(view, query.revision);
  const collector = new PayloadCollector();
  const limit = query.countOnly ? 0 : query.limit <= 0 ? Number.POSITIVE_INFINITY : query.limit;
  const count =
    query.end === ""
      ? readOne(view, query.key, { revision, limit, into: collector })
      : walk(view, query, { revision, limit, into: collector });
  if (collector.missing.size > 0) return { kind: "missing", pages: [...collector.missing] };
  return { kind: "found", revision: view.currentRevision, count, payloads: collector.payloads };
}

interface Walk {
  readonly revision: number;
  /** Maximum number of key-values to collect; further ones are only counted. */
  readonly limit: number;
  readonly into: PayloadCollector;
}

function readOne(view: View, key: string, { revision, limit, into }: Walk): number {
  const id = view.index.find(key);
  if (id === undefined || !isAliveAt(view.index.table, id, revision)) return 0;
  if (limit > 0) gather(view, id, revision, into);
  return 1;
}

/**
 * Collects key-values up to the limit and returns the number of live keys in the range. The rest is counted in bulk.
 */
function walk(view: View, query: RangeQuery, { revision, limit, into }: Walk): number {
  const { index } = view;
  const { table } = index;
  let rest = query;
  let gathered = 0;
  if (limit > 0) {
    const keys = index.walk(query, revision);
    for (; !keys.isAtEnd && gathered < limit; keys.step()) {
      const id = entryOf(keys.number);
      if (!isAliveAt(table, id, revision)) continue;
      const isAdded = query.ignoresValues && table.mod(id) <= revision && into.tryAddFromIndex(table, keys);
      if (!isAdded) gather(view, id, revision, into);
      gathered++;
    }
    if (keys.isAtEnd) return gathered;
    rest = continueAt(query, keys.key);
  }
  const isAlive = (number: number): boolean => isAliveAt(table, entryOf(number), revision);
  return gathered + index.countAlive(rest.key, rest.end, { revision, isAlive });
}

/** Maximum number of pages that a step requests. */
const stepMissingMax = 256;

/** Limits of a step. */
export interface StepBounds {
  readonly recordsMax: number;
  /** This is a soft limit, which the last key-value or page of a step may exceed. */
  readonly bytesMax: number;
  /** Maximum number of keys examined. */
  readonly entriesMax: number;
}

/** The first key-values of the range. None are returned while pages are missing. */
export function readStep(view: View, query: RangeQuery, bounds: StepBounds): RangeStep | MissingPages {
  const { index } = view;
  const collector = new PayloadCollector();
  const keys = index.walk(query, query.revision);
  for (let examined = 0; !keys.isAtEnd; keys.step()) {
    const isFull =
      collector.payloads.length + collector.missing.size >= bounds.recordsMax ||
      collector.missing.size >= stepMissingMax ||
      collector.bytes >= bounds.bytesMax ||
      examined++ >= bounds.entriesMax;
    if (isFull) return finishStep(collector, keys.key);
    const id = entryOf(keys.number);
    if (isAliveAt(index.table, id, query.revision)) gather(view, id, query.revision, collector);
  }
  return finishStep(collector, undefined);
}

function finishStep(collector: PayloadCollector, nextKey: string | undefined): RangeStep | MissingPages {
  if (collector.missing.size > 0) return { kind: "missing", pages: [...collector.missing] };
  return { payloads: collector.payloads, nextKey };
}
