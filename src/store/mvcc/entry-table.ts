import { assert } from "../../platform/base/index.ts";
import { type OlderList, OlderRevisionLists, packOlder } from "./older-revision-lists.ts";
import { blockBits, blockOf, type PageRef, pageRef, segmentNumberOf } from "./page.ts";

// The metadata of all keys with a history, in rows of numbers outside the JavaScript heap: a third of the size of
// objects, and nothing for the garbage collector to scan. A row is 40 bytes:
//
//   0   f64  mod        main revision of the newest record
//   8   f64  created    create revision of a live key, negated if the key has a lease; 0 when deleted
//   16  f64  version    0 when deleted
//   24  u32  segment    number of the segment with the newest record
//   28  u32  place      its block in that segment, and in the low 14 bits its offset in that block
//   32  u32  sub        sub revision of the newest record
//   36  u32  older      handle of the list of earlier revisions; 0 for most keys, which have none

const rowDoubles = 5;
const rowWords = 10;
const modAt = 0;
const createdAt = 1;
const versionAt = 2;
const segmentAt = 6;
const placeAt = 7;
const subAt = 8;
const olderAt = 9;
/** Every record begins in the first 16 KiB of its block. */
const offsetBits = 32 - blockBits;

/** A chunk is 320 KiB, which is large enough for malloc to map it separately, so untouched pages take no memory. */
const chunkShift = 13;
const chunkRows = 1 << chunkShift;
const chunkBytes = chunkRows * rowDoubles * 8;
const rowMask = chunkRows - 1;

/** A row's number. Rows of removed entries are reused. */
export type EntryId = number;

/** A record that was just appended. */
export interface Appended {
  readonly page: PageRef;
  readonly offset: number;
  readonly main: number;
  readonly sub: number;
}

/** Create revision and version of a put; both 0 for a tombstone. */
export interface KeyVersion {
  readonly created: number;
  readonly version: number;
  /** @default false */
  readonly isLeased?: boolean;
}

export class EntryTable {
  /** Two views of the same memory. */
  readonly #doubles: Float64Array[] = [];
  readonly #words: Uint32Array[] = [];
  readonly #older = new OlderRevisionLists();
  readonly #free: EntryId[] = [];
  #rows = 0;

  add(written: Appended, made: KeyVersion): EntryId {
    const id = this.#free.pop() ?? this.#rows++;
    if (id >>> chunkShift === this.#doubles.length) this.#addChunk(new ArrayBuffer(chunkBytes));
    this.#write(id, written, made);
    return id;
  }

  #addChunk(memory: ArrayBuffer): void {
    this.#doubles.push(new Float64Array(memory));
    this.#words.push(new Uint32Array(memory));
  }

  /** Adds a newer record; the current one becomes an earlier revision. */
  supersede(id: EntryId, written: Appended, made: KeyVersion): void {
    this.#makeOlder(id, written.main, written.sub);
    this.#write(id, written, made);
  }

  /** Like `supersede`, but takes the new record from the row `newer`, and then frees that row. */
  absorb(id: EntryId, newer: EntryId): void {
    this.#makeOlder(id, this.mod(newer), this.sub(newer));
    const from = (newer & rowMask) * rowWords;
    const row = (id & rowMask) * rowWords;
    const source = this.#words[newer >>> chunkShift]!;
    const words = this.#words[id >>> chunkShift]!;
    for (let at = 0; at < olderAt; at++) words[row + at] = source[from + at]!;
    this.remove(newer);
  }

  #makeOlder(id: EntryId, nextMain: number, nextSub: number): void {
    const mod = this.mod(id);
    const sub = this.sub(id);
    assert(mod < nextMain || (mod === nextMain && sub < nextSub), "a key's revisions only grow");
    const packed = packOlder(sub, this.version(id) === 0);
    const words = this.#words[id >>> chunkShift]!;
    const at = (id & rowMask) * rowWords + olderAt;
    const handle = words[at]!;
    const lists = this.#older;
    words[at] = handle === 0 ? lists.addOne(mod, packed) : lists.push(handle, mod, packed);
  }

  remove(id: EntryId): void {
    this.dropOlder(id, this.older(id)?.length ?? 0);
    this.#free.push(id);
  }

  #write(id: EntryId, { page, offset, main, sub }: Appended, { created, version, isLeased }: KeyVersion): void {
    const doubles = this.#doubles[id >>> chunkShift]!;
    const row = (id & rowMask) * rowDoubles;
    doubles[row + modAt] = main;
    doubles[row + createdAt] = isLeased ? -created : created;
    doubles[row + versionAt] = version;
    this.move(id, page, offset);
    this.#words[id >>> chunkShift]![(id & rowMask) * rowWords + subAt] = sub;
  }

  /** Updates where the newest record is. */
  move(id: EntryId, page: PageRef, offset: number): void {
    const words = this.#words[id >>> chunkShift]!;
    const row = (id & rowMask) * rowWords;
    words[row + segmentAt] = segmentNumberOf(page);
    words[row + placeAt] = (blockOf(page) << offsetBits) | offset;
  }

  mod(id: EntryId): number {
    return this.#doubles[id >>> chunkShift]![(id & rowMask) * rowDoubles + modAt]!;
  }

  created(id: EntryId): number {
    return Math.abs(this.#signedCreated(id));
  }

  /** Whether the newest record has a lease. Only the record says which. */
  isLeased(id: EntryId): boolean {
    return this.#signedCreated(id) < 0;
  }

  #signedCreated(id: EntryId): number {
    return this.#doubles[id >>> chunkShift]![(id & rowMask) * rowDoubles + createdAt]!;
  }

  version(id: EntryId): number {
    return this.#doubles[id >>> chunkShift]![(id & rowMask) * rowDoubles + versionAt]!;
  }

  page(id: EntryId): PageRef {
    const words = this.#words[id >>> chunkShift]!;
    const row = (id & rowMask) * rowWords;
    return pageRef(words[row + segmentAt]!, words[row + placeAt]! >>> offsetBits);
  }

  offset(id: EntryId): number {
    return this.#words[id >>> chunkShift]![(id & rowMask) * rowWords + placeAt]! & ((1 << offsetBits) - 1);
  }

  sub(id: EntryId): number {
    return this.#words[id >>> chunkShift]![(id & rowMask) * rowWords + subAt]!;
  }

  /** Whether the newest record has this revision. */
  isAt(id: EntryId, main: number, sub: number): boolean {
    return this.mod(id) === main && this.sub(id) === sub;
  }

  /** Earlier revisions, if any. */
  older(id: EntryId): OlderList | undefined {
    const handle = this.#words[id >>> chunkShift]![(id & rowMask) * rowWords + olderAt]!;
    return handle === 0 ? undefined : this.#older.get(handle);
  }

  /** Removes the first `count` numbers from the list of earlier revisions. */
  dropOlder(id: EntryId, count: number): void {
    const words = this.#words[id >>> chunkShift]!;
    const at = (id & rowMask) * rowWords + olderAt;
    if (count > 0) words[at] = this.#older.dropFirst(words[at]!, count);
  }
}
