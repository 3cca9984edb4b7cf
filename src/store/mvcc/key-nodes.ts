import { IdTable } from "./id-table.ts";
import { type NodeId, NodeMemory } from "./node-memory.ts";
import type { Key } from "./store-contract.ts";

// Sorted keys, each with a number, in nodes of fixed size. The prefix that all keys of a node share is stored once, and
// the four bytes after it as a number: most comparisons need nothing else. A node:
//
//   0        used by the tree, see `KeyTree`
//   32  i32  count       number of entries
//   36  i32  text start  the suffix texts lie between here and the prefix, in any order
//   40  i32  wasted      bytes of texts of removed entries
//   44  i32  prefix      its length; it is at the end of the node, from a word boundary on
//   48       entries, in the order of their keys
//
// An entry, for the key's bytes after the prefix:
//
//   0   i32  head        the first four, encoded by `SearchKey.head`, padded with zeros
//   4   u16  length      the number of these bytes; 0xffff for a long key
//   6   u16  text        offset in the node of the bytes after the head
//   8   i32  payload
//
// A key longer than an eighth of a node is a long key. Its text is its number in `#long`: so a node always has room for
// three keys.

const treeWords = 8;
const countAt = treeWords;
const textStartAt = countAt + 1;
const wastedAt = countAt + 2;
const prefixAt = countAt + 3;
const headerWords = countAt + 4;

const entryWords = 3;
const entryBytes = entryWords * 4;
const headBytes = 4;
const longMark = 0xffff;
const longTextBytes = 4;

/** Bytes that an entry uses in the node's text area. */
function textBytes(length: number): number {
  if (length === longMark) return longTextBytes;
  return length > headBytes ? length - headBytes : 0;
}

/** Number of words that a prefix takes. */
function prefixWords(length: number): number {
  return (length + 3) >>> 2;
}

export class KeyNodes {
  readonly memory: NodeMemory;
  readonly #nodeWords: number;
  readonly #nodeBytes: number;
  /** A key that exceeds this length is stored in `#long` instead of in the node. */
  readonly #shortBytesMax: number;
  readonly #long = new IdTable<Buffer>();
  /** Holds a copy of a node while it is rewritten. */
  readonly #scratch: NodeId;
  /** The key of an entry that is moved to another node. */
  readonly #moved = new SearchKey();
  readonly #first = new SearchKey();
  readonly #last = new SearchKey();

  constructor(nodeBytes: number) {
    this.memory = new NodeMemory(nodeBytes);
    this.#nodeBytes = nodeBytes;
    this.#nodeWords = nodeBytes / 4;
    this.#shortBytesMax = nodeBytes / 8;
    this.#scratch = this.memory.allocate();
  }

  count(id: NodeId): number {
    return this.memory.word(id, countAt);
  }

  payload(id: NodeId, slot: number): number {
    return this.memory.word(id, headerWords + slot * entryWords + 2);
  }

  setPayload(id: NodeId, slot: number, payload: number): void {
    this.memory.setWord(id, headerWords + slot * entryWords + 2, payload);
  }

  /** Bytes in use, without the header. */
  usedBytes(id: NodeId): number {
    const free = this.#room(id) + this.memory.word(id, wastedAt);
    return this.#nodeBytes - headerWords * 4 - free;
  }

