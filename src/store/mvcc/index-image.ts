// The serialized key index, for a member that receives the pages of the store and should not have to read all of them:
//
//   boundary main, sub              revision of the first record not included: start of a page, or after all pages
//   compact revision + 1            0: never compacted
//   number of pages                 those before the boundary; for each
//     main of its first record      as difference to the page before
//     sub of its first record
//     bytes
//   the keys, in order; for each
//     chars shared with the key before, + 1
//     the remaining chars           length-prefixed
//     number of records before the boundary, without the newest, * 4 + state of the newest one (see `states`)
//     main, sub of the newest
//     its offset in its page        this and the next two are missing if the state is `superseded...`
//     main - create revision        only for a put
//     version                       only for a put
//     the earlier records, oldest first: main as difference to the one before, 2 * sub + (1 for a tombstone)
//   0                               the end of the keys
//   the revision of the store that the image belongs to
//
// All are varints. The few pages after the boundary are read as usual. So the index may be walked while it grows: for
// every key it still has all records before the boundary, unless something is compacted.

import type { Slicer } from "../../platform/base/index.ts";
import type { EntryId } from "./entry-table.ts";
import { IndexImageError } from "./errors.ts";
import type { History } from "./history.ts";
import type { KeyIndex } from "./key-index.ts";
import { olderIsTombstone, olderRevision } from "./older-revision-lists.ts";
import { Page } from "./page.ts";
import { compareRevisions, neverCompacted, type Revision } from "./revision.ts";
import type { Key } from "./store-contract.ts";

/** State of a key's newest record before the boundary. */
const states = {
  tombstone: 0,
  put: 1,
  /** The key has further records after the boundary. */
  supersededTombstone: 2,
  supersededPut: 3,
} as const;

interface ImageSource {
  readonly index: KeyIndex;
  readonly history: History;
  readonly slicer: Slicer;
  /** The store's revision now. */
  readonly currentRevision: number;
  readonly compactRevision: number;
  /** False if a compaction has started since. */
  readonly isValid: () => boolean;
}

/**
 * undefined: larger than `bytesMax`, or something was compacted meanwhile. No compaction may be pending at the call.
 */
export async function writeIndexImage(source: ImageSource, bytesMax: number): Promise<ImageWriter | undefined> {
  const { index, history, slicer } = source;
  const writer = new ImageWriter();
  const boundary = history.tailFirst ?? { main: source.currentRevision + 1, sub: 0 };
  const pages = history.pages.length - (history.tailFirst === undefined ? 0 : 1);
  writer.number(boundary.main);
  writer.number(boundary.sub);
  writer.number(source.compactRevision + 1);
  writer.number(pages);
  for (let place = 0, main = 0; place < pages; place++) {
    const { firstMain, firstSub, byteLength } = history.pages[place]!;
    writer.number(firstMain - main);
    writer.number(firstSub);
    writer.number(byteLength);
    main = firstMain;
    if (slicer.isDue) await slicer.pause();
    if (!source.isValid()) return undefined;
  }
  const keys = new KeyWriter(writer, index, boundary);
  for (let run = index.runFrom(""); run.keys.length > 0; ) {
    for (const [at, id] of run.ids.entries()) keys.add(run.keys[at]!, id);
    const last = run.keys.at(-1);
    if (slicer.isDue) await slicer.pause();
    if (!source.isValid() || writer.byteLength > bytesMax) return undefined;
    run = index.runFrom(`${last}\0`);
  }
  writer.number(0);
  return writer;
}

class KeyWriter {
  readonly #writer: ImageWriter;
  readonly #index: KeyIndex;
  readonly #boundary: Revision;
  #previous: Key = "";

  constructor(writer: ImageWriter, index: KeyIndex, boundary: Revision) {
    this.#writer = writer;
    this.#index = index;
    this.#boundary = boundary;
  }

