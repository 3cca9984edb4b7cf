import { assert } from "../../platform/base/index.ts";
import {
  blockBytesMax,
  findByRevision,
  type HistoryLog,
  type HistoryView,
  hasLiveRecord,
  type Revision,
  recordHeaderBytes,
  type Segment,
  writeRecordHeader,
} from "../backend/index.ts";
import type { Appended } from "./entry-table.ts";
import { type KeyValueFields, keyValueBytes, tombstoneBytes, writeKeyValue, writeTombstone } from "./key-value.ts";
import { blockOf, type Page, type PageLease, type PageRef, pageRef, segmentNumberOf } from "./page.ts";
import { PageCache, type PageSource } from "./page-cache.ts";
import type { Key } from "./store-contract.ts";

/** The newest page, still growing. Each commit passes its new records to the backend. */
interface Tail {
  readonly ref: PageRef;
  readonly page: Page;
  /** The revision of its first record. */
  readonly first: Revision;
  /** Pins the page in the cache, because it cannot be read back from the backend until it is complete. */
  readonly lease: PageLease;
  storedBytes: number;
}

/** A record that was just appended, and the bytes of its page. */
export interface Written extends Appended {
  readonly bytes: Buffer;
}

/**
 * The history holds all records in revision order. Each block of the backend's segments is one page, which is loaded
 * into the cache on demand. New records are appended to the last page, the tail, which is always in memory.
 */
export class History implements PageSource {
  readonly cache: PageCache;
  readonly #log: HistoryLog;
  /** Maps segment numbers to segments. It includes the tail's segment, even if nothing is stored there yet. */
  readonly #segments = new Map<number, Segment>();
  #tail: Tail | undefined;
  #bytes = 0;

  constructor(log: HistoryLog, cacheBytesMax: number) {
    this.#log = log;
    this.cache = new PageCache(this, cacheBytesMax);
    for (const segment of log.segments) {
      this.#segments.set(segment.number, segment);
      this.#bytes += segment.liveBytes;
    }
  }

  /** Size of the records that compaction has not removed. It does not depend on garbage collection. */
  get bytes(): number {
    return this.#bytes;
  }

  appendPut({ main, sub }: Revision, pair: KeyValueFields): Written {
    const length = keyValueBytes(pair);
    const { ref, page } = this.#reserve({ main, sub }, length);
    const { bytes, byteLength: offset } = page;
    writeRecordHeader(bytes, offset, { main, sub, isTombstone: false, length });
    const end = writeKeyValue(bytes, pair, offset + recordHeaderBytes);
    assert(end === offset + recordHeaderBytes + length, "a key-value has its precomputed length");
    this.#grow(page, end);
    return { page: ref, offset, main, sub, bytes };
  }

  appendTombstone({ main, sub }: Revision, key: Key): Written {
    const length = tombstoneBytes(key);
    const { ref, page } = this.#reserve({ main, sub }, length);
    const { bytes, byteLength: offset } = page;
    writeRecordHeader(bytes, offset, { main, sub, isTombstone: true, length });
    this.#grow(page, writeTombstone(bytes, key, offset + recordHeaderBytes));
    return { page: ref, offset, main, sub, bytes };
  }

  /** See `isBlank`. */
  appendBlank(main: number): Written {
    const { ref, page } = this.#reserve({ main, sub: 0 }, 0);
    const { bytes, byteLength: offset } = page;
    writeRecordHeader(bytes, offset, { main, sub: 0, isTombstone: false, length: 0 });
    this.#grow(page, offset + recordHeaderBytes);
    return { page: ref, offset, main, sub: 0, bytes };
  }

