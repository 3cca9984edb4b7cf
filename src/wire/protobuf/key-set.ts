// Finds duplicates among many keys. V8 would intern each string looked up in a Set, which takes longer than all of
// this: a hash table with open addressing, in memory that all sets use one after the other.

/** Minimum number of slots per key; more slots make searches shorter. */
const slotsPerKey = 4;
const slotsMin = 512;
/** Average number of slots searched per key above which the keys were probably chosen to collide. */
const searchMax = 8;

/** Each slot contains the number of a key, from 1 on, or 0. */
let slots = new Int32Array(slotsMin);

/** Keys are ranges of `bytes`. Finish using one set before creating the next. */
export class KeySet {
  readonly keys: string[] = [];
  readonly #bytes: Buffer;
  readonly #hashes: number[] = [];
  #mask = slotsMin - 1;
  #searched = 0;
  #isOverrun = false;
  #hasDuplicates = false;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    slots.fill(0, 0, slotsMin);
  }

  get count(): number {
    return this.keys.length;
  }

  /** Occupied slots that were searched so far. */
  get probes(): number {
    return this.#searched;
  }

  get hasDuplicates(): boolean {
    if (this.#isOverrun) return new Set(this.keys).size < this.keys.length;
    return this.#hasDuplicates;
  }

  add(start: number, end: number): void {
    const key = this.#bytes.toString("latin1", start, end);
    const hash = hashOf(this.#bytes, start, end);
    this.keys.push(key);
    this.#hashes.push(hash);
    if (this.#isOverrun) return;
    if (this.keys.length * slotsPerKey > this.#mask + 1) this.#grow();
    else this.#place(this.keys.length);
  }

  #grow(): void {
    const length = (this.#mask + 1) * 2;
    if (slots.length < length) slots = new Int32Array(length);
    else slots.fill(0, 0, length);
    this.#mask = length - 1;
    for (let number = 1; number <= this.keys.length && !this.#isOverrun; number++) {
      this.#place(number);
    }
  }

  #place(number: number): void {
    const hash = this.#hashes[number - 1]!;
    let at = hash & this.#mask;
    for (; slots[at] !== 0; at = (at + 1) & this.#mask) {
      this.#searched++;
      this.#isOverrun ||= this.#searched > searchMax * this.keys.length + slotsMin;
      const other = slots[at]! - 1;
      if (this.#hashes[other] !== hash || this.keys[other] !== this.keys[number - 1]) continue;
      this.#hasDuplicates = true;
      return;
    }
    slots[at] = number;
  }
}

/** Hashes four bytes at a time, then the rest; mixes the high bits into the low ones, which choose the slot. */
function hashOf(bytes: Buffer, start: number, end: number): number {
  let hash = end - start;
  let at = start;
  for (; at + 4 <= end; at += 4) {
    const word = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
    hash = Math.imul(hash ^ word, 0x9e37_79b1);
    hash ^= hash >>> 15;
  }
  for (; at < end; at++) hash = Math.imul(hash ^ bytes[at]!, 0x0100_0193);
  return hash ^ (hash >>> 16);
}
