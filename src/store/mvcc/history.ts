import { assert } from "../../platform/base/index.ts";
import type { Backend } from "../backend/index.ts";
import type { Appended } from "./entry-table.ts";
import { IdTable } from "./id-table.ts";
import { type KeyValueFields, keyValueBytes, tombstoneBytes, writeKeyValue, writeTombstone } from "./key-value.ts";
import { Page, pageBytesMax, pageKey, pageKeyOf, recordHeaderBytes, writeRecordHeader } from "./page.ts";
import type { PageCache } from "./page-cache.ts";
import { compareRevisions, type Revision } from "./revision.ts";
import type { Key } from "./store-contract.ts";

/** The newest page, still growing. Each commit stores its new records as a part under its own key. */
interface Tail {
  readonly page: Page;
  readonly slab: Buffer;
  storedBytes: number;
  /** Keys of the stored parts; the first is the page's own. */
  readonly partKeys: Buffer[];
  /** First record after `storedBytes`, if there is one. */
  unstoredFirst: Revision | undefined;
}

/** All records in revision order: a list of pages, of which the last one grows. */
export class History {
  readonly pages: Page[] = [];
  readonly #backend: Backend;
  readonly #cache: PageCache;
  readonly #numbered = new IdTable<Page>();
  #tail: Tail | undefined;
  #bytes = 0;
  /** A page was sealed since the last commit. */
  #hasSealed = false;

  constructor(backend: Backend, cache: PageCache) {
    this.#backend = backend;
    this.#cache = cache;
  }

  get bytes(): number {
    return this.#bytes;
  }

  pageNumbered(number: number): Page {
    return this.#numbered.get(number);
  }

  /** Assigns a number to a new page, so that the index can refer to it. */
  register(page: Page): void {
    page.number = this.#numbered.add(page);
  }

  /**
   * First revision of the growing page, which is the last of `pages`; undefined if the next record starts a new one.
   */
  get tailFirst(): Revision | undefined {
    const page = this.#tail?.page;
    return page === undefined ? undefined : { main: page.firstMain, sub: page.firstSub };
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
    if (this.#tail !== undefined && this.#tail.page.byteLength + needed > this.#tail.slab.length) {
      this.seal();
    }
    if (this.#tail === undefined) {
      const slab = Buffer.allocUnsafeSlow(Math.max(pageBytesMax, needed));
      const page = new Page(revision, slab, { byteLength: 0, isStored: false });
      this.register(page);
      this.pages.push(page);
      this.#cache.admit(page);
      this.#tail = { page, slab, storedBytes: 0, partKeys: [], unstoredFirst: undefined };
    }
    this.#tail.unstoredFirst ??= revision;
    return this.#tail;
  }

  /**
   * Passes the records appended since the last call to the backend; part of every commit. A commit of more than a page
   * also seals the last page: later commits then do not overwrite what this one writes, and LevelDB need not merge
   * the two.
   */
  store(): void {
    const tail = this.#tail;
    if (tail?.unstoredFirst !== undefined) {
      if (this.#hasSealed && tail.partKeys.length === 0) this.seal();
      else this.#storePart(tail, tail.unstoredFirst);
    }
    this.#hasSealed = false;
  }

  #storePart(tail: Tail, first: Revision): void {
    const key = pageKey(first);
    this.#backend.put("key", key, tail.slab.subarray(tail.storedBytes, tail.page.byteLength));
    tail.partKeys.push(key);
    tail.storedBytes = tail.page.byteLength;
    tail.unstoredFirst = undefined;
  }

  /**
   * Seals the tail page: one key-value replaces its parts, so that the number of key-values on disk depends on bytes
   * and not on commits. The next record starts a new page.
   */
  seal(): void {
    const tail = this.#tail;
    if (tail === undefined) return;
    this.#tail = undefined;
    this.#hasSealed = true;
    const { page, slab, partKeys } = tail;
    const isOnePart = partKeys.length === 1 && tail.unstoredFirst === undefined;
    if (!isOnePart) {
      for (const key of partKeys.slice(1)) this.#backend.delete("key", key);
      this.#backend.put("key", pageKeyOf(page), slab.subarray(0, page.byteLength));
    }
    if (page.byteLength < slab.length * 0.75) {
      page.bytes = Buffer.from(slab.subarray(0, page.byteLength));
      this.#cache.resized(slab.length, page.bytes.length);
    }
    page.isStored = true;
  }