  add(key: Key, id: EntryId): void {
    const { table } = this.#index;
    const newest = { main: table.mod(id), sub: table.sub(id) };
    const older = table.older(id) ?? [];
    if (compareRevisions(newest, this.#boundary) >= 0) {
      this.#addSuperseded(key, older);
      return;
    }
    const writer = this.#writer;
    const isPut = table.version(id) > 0;
    this.#begin(key, older.length / 2, isPut ? states.put : states.tombstone);
    writer.number(newest.main);
    writer.number(newest.sub);
    writer.number(table.offset(id));
    if (isPut) {
      writer.number(newest.main - table.created(id));
      writer.number(table.version(id));
    }
    this.#addOlder(older, older.length);
  }

  /**
   * Adds a key written after the boundary. The offsets of its records before it are unknown; the newest is superseded.
   */
  #addSuperseded(key: Key, older: readonly number[]): void {
    let end = older.length;
    while (end > 0 && compareRevisions(olderRevision(older, end - 2), this.#boundary) >= 0) end -= 2;
    if (end === 0) return;
    const newest = end - 2;
    const isTombstone = olderIsTombstone(older, newest);
    this.#begin(key, newest / 2, isTombstone ? states.supersededTombstone : states.supersededPut);
    const { main, sub } = olderRevision(older, newest);
    this.#writer.number(main);
    this.#writer.number(sub);
    this.#addOlder(older, newest);
  }

  #begin(key: Key, olderCount: number, state: number): void {
    const shared = sharedChars(this.#previous, key);
    this.#previous = key;
    this.#writer.number(shared + 1);
    this.#writer.text(key, shared);
    this.#writer.number(olderCount * 4 + state);
  }

  #addOlder(older: readonly number[], end: number): void {
    for (let place = 0, main = 0; place < end; place += 2) {
      this.#writer.number(older[place]! - main);
      this.#writer.number(older[place + 1]!);
      main = older[place]!;
    }
  }
}

function sharedChars(a: Key, b: Key): number {
  const most = Math.min(a.length, b.length);
  let at = 0;
  while (at < most && a.charCodeAt(at) === b.charCodeAt(at)) at++;
  return at;
}

const statesCount = 4;

interface ImageTarget {
  /** Both must be empty. */
  readonly index: KeyIndex;
  readonly history: History;
  readonly slicer: Slicer;
}

/** The content of an image besides index and pages. */
export interface ImageRead {
  /** Revision of the first record that is still to be added. */
  readonly boundary: Revision;
  readonly compactRevision: number;
  /** The store's revision after that. */
  readonly currentRevision: number;
  /** Entries that have a newer record after the boundary. */
  readonly passed: readonly EntryId[];
}

/**
 * Fills index and history from an image, see `writeIndexImage`.
 * @throws {IndexImageError} both may then be partly filled
 */
export async function readIndexImage(image: Buffer, target: ImageTarget): Promise<ImageRead> {
  const reader = new ImageReader(image);
  const boundary = { main: reader.number(), sub: reader.number() };
  const compactRevision = reader.number() - 1;
  await readPages(reader, target, boundary);
  const keys = new KeyReader(reader, target, boundary);
  while (keys.readOne()) if (target.slicer.isDue) await target.slicer.pause();
  const currentRevision = reader.number();
  if (!reader.isAtEnd) throw new IndexImageError("it has trailing data");
  return {
    boundary,
    compactRevision: compactRevision < 0 ? neverCompacted : compactRevision,
    currentRevision,
    passed: keys.passed,
  };
}

async function readPages(reader: ImageReader, { history, slicer }: ImageTarget, boundary: Revision): Promise<void> {
  let previous: Revision = { main: 0, sub: 0 };
  for (let left = reader.number(); left > 0; left--) {
    const first = { main: previous.main + reader.number(), sub: reader.number() };
    const byteLength = reader.number();
    const isInOrder = compareRevisions(first, previous) > 0 && compareRevisions(first, boundary) < 0;
    if (!isInOrder || byteLength === 0) throw new IndexImageError("its pages are out of order");
    history.adoptUnread(new Page(first, undefined, { byteLength, isStored: true }));
    previous = first;
    if (slicer.isDue) await slicer.pause();
  }
}

class KeyReader {
  readonly #reader: ImageReader;
  readonly #index: KeyIndex;
  readonly #history: History;
  readonly #boundary: Revision;
  /** The key read last. */
  #key = Buffer.alloc(256);
  #keyBytes: number | undefined;
  readonly passed: EntryId[] = [];

  constructor(reader: ImageReader, { index, history }: ImageTarget, boundary: Revision) {
    this.#reader = reader;
    this.#index = index;
    this.#history = history;
    this.#boundary = boundary;
  }

  /** False after the last key. */
  readOne(): boolean {
    const reader = this.#reader;
    const sharedMore = reader.number();
    if (sharedMore === 0) return false;
    this.#readKey(sharedMore - 1, reader.bytes());
    const counted = reader.number();
    const state = counted % statesCount;
    const main = reader.number();
    const sub = reader.number();
    const isPassed = state === states.supersededPut || state === states.supersededTombstone;
    const isPut = state === states.put || state === states.supersededPut;
    const page = this.#pageOf({ main, sub });
    const offset = isPassed ? 0 : reader.number();
    if (offset >= page.byteLength) throw new IndexImageError("a record is outside of its page");
    // Create revision and version of a superseded record do not matter: its successor after the boundary replaces them.
    const created = state === states.put ? main - reader.number() : 0;
    const version = state === states.put ? reader.number() : isPut ? 1 : 0;
    if (created < 0 || isPut !== version > 0) throw new IndexImageError("a key has no version");
    const older = this.#readOlder((counted - state) / statesCount, { main, sub });
    const key = this.#key.toString("latin1", 0, this.#keyBytes);
    const written = { page, offset, main, sub };
    const id = this.#index.append(key, written, { created, version, older });
    if (isPassed) this.passed.push(id);
    return true;
  }

