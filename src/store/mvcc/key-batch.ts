import type { Slicer } from "../../platform/base/index.ts";

// Keys are sorted by seven bytes at a time, packed into two words that compare like the bytes: padded with zeros after
// the key's end, and with the number of bytes in the lowest byte: 0 to 7, or 8 if more follow. Keys with equal words
// and no further bytes are equal. A radix sort orders the words from the lowest byte up; then each run of equal words
// is sorted by the bytes that follow. An item is the words and the key they belong to:
//
//   0   i32  high     four bytes, big-endian; the highest bit is inverted
//   4   i32  low      three bytes and the number of bytes; the highest bit is inverted
//   8   i32  place    index of the key in `#keys`

const keyWords = 4;
const itemWords = 3;
const headBytes = 7;
const moreMark = headBytes + 1;
/** Groups below this size use insertion sort. */
const insertionSortKeysMax = 40;
/** The number of keys processed between two checks of the clock. They take at most a millisecond. */
const keysPerClockCheck = 1 << 12;

/** A batch is large enough to be merged into the index cheaply, and small enough to be sorted in the CPU caches. */
const batchKeysMax = 1 << 17;
const batchBytesMax = 16 << 20;
const keysMin = 1 << 10;
const bytesMin = 1 << 15;

/** Up to this length a loop over the bytes is faster than `Buffer.copy`. */
const shortKeyBytes = 48;

export interface BatchedKey {
  readonly start: number;
  readonly end: number;
  readonly number: number;
  /** Main revision of the key's record. */
  readonly main: number;
}

interface Group {
  readonly first: number;
  readonly end: number;
  /** All keys of the group share a prefix of at least this many bytes. */
  readonly depth: number;
}

interface ByteOfItem {
  readonly word: number;
  readonly shift: number;
}

/** Collects keys, each with a number, to iterate over them in order. */
export class KeyBatch {
  /**
   * `#text` holds the concatenated keys. `#keys` has four words per key: its offset in `#text`, its number, and the low
   * and high halves of its revision. One more word holds the offset at which the last key ends.
   */
  #text: Buffer = Buffer.allocUnsafeSlow(bytesMin);
  #keys = new Uint32Array(keyWords * keysMin);
  #length = 0;
  /** `#items` has one sort item per key. Each radix sort pass writes to `#nextItems`, and then the two are swapped. */
  #items = new Int32Array(0);
  #nextItems = new Int32Array(0);
  /** Masks of the bits in which the low and the high words of a group differ. The sort skips the other bytes. */
  #differing: readonly [number, number] = [0, 0];
  readonly #counts = new Uint32Array(256);

  get isFull(): boolean {
    return this.#length >= batchKeysMax || this.#keys[keyWords * this.#length]! >= batchBytesMax;
  }

  /** Adds the key in `from`, between `start` and `end`. */
  add(from: Buffer, { start, end, number, main }: BatchedKey): void {
    const place = keyWords * this.#length;
    const at = this.#keys[place]!;
    const length = end - start;
    this.#reserve(place + keyWords + 1, at + length);
    const text = this.#text;
    if (length > shortKeyBytes) from.copy(text, at, start, end);
    else for (let byte = 0; byte < length; byte++) text[at + byte] = from[start + byte]!;
    this.#keys[place + 1] = number;
    this.#keys[place + 2] = main;
    this.#keys[place + 3] = main / 0x1_0000_0000;
    this.#keys[place + keyWords] = at + length;
    this.#length++;
  }

  #reserve(words: number, bytes: number): void {
    if (bytes > this.#text.length) {
      const grown = Buffer.allocUnsafeSlow(2 * bytes);
      this.#text.copy(grown);
      this.#text = grown;
    }
    if (words <= this.#keys.length) return;
    const grown = new Uint32Array(2 * words);
    grown.set(this.#keys);
    this.#keys = grown;
  }

  clear(): void {
    this.#length = 0;
  }

  /** Calls `take` for each key in order; equal keys in order of arrival. */
  async inOrder(take: (text: Buffer, key: BatchedKey) => void, slicer: Slicer): Promise<void> {
    await this.#sort(slicer);
    const keys = this.#keys;
    for (let at = 0; at < this.#length; at++) {
      const place = this.#items[at * itemWords + 2]!;
      take(this.#text, {
        start: keys[place]!,
        end: keys[place + keyWords]!,
        number: keys[place + 1]!,
        main: keys[place + 3]! * 0x1_0000_0000 + keys[place + 2]!,
      });
      if (at % keysPerClockCheck === 0 && slicer.isDue) await slicer.pause();
    }
  }