  /** Whether records up to this main revision may still be in the tail. */
  isInTail(main: number): boolean {
    return this.#tail !== undefined && this.#tail.page.firstMain <= main;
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

  /** Adds a page read from disk at startup and already registered; pages must come in revision order. */
  adopt(page: Page): void {
    this.pages.push(page);
    this.#bytes += page.byteLength;
    this.#cache.admit(page);
  }

  /** Like `adopt`, for a page that is read on demand. */
  adoptUnread(page: Page): void {
    page.isChecked = false;
    this.register(page);
    this.pages.push(page);
    this.#bytes += page.byteLength;
  }

  /**
   * Adds pages that are read on demand and keep their numbers. The history must be empty.
   * @param parts the stored parts of the last page, if it still grows
   */
  restore(pages: readonly Page[], parts: readonly Page[] | undefined): void {
    const numbered: (Page | undefined)[] = [];
    for (const page of pages) {
      while (numbered.length <= page.number) numbered.push(undefined);
      numbered[page.number] = page;
      this.pages.push(page);
      this.#bytes += page.byteLength;
    }
    this.#numbered.replaceAll(numbered);
    if (parts !== undefined) this.#resumeTail(pages.at(-1)!, parts);
  }

  /** The trailing pages that together fit into one: after a restart, most likely the parts of the growing tail. */
  tailParts(): readonly Page[] {
    let first = this.pages.length;
    let bytes = 0;
    while (first > 0 && bytes + this.pages[first - 1]!.byteLength <= pageBytesMax) {
      bytes += this.pages[--first]!.byteLength;
    }
    return this.pages.slice(first);
  }

  /** Merges the loaded `tailParts` into the growing tail. References to them must be moved to the returned page. */
  reopenTail(parts: readonly Page[]): Page {
    const head = parts[0]!;
    const first = { main: head.firstMain, sub: head.firstSub };
    const page = new Page(first, undefined, { byteLength: 0, isStored: false });
    for (const part of parts) {
      page.byteLength += part.byteLength;
      part.isReplaced = true;
      this.#numbered.remove(part.number);
    }
    this.register(page);
    this.pages.length -= parts.length;
    this.pages.push(page);
    this.#resumeTail(page, parts);
    for (const part of parts) this.#cache.forget(part);
    return page;
  }

  /** Makes the last page the growing tail again. @param parts all of its records, as stored */
  #resumeTail(page: Page, parts: readonly Page[]): void {
    const slab = Buffer.allocUnsafeSlow(Math.max(pageBytesMax, page.byteLength));
    let storedBytes = 0;
    for (const part of parts) {
      assert(part.bytes !== undefined, "tail parts are loaded");
      part.bytes.copy(slab, storedBytes, 0, part.byteLength);
      storedBytes += part.byteLength;
    }
    page.bytes = slab;
    page.isStored = false;
    page.isChecked = true;
    this.#cache.admit(page);
    const partKeys = parts.map(pageKeyOf);
    this.#tail = { page, slab, storedBytes, partKeys, unstoredFirst: undefined };
  }

  /**
   * Replaces adjacent pages by new ones, already registered, and writes the change to the backend in the same batch.
   * The new records are a subset, in order; the index no longer refers to the replaced pages.
   * @param place index in `pages` of the first replaced page
   */
  replace(place: number, count: number, successors: readonly Page[]): void {
    const replaced = this.pages.splice(place, count, ...successors);
    assert(
      replaced.every((page) => page.isStored && page.pins === 0),
      "only sealed, unpinned pages are replaced",
    );
    for (const page of replaced) {
      page.isReplaced = true;
      this.#numbered.remove(page.number);
      this.#bytes -= page.byteLength;
      this.#backend.delete("key", pageKeyOf(page));
      this.#cache.forget(page);
    }
    for (const page of successors) {
      this.#bytes += page.byteLength;
      this.#backend.put("key", pageKeyOf(page), page.bytes!);
      this.#cache.admit(page);
    }
  }
}

/** Records marked by revision, grouped by page. Pages up to the marked records must not change meanwhile. */
export class RevisionMarks {
  readonly #history: History;
  /** Two numbers for each revision in one flat list: there may be millions. */
  readonly #byPage = new Map<Page, number[]>();
  /** First main revision of each page: finding a page touches nothing else. */
  readonly #firstMains: Float64Array;
  #count = 0;

  constructor(history: History) {
    this.#history = history;
    const { pages } = history;
    this.#firstMains = new Float64Array(pages.length);
    for (let place = 0; place < pages.length; place++) {
      this.#firstMains[place] = pages[place]!.firstMain;
    }
  }

  get count(): number {
    return this.#count;
  }

  add(main: number, sub: number): void {
    const page = this.#pageOf(main, sub);
    const marks = this.#byPage.get(page);
    if (marks === undefined) this.#byPage.set(page, [main, sub]);
    else marks.push(main, sub);
    this.#count++;
  }

  #pageOf(main: number, sub: number): Page {
    const { pages } = this.#history;
    const firsts = this.#firstMains;
    let low = 0;
    let high = firsts.length;
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if (firsts[middle]! <= main) low = middle;
      else high = middle;
    }
    // A revision may start on one page and continue on others.
    while (low > 0 && firsts[low] === main && pages[low]!.firstSub > sub) low--;
    return pages[low]!;
  }

  has(page: Page): boolean {
    return this.#byPage.has(page);
  }

  /** The page's marked revisions in order. */
  of(page: Page): readonly Revision[] {
    const marks = this.#byPage.get(page) ?? [];
    const revisions: Revision[] = [];
    for (let at = 0; at < marks.length; at += 2) {
      revisions.push({ main: marks[at]!, sub: marks[at + 1]! });
    }
    return revisions.sort(compareRevisions);
  }
}