  #readKey(shared: number, rest: Buffer): void {
    const key = this.#key;
    const before = this.#keyBytes;
    // A key must sort after the previous one: the first differing byte decides. Only the first key may be empty: see
    // `isBlank`.
    const isAbove =
      before === undefined
        ? shared === 0
        : rest.length > 0 && (shared === before || (shared < before && rest[0]! > key[shared]!));
    if (!isAbove) throw new IndexImageError("its keys are out of order");
    this.#keyBytes = shared + rest.length;
    if (this.#keyBytes > key.length) {
      this.#key = Buffer.alloc(2 * this.#keyBytes);
      key.copy(this.#key, 0, 0, shared);
    }
    rest.copy(this.#key, shared);
  }

  #pageOf(revision: Revision): Page {
    const { pages } = this.#history;
    const page = pages[this.#history.placeOf(revision.main, revision.sub)];
    const isInPages =
      page !== undefined &&
      compareRevisions(revision, { main: page.firstMain, sub: page.firstSub }) >= 0 &&
      compareRevisions(revision, this.#boundary) < 0;
    if (!isInPages) throw new IndexImageError("a record is outside all pages");
    return page;
  }

  #readOlder(count: number, newest: Revision): number[] | undefined {
    if (count === 0) return undefined;
    const older: number[] = [];
    let previous: Revision = { main: 0, sub: -1 };
    for (let left = count; left > 0; left--) {
      const main = previous.main + this.#reader.number();
      const packed = this.#reader.number();
      const revision = { main, sub: Math.floor(packed / 2) };
      if (compareRevisions(revision, previous) <= 0) {
        throw new IndexImageError("a key's records are out of order");
      }
      older.push(main, packed);
      previous = revision;
    }
    if (compareRevisions(previous, newest) >= 0) {
      throw new IndexImageError("a key's records are out of order");
    }
    return older;
  }
}

// Numbers as varints (seven bits per byte, lowest first; the eighth bit says that another byte follows), and
// length-prefixed bytes.

const chunkBytes = 256 << 10;
/** Maximum length of the varint of a number below 2^53. */
const varintBytesMax = 8;

/** Collects bytes in chunks, so that growing copies nothing. */
class ImageWriter {
  readonly #full: Buffer[] = [];
  #chunk = Buffer.allocUnsafeSlow(chunkBytes);
  #at = 0;
  #fullBytes = 0;

  get byteLength(): number {
    return this.#fullBytes + this.#at;
  }

  /** @param value a safe integer >= 0 */
  number(value: number): void {
    this.#reserve(varintBytesMax);
    const chunk = this.#chunk;
    let at = this.#at;
    for (; value >= 0x8000_0000; value = Math.floor(value / 0x80)) {
      chunk[at++] = (value % 0x80) | 0x80;
    }
    for (; value >= 0x80; value >>>= 7) chunk[at++] = (value & 0x7f) | 0x80;
    chunk[at++] = value;
    this.#at = at;
  }

  /** Writes the chars of `text` from `start` on, one byte each. */
  text(text: string, start: number): void {
    const length = text.length - start;
    this.number(length);
    this.#reserve(length);
    for (let at = start; at < text.length; at++) this.#chunk[this.#at++] = text.charCodeAt(at);
  }

  /** Everything written, now owned by the caller. Nothing more may be written. */
  chunks(): readonly Buffer[] {
    return [...this.#full, this.#chunk.subarray(0, this.#at)];
  }

  #reserve(bytes: number): void {
    if (this.#chunk.length - this.#at >= bytes) return;
    this.#full.push(this.#chunk.subarray(0, this.#at));
    this.#fullBytes += this.#at;
    this.#chunk = Buffer.allocUnsafeSlow(Math.max(chunkBytes, bytes));
    this.#at = 0;
  }
}

class ImageReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  /** @throws {IndexImageError} if it is truncated or not a safe integer */
  number(): number {
    const bytes = this.#bytes;
    let value = 0;
    let unit = 1;
    for (let count = 0; count < varintBytesMax; count++) {
      const byte = bytes[this.#at];
      if (byte === undefined) throw new IndexImageError("it is truncated");
      this.#at++;
      value += (byte & 0x7f) * unit;
      if (byte < 0x80) {
        if (!Number.isSafeInteger(value)) break;
        return value;
      }
      unit *= 0x80;
    }
    throw new IndexImageError("a number is too large");
  }

  /** Returns a view. @throws {IndexImageError} if it is truncated */
  bytes(): Buffer {
    const length = this.number();
    if (length > this.#bytes.length - this.#at) throw new IndexImageError("it is truncated");
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }
}