  /** Free bytes between entries and texts. */
  #room(id: NodeId): number {
    const entriesEnd = headerWords * 4 + this.count(id) * entryBytes;
    return this.memory.word(id, textStartAt) - entriesEnd;
  }

  /** Removes all entries. Those added later must share the first `prefix` bytes of `key`. */
  clear(id: NodeId, key: SearchKey, prefix: number): void {
    const { memory } = this;
    const shared = Math.min(prefix, this.#shortBytesMax);
    const start = this.#nodeBytes - prefixWords(shared) * 4;
    memory.setWord(id, countAt, 0);
    memory.setWord(id, textStartAt, start);
    memory.setWord(id, wastedAt, 0);
    memory.setWord(id, prefixAt, shared);
    const bytes = memory.bytes[id >>> memory.chunkShift]!;
    const base = memory.start(id) * 4 + start;
    for (let at = 0; at < shared; at++) bytes[base + at] = key.bytes[at]!;
  }

  /**
   * Slot of the key, or the bitwise complement (~) of the slot of the first greater key.
   * @param from the key is in no slot before this one
   */
  search(id: NodeId, key: SearchKey, from = 0): number {
    const { memory } = this;
    const words = memory.words[id >>> memory.chunkShift]!;
    const base = memory.start(id);
    const count = words[base + countAt]!;
    const prefix = words[base + prefixAt]!;
    if (prefix > 0) {
      const shared = this.#sharedWithPrefix(id, key);
      if (shared < prefix) return this.#isBelowPrefix(id, key, shared) ? ~from : ~count;
    }
    const head = key.head(prefix);
    const entries = base + headerWords;
    let low = from;
    let high = count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const entry = entries + middle * entryWords;
      const other = words[entry]!;
      if (other < head) low = middle + 1;
      else if (other > head) high = middle;
      else {
        const order = this.#compareText(id, entry, key);
        if (order === 0) return middle;
        if (order > 0) low = middle + 1;
        else high = middle;
      }
    }
    return ~low;
  }

  #sharedWithPrefix(id: NodeId, key: SearchKey): number {
    const { memory } = this;
    const chunk = id >>> memory.chunkShift;
    const words = memory.words[chunk]!;
    const base = memory.start(id);
    const prefix = words[base + prefixAt]!;
    const start = base + this.#nodeWords - prefixWords(prefix);
    const whole = prefix >>> 2;
    const wanted = key.words;
    let word = 0;
    // This may compare leftover bytes beyond the end of the key, so the result is capped at the key's length below.
    while (word < whole && words[start + word] === wanted[word]) word++;
    const bytes = memory.bytes[chunk]!;
    let at = word * 4;
    while (at < prefix && bytes[start * 4 + at] === key.bytes[at]) at++;
    return Math.min(at, key.length);
  }

  #isBelowPrefix(id: NodeId, key: SearchKey, shared: number): boolean {
    if (shared === key.length) return true;
    const { memory } = this;
    const bytes = memory.bytes[id >>> memory.chunkShift]!;
    const prefix = memory.word(id, prefixAt);
    const start = (memory.start(id) + this.#nodeWords - prefixWords(prefix)) * 4;
    return key.bytes[shared]! < bytes[start + shared]!;
  }

  /**
   * Compares the key with an entry that has the same prefix and head. The result is positive if the key is greater.
   * @param entry the index of the entry's first word in the chunk
   */
  #compareText(id: NodeId, entry: number, key: SearchKey): number {
    const { memory } = this;
    const chunk = id >>> memory.chunkShift;
    const place = memory.words[chunk]![entry + 1]!;
    const base = memory.start(id);
    const from = memory.words[chunk]![base + prefixAt]! + headBytes;
    let text = memory.bytes[chunk]!;
    let textAt = base * 4 + (place >>> 16);
    let length = from - headBytes + (place & 0xffff);
    if ((place & 0xffff) === longMark) {
      text = this.#long.get(text.readInt32LE(textAt));
      textAt = from;
      length = text.length;
    }
    const common = Math.min(length, key.length);
    const { bytes } = key;
    for (let at = from; at < common; at++, textAt++) {
      const difference = bytes[at]! - text[textAt]!;
      if (difference !== 0) return difference;
    }
    return key.length - length;
  }

  /**
   * Inserts an entry, or returns false if the node has no room for it.
   * @param slot where `search` places the key
   */
  insert(id: NodeId, slot: number, { key, payload }: NewEntry): boolean {
    const { memory } = this;
    const before = memory.word(id, prefixAt);
    const prefix = before === 0 ? 0 : this.#sharedWithPrefix(id, key);
    const isLong = key.length > this.#shortBytesMax;
    const needed = entryBytes + textBytes(isLong ? longMark : key.length - prefix);
    if (prefix < before || this.#room(id) < needed) {
      const longer = (before - prefix) * this.count(id);
      const gained = (prefixWords(before) - prefixWords(prefix)) * 4;
      if (this.#room(id) + memory.word(id, wastedAt) + gained < needed + longer) return false;
      this.rewrite(id, key, prefix);
    }
    const words = memory.words[id >>> memory.chunkShift]!;
    const base = memory.start(id);
    const entry = base + headerWords + slot * entryWords;
    const end = base + headerWords + words[base + countAt]! * entryWords;
    if (entry < end) words.copyWithin(entry + entryWords, entry, end);
    words[base + countAt]!++;
    this.#write(id, slot, {
      key,
      payload,
      long: isLong ? this.#long.add(Buffer.from(key.bytes.subarray(0, key.length))) : undefined,
    });
    return true;
  }

  /** @param long the key's number, if it is a long key */
  #write(id: NodeId, slot: number, { key, payload, long }: NewEntry & { readonly long: number | undefined }): void {
    const { memory } = this;
    const words = memory.words[id >>> memory.chunkShift]!;
    const bytes = memory.bytes[id >>> memory.chunkShift]!;
    const base = memory.start(id);
    const prefix = words[base + prefixAt]!;
    const length = long === undefined ? key.length - prefix : longMark;
    const textAt = words[base + textStartAt]! - textBytes(length);
    words[base + textStartAt] = textAt;
    if (long === undefined) {
      const shift = base * 4 + textAt - prefix - headBytes;
      for (let at = prefix + headBytes; at < key.length; at++) bytes[shift + at] = key.bytes[at]!;
    } else {
      bytes.writeInt32LE(long, base * 4 + textAt);
    }
    const entry = base + headerWords + slot * entryWords;
    words[entry] = key.head(prefix);
    words[entry + 1] = length | (textAt << 16);
    words[entry + 2] = payload;
  }

  /** Rewrites the node without wasted bytes. @param prefix how many bytes of `key` all entries share */
  rewrite(id: NodeId, key: SearchKey, prefix: number): void {
    const { memory } = this;
    const scratch = this.#scratch;
    const base = memory.start(id);
    const words = memory.words[id >>> memory.chunkShift]!;
    const copy = memory.words[scratch >>> memory.chunkShift]!;
    copy.set(words.subarray(base, base + this.#nodeWords), memory.start(scratch));
    this.clear(id, key, prefix);
    this.append(id, scratch, { first: 0, end: this.count(scratch) });
  }

  /** Makes the prefix as long as possible. @param id must have entries */
  tighten(id: NodeId): void {
    this.read(id, 0, this.#first);
    this.read(id, this.count(id) - 1, this.#last);
    this.rewrite(id, this.#first, sharedBytes(this.#first, this.#last));
  }

  /** Upper bound on the bytes in use if the prefix were this short. */
  bytesWith(id: NodeId, prefix: number): number {
    const longer = Math.max(0, this.memory.word(id, prefixAt) - prefix);
    return this.usedBytes(id) + longer * this.count(id);
  }

  /**
   * Appends entries of another node, which must share this node's prefix. There must be room, and the other node must
   * drop them: a long key belongs to one node.
   */
  append(id: NodeId, from: NodeId, slots: { readonly first: number; readonly end: number }): void {
    const key = this.#moved;
    this.#readPrefix(from, key);
    const prefix = key.length;
    for (let slot = slots.first; slot < slots.end; slot++) {
      const long = this.#readSuffix(from, slot, { key, prefix });
      const at = this.count(id);
      this.memory.setWord(id, countAt, at + 1);
      this.#write(id, at, { key, payload: this.payload(from, slot), long });
    }
  }

  /** Drops the entries from a slot on, which have been moved to another node. */
  cut(id: NodeId, slot: number): void {
    let wasted = this.memory.word(id, wastedAt);
    for (let at = slot; at < this.count(id); at++) {
      wasted += textBytes(this.memory.word(id, headerWords + at * entryWords + 1) & 0xffff);
    }
    this.memory.setWord(id, wastedAt, wasted);
    this.memory.setWord(id, countAt, slot);
  }

  remove(id: NodeId, slot: number): void {
    const { memory } = this;
    const words = memory.words[id >>> memory.chunkShift]!;
    const base = memory.start(id);
    const entry = base + headerWords + slot * entryWords;
    const length = words[entry + 1]! & 0xffff;
    if (length === longMark) this.#long.remove(this.#longNumber(id, slot));
    words[base + wastedAt]! += textBytes(length);
    const end = base + headerWords + words[base + countAt]! * entryWords;
    words.copyWithin(entry, entry + entryWords, end);
    words[base + countAt]!--;
  }

  #longNumber(id: NodeId, slot: number): number {
    const { memory } = this;
    const place = memory.word(id, headerWords + slot * entryWords + 1);
    const bytes = memory.bytes[id >>> memory.chunkShift]!;
    return bytes.readInt32LE(memory.start(id) * 4 + (place >>> 16));
  }

  /** Copies the full key of an entry to `into`. */
  read(id: NodeId, slot: number, into: SearchKey): void {
    this.#readPrefix(id, into);
    this.#readSuffix(id, slot, { key: into, prefix: into.length });
  }

  #readPrefix(id: NodeId, into: SearchKey): void {
    const { memory } = this;
    const prefix = memory.word(id, prefixAt);
    const start = (memory.start(id) + this.#nodeWords - prefixWords(prefix)) * 4;
    into.setBytes(memory.bytes[id >>> memory.chunkShift]!, start, start + prefix);
  }

  /** Appends the entry's suffix to `key`, which already holds the prefix. For a long key, returns its ID in `#long`. */
  #readSuffix(
    id: NodeId,
    slot: number,
    { key, prefix }: { readonly key: SearchKey; readonly prefix: number },
  ): number | undefined {
    const { memory } = this;
    const words = memory.words[id >>> memory.chunkShift]!;
    const base = memory.start(id);
    const entry = base + headerWords + slot * entryWords;
    const length = words[entry + 1]! & 0xffff;
    if (length === longMark) {
      const number = this.#longNumber(id, slot);
      const text = this.#long.get(number);
      key.setBytes(text, 0, text.length);
      return number;
    }
    key.resize(prefix + Math.max(length, headBytes));
    key.writeHead(prefix, words[entry]!);
    const bytes = memory.bytes[id >>> memory.chunkShift]!;
    const shift = base * 4 + (words[entry + 1]! >>> 16) - headBytes - prefix;
    const end = prefix + length;
    for (let at = prefix + headBytes; at < end; at++) key.bytes[at] = bytes[shift + at]!;
    key.resize(end);
    return undefined;
  }
}

interface NewEntry {
  readonly key: SearchKey;
  readonly payload: number;
}

/** Up to this length a loop over the chars is faster than the call into `Buffer.write`. */
const shortKeyBytes = 48;
/** Zero bytes after the key, so that a head can be read without checking where the key ends. */
const padding = 4;

/** A key as bytes, so that comparisons do not depend on how V8 stores the string. */
export class SearchKey {
  bytes: Buffer = Buffer.alloc(256);
  /** A view of `bytes` that lets comparisons test four bytes at a time. */
  words = new Int32Array(this.bytes.buffer);
  length = 0;

  set(key: Key): void {
    this.resize(key.length);
    const { bytes } = this;
    if (key.length > shortKeyBytes) bytes.write(key, "latin1");
    else for (let at = 0; at < key.length; at++) bytes[at] = key.charCodeAt(at);
  }

  setBytes(from: Uint8Array, start: number, end: number): void {
    const length = end - start;
    this.resize(length);
    const { bytes } = this;
    if (length > shortKeyBytes) bytes.set(from.subarray(start, end));
    else for (let at = 0; at < length; at++) bytes[at] = from[start + at]!;
  }

  /** Sets the key's length, preserving its existing bytes up to that length. */
  resize(length: number): void {
    if (length + padding > this.bytes.length) {
      const grown = Buffer.alloc((2 * length + padding + 7) & ~7);
      this.bytes.copy(grown, 0, 0, this.length);
      this.bytes = grown;
      this.words = new Int32Array(grown.buffer);
    }
    this.length = length;
    for (let at = length; at < length + padding; at++) this.bytes[at] = 0;
  }

  /** Four bytes from `at` on as a number that compares like the bytes. @param at <= length */
  head(at: number): number {
    const { bytes } = this;
    const head = (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
    // The result is a signed integer, because V8 boxes many of the larger unsigned ones.
    return head ^ 0x8000_0000;
  }

  /** The inverse of `head`. */
  writeHead(at: number, head: number): void {
    const { bytes } = this;
    const number = head ^ 0x8000_0000;
    bytes[at] = number >>> 24;
    bytes[at + 1] = number >>> 16;
    bytes[at + 2] = number >>> 8;
    bytes[at + 3] = number;
  }

  toString(): Key {
    return this.bytes.toString("latin1", 0, this.length);
  }
}

/** Length of the common prefix. */
export function sharedBytes(a: SearchKey, b: SearchKey): number {
  const most = Math.min(a.length, b.length);
  let at = 0;
  while (at < most && a.bytes[at] === b.bytes[at]) at++;
  return at;
}

export function isBelow(a: SearchKey, b: SearchKey): boolean {
  const most = Math.min(a.length, b.length);
  const whole = most >>> 2;
  let word = 0;
  while (word < whole && a.words[word] === b.words[word]) word++;
  let at = word * 4;
  while (at < most && a.bytes[at] === b.bytes[at]) at++;
  return at === most ? a.length < b.length : a.bytes[at]! < b.bytes[at]!;
}