  #grow(page: Page, end: number): void {
    this.#bytes += end - page.byteLength;
    page.byteLength = end;
  }

  /** Returns a tail page with room for a payload of this length, starting a new page if necessary. */
  #reserve(first: Revision, payloadLength: number): Tail {
    const needed = recordHeaderBytes + payloadLength;
    const tail = this.#tail;
    if (tail !== undefined && tail.page.byteLength + needed <= tail.page.bytes.length) return tail;
    this.seal();
    const segment = this.#log.prepareBlock();
    this.#segments.set(segment.number, segment);
    const ref = pageRef(segment.number, segment.directory.blocks);
    const lease = this.cache.pin([ref]);
    // A record larger than half a block gets a page of its exact size, as the rest would mostly stay unused.
    const bytes = Buffer.allocUnsafeSlow(needed > blockBytesMax / 2 ? needed : blockBytesMax);
    this.#tail = { ref, page: this.cache.admit(ref, { bytes, byteLength: 0 }), first, lease, storedBytes: 0 };
    return this.#tail;
  }

  /** Passes the records appended since the last call to the backend; part of every commit. */
  store(): void {
    const tail = this.#tail;
    if (tail === undefined || tail.storedBytes === tail.page.byteLength) return;
    const { page, storedBytes } = tail;
    const { number, directory } = this.#log.append(
      page.bytes.subarray(storedBytes, page.byteLength),
      storedBytes === 0,
    );
    assert(pageRef(number, directory.blocks - 1) === tail.ref, "a page is stored as the block that it is named after");
    tail.storedBytes = page.byteLength;
  }

  /** Stores the tail page, and ends it. The next record starts a new page. */
  seal(): void {
    this.store();
    this.#tail?.lease.release();
    this.#tail = undefined;
  }

  /** Removes a stored record, and returns its size. */
  remove(main: number, sub: number): number {
    const bytes = this.#log.remove(main, sub);
    this.#bytes -= bytes;
    return bytes;
  }

  isRemoved(main: number, sub: number): boolean {
    return this.#log.isRemoved(main, sub);
  }

  /** All records so far. The caller must close the view. */
  view(): HistoryView {
    this.store();
    return this.#log.view();
  }

  /**
   * The page that contains the revision, if any does; the first one if the revision is before them all.
   * @returns undefined if the history is empty
   */
  findPage(main: number, sub: number): PageRef | undefined {
    const tail = this.#tail;
    const isInTail = tail !== undefined && (tail.first.main - main || tail.first.sub - sub) <= 0;
    const segment = isInTail ? undefined : findByRevision(this.#log.segments, main, sub);
    return segment === undefined ? tail?.ref : pageRef(segment.number, segment.directory.findBlock(main, sub));
  }

  /** Returns the next page, or undefined if this is the last one. */
  pageAfter(page: PageRef): PageRef | undefined {
    if (page === this.#tail?.ref) return undefined;
    const segment = this.#segmentOf(page);
    if (blockOf(page) + 1 < segment.directory.blocks) return page + 1;
    const { segments } = this.#log;
    const next = segments[segments.lastIndexOf(segment) + 1];
    return next === undefined ? this.#tail?.ref : pageRef(next.number, 0);
  }

  has(page: PageRef): boolean {
    return this.#segments.has(segmentNumberOf(page));
  }

  /** The size of a page that is not the tail. */
  sizeOf(page: PageRef): number {
    const { directory } = this.#segmentOf(page);
    return directory.blockStart(blockOf(page) + 1) - directory.blockStart(blockOf(page));
  }

  /** The size of a record's payload on a page that is not the tail, without reading the page. */
  payloadBytes(page: PageRef, { main, sub }: Revision): number {
    const { directory } = this.#segmentOf(page);
    const ordinal = directory.find(main, sub);
    return directory.start(ordinal + 1) - directory.start(ordinal) - recordHeaderBytes;
  }

  /** @throws {BackendError} */
  async read(page: PageRef): Promise<Buffer> {
    const segment = this.#segmentOf(page);
    // Only a reader that walks the history gets to such a page, and it would skip every record.
    if (!hasLiveRecord(segment.live, blockOf(page))) return Buffer.alloc(0);
    segment.file.retain();
    try {
      return await segment.readBlocks(blockOf(page), blockOf(page) + 1);
    } finally {
      void segment.file.release();
    }
  }

  #segmentOf(page: PageRef): Segment {
    const segment = this.#segments.get(segmentNumberOf(page));
    assert(segment !== undefined, "the page is part of the history");
    return segment;
  }

  /** Called after garbage collection has replaced adjacent segments. The index may still refer to the old pages. */
  replace(segments: readonly Segment[], successor: Segment | undefined): void {
    for (const { number, directory } of segments) {
      this.#segments.delete(number);
      for (let block = 0; block < directory.blocks; block++) this.cache.forget(pageRef(number, block));
    }
    if (successor !== undefined) this.#segments.set(successor.number, successor);
  }
}