  async #sort(slicer: Slicer): Promise<void> {
    if (this.#items.length < this.#length * itemWords) {
      const room = Math.ceil(this.#keys.length / keyWords) * itemWords;
      [this.#items, this.#nextItems] = [new Int32Array(room), new Int32Array(room)];
    }
    for (let at = 0; at < this.#length; at++) this.#items[at * itemWords + 2] = keyWords * at;
    if (this.#length < 2) return;
    const groups: Group[] = [{ first: 0, end: this.#length, depth: 0 }];
    let visited = 0;
    for (let group = groups.pop(); group !== undefined; group = groups.pop()) {
      const { first, end } = group;
      let { depth } = group;
      let isSame = this.#readHeads(group);
      while (isSame && this.#hasMoreBytes(first)) {
        depth += headBytes;
        isSame = this.#readHeads({ first, end, depth });
        if (end - first > keysPerClockCheck && slicer.isDue) await slicer.pause();
      }
      if (!isSame) {
        if (end - first <= insertionSortKeysMax) this.#sortFew(group);
        else this.#sortMany(group);
        this.#addRuns(groups, { first, end, depth: depth + headBytes });
      }
      visited += end - first;
      if (visited < keysPerClockCheck) continue;
      visited = 0;
      if (slicer.isDue) await slicer.pause();
    }
  }

  /** Fills in the words for the keys' bytes from `depth` on. True if all are equal. */
  #readHeads({ first, end, depth }: Group): boolean {
    const text = this.#text;
    const keys = this.#keys;
    const items = this.#items;
    let differingHigh = 0;
    let differingLow = 0;
    for (let item = first * itemWords; item < end * itemWords; item += itemWords) {
      const place = items[item + 2]!;
      const from = keys[place]! + depth;
      const left = keys[place + keyWords]! - from;
      let high = 0;
      let low = left > headBytes ? moreMark : left;
      if (left >= headBytes) {
        high = (text[from]! << 24) | (text[from + 1]! << 16) | (text[from + 2]! << 8);
        high |= text[from + 3]!;
        low |= (text[from + 4]! << 24) | (text[from + 5]! << 16) | (text[from + 6]! << 8);
      } else {
        for (let byte = 0; byte < Math.min(left, 4); byte++) {
          high |= text[from + byte]! << (24 - 8 * byte);
        }
        for (let byte = 4; byte < left; byte++) low |= text[from + byte]! << (56 - 8 * byte);
      }
      // Inverting the top bit preserves the byte order in signed integers, which V8 does not need to box.
      items[item] = high ^ 0x8000_0000;
      items[item + 1] = low ^ 0x8000_0000;
      differingHigh |= items[item]! ^ items[first * itemWords]!;
      differingLow |= items[item + 1]! ^ items[first * itemWords + 1]!;
    }
    this.#differing = [differingLow, differingHigh];
    return differingHigh === 0 && differingLow === 0;
  }

  /** Whether the key has more bytes than its words hold. */
  #hasMoreBytes(at: number): boolean {
    return (this.#items[at * itemWords + 1]! & 0xff) === moreMark;
  }

  #sortFew({ first, end }: Group): void {
    const items = this.#items;
    const start = first * itemWords;
    for (let next = start + itemWords; next < end * itemWords; next += itemWords) {
      const high = items[next]!;
      const low = items[next + 1]!;
      const place = items[next + 2]!;
      let item = next;
      for (; item > start; item -= itemWords) {
        const before = items[item - itemWords]!;
        if (before < high || (before === high && items[item - itemWords + 1]! <= low)) break;
        items[item] = before;
        items[item + 1] = items[item - itemWords + 1]!;
        items[item + 2] = items[item - itemWords + 2]!;
      }
      items[item] = high;
      items[item + 1] = low;
      items[item + 2] = place;
    }
  }

  #sortMany({ first, end }: Group): void {
    const sorted = this.#items;
    for (const [at, word] of [1, 0].entries()) {
      const differing = this.#differing[at]!;
      for (let shift = 0; shift < 32; shift += 8) {
        if (((differing >>> shift) & 0xff) === 0) continue;
        this.#sortByByte({ first, end }, { word, shift });
        [this.#items, this.#nextItems] = [this.#nextItems, this.#items];
      }
    }
    if (sorted === this.#items) return;
    sorted.set(this.#items.subarray(first * itemWords, end * itemWords), first * itemWords);
    [this.#items, this.#nextItems] = [this.#nextItems, this.#items];
  }

  #sortByByte({ first, end }: Omit<Group, "depth">, { word, shift }: ByteOfItem): void {
    const items = this.#items;
    const sorted = this.#nextItems;
    const counts = this.#counts.fill(0);
    const sign = shift === 24 ? 0x80 : 0;
    const last = end * itemWords;
    for (let item = first * itemWords; item < last; item += itemWords) {
      counts[((items[item + word]! >>> shift) & 0xff) ^ sign]!++;
    }
    for (let byte = 0, to = first * itemWords; byte < 256; byte++) {
      const count = counts[byte]!;
      counts[byte] = to;
      to += count * itemWords;
    }
    for (let item = first * itemWords; item < last; item += itemWords) {
      const byte = ((items[item + word]! >>> shift) & 0xff) ^ sign;
      const to = counts[byte]!;
      counts[byte] = to + itemWords;
      sorted[to] = items[item]!;
      sorted[to + 1] = items[item + 1]!;
      sorted[to + 2] = items[item + 2]!;
    }
  }

  /** Adds the runs of a sorted group that need further sorting: keys with the same words and more bytes. */
  #addRuns(groups: Group[], { first, end, depth }: Group): void {
    const items = this.#items;
    let run = first;
    for (let at = first + 1; at <= end; at++) {
      const [item, start] = [at * itemWords, run * itemWords];
      const isSame = items[item] === items[start] && items[item + 1] === items[start + 1];
      if (at < end && isSame) continue;
      if (at - run > 1 && this.#hasMoreBytes(run)) groups.push({ first: run, end: at, depth });
      run = at;
    }
  }
}
