import { assert } from "../../platform/base/index.ts";
import {
  blockBytesMax,
  type HistoryLog,
  type HistoryView,
  type Revision,
  recordHeaderBytes,
  type Segment,
  writeRecordHeader,
} from "../backend/index.ts";
import type { Appended } from "./entry-table.ts";
import { IdTable } from "./id-table.ts";
import { type KeyValueFields, keyValueBytes, tombstoneBytes, writeKeyValue, writeTombstone } from "./key-value.ts";
import { Page } from "./page.ts";
import type { PageCache } from "./page-cache.ts";
import type { Key } from "./store-contract.ts";

/** The newest page, still growing. Each commit passes its new records to the backend. */
interface Tail {
  readonly page: Page;
  readonly slab: Buffer;
  storedBytes: number;
  /** The segment with the stored bytes. */
  segment: Segment | undefined;
}

/** All records in revision order: a page for each block of the backend's segments, of which the last one grows. */
export class History {
  readonly pages: Page[] = [];
  readonly #log: HistoryLog;
  readonly #cache: PageCache;
  readonly #numbered = new IdTable<Page>();
  #tail: Tail | undefined;
  #bytes = 0;

  constructor(log: HistoryLog, cache: PageCache) {
    this.#log = log;
    this.#cache = cache;
  }

  /** Size of the records that compaction has not removed. It does not depend on garbage collection. */
  get bytes(): number {
    return this.#bytes;
  }

  pageNumbered(number: number): Page {
    return this.#numbered.get(number);
  }

  appendPut({ main, sub }: Revision, pair: KeyValueFields): Appended {
    const length = keyValueBytes(pair);
    const { page, slab } = this.#reserve({ main, sub }, length);
    const offset = page.byteLength;
    writeRecordHeader(slab, offset, { main, sub, isTombstone: false, length });
    const end = writeKeyValue(slab, pair, offset + recordHeaderBytes);
    assert(end === offset + recordHeaderBytes + length, "a key-value has its precomputed length");
    this.#grow(page, end);
    return { page, offset, main, sub };
  }

  appendTombstone({ main, sub }: Revision, key: Key): Appended {
    const length = tombstoneBytes(key);
    const { page, slab } = this.#reserve({ main, sub }, length);
    const offset = page.byteLength;
    writeRecordHeader(slab, offset, { main, sub, isTombstone: true, length });
    this.#grow(page, writeTombstone(slab, key, offset + recordHeaderBytes));
    return { page, offset, main, sub };
  }

  #grow(page: Page, end: number): void {
    this.#bytes += end - page.byteLength;
    page.byteLength = end;
  }

  /** The tail page, with room for a record of this payload length. */
  #reserve(revision: Revision, payloadLength: number): Tail {
    const needed = recordHeaderBytes + payloadLength;
    if (this.#tail !== undefined && this.#tail.page.byteLength + needed > this.#tail.slab.length) this.seal();
    if (this.#tail !== undefined) return this.#tail;
    // A second record of this size would not fit, so the rest of a whole block would mostly stay unused.
    const slab = Buffer.allocUnsafeSlow(needed > blockBytesMax / 2 ? needed : blockBytesMax);
    const page = new Page(revision);
    page.bytes = slab;
    page.number = this.#numbered.add(page);
    this.pages.push(page);
    this.#cache.admit(page);
    this.#tail = { page, slab, storedBytes: 0, segment: undefined };
    return this.#tail;
  }

  /** Passes the records appended since the last call to the backend; part of every commit. */
  store(): void {
    const tail = this.#tail;
    if (tail === undefined || tail.storedBytes === tail.page.byteLength) return;
    const { page, slab, storedBytes } = tail;
    tail.segment = this.#log.append(slab.subarray(storedBytes, page.byteLength), storedBytes === 0);
    page.block = tail.segment.directory.blocks - 1;
    tail.storedBytes = page.byteLength;
  }

  /** Stores the tail page, and ends it. The next record starts a new page. */
  seal(): void {
    this.store();
    if (this.#tail === undefined) return;
    this.#tail.page.segment = this.#tail.segment;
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

  /** Index in `pages` of the page that contains the revision, if any does; 0 if the revision is before them all. */
  placeOf(main: number, sub: number): number {
    const { pages } = this;
    let low = 0;
    let high = pages.length;
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      const page = pages[middle]!;
      const isAtOrBefore = page.firstMain < main || (page.firstMain === main && page.firstSub <= sub);
      if (isAtOrBefore) low = middle;
      else high = middle;
    }
    return low;
  }

  /** Adds the pages of a segment when the store is opened, and returns them. Segments must come in order. */
  adopt(segment: Segment): readonly Page[] {
    const pages = this.#createPages(segment);
    for (const page of pages) this.pages.push(page);
    this.#bytes += segment.liveBytes;
    return pages;
  }

  /**
   * Replaces the pages of adjacent segments by those of their successor. The index may still refer to the replaced
   * pages: their numbers stay reserved until `forget`.
   */
  replace(
    segments: readonly Segment[],
    successor: Segment | undefined,
  ): { readonly replaced: readonly Page[]; readonly added: readonly Page[] } {
    const { mains, subs } = segments[0]!.directory;
    const place = this.placeOf(mains[0]!, subs[0]!);
    const count = segments.reduce((sum, { directory }) => sum + directory.blocks, 0);
    const added = successor === undefined ? [] : this.#createPages(successor);
    const replaced = this.pages.splice(place, count, ...added);
    assert(
      replaced[0]?.segment === segments[0] && replaced.at(-1)?.segment === segments.at(-1),
      "each block has a page",
    );
    for (const page of replaced) {
      page.isReplaced = true;
      this.#cache.forget(page);
    }
    return { replaced, added };
  }

  /** Frees the numbers of replaced pages, to which the index no longer refers. */
  forget(pages: readonly Page[]): void {
    for (const page of pages) this.#numbered.remove(page.number);
  }

  #createPages(segment: Segment): Page[] {
    const { directory } = segment;
    return Array.from({ length: directory.blocks }, (_, block) => {
      const first = directory.firstOfBlock(block);
      const page = new Page({ main: directory.mains[first]!, sub: directory.subs[first]! });
      page.segment = segment;
      page.block = block;
      page.byteLength = directory.blockStart(block + 1) - directory.blockStart(block);
      page.number = this.#numbered.add(page);
      return page;
    });
  }
}
