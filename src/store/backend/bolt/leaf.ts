import { crc32c } from "../../../platform/base/index.ts";
import type { BoltPair } from "./bucket.ts";
import { bucketElementFlag, elementBytes, pageHeaderBytes } from "./format.ts";
import { type BoltPage, outOfOrder, outside } from "./pages.ts";

/** An element of a leaf. Key and value are views of the page. */
export interface LeafElement extends BoltPair {
  /** The value is a bucket. */
  readonly isBucket: boolean;
}

/** A leaf whose elements lie within its page and are in key order. It creates no views until they are requested. */
export class Leaf {
  readonly count: number;
  /** The size of its page. */
  readonly sizeBytes: number;
  /** Whether any element is a bucket. */
  readonly hasBuckets: boolean;
  readonly #bytes: Buffer;

  /** @throws {BoltError} */
  constructor({ bytes, count, place }: BoltPage) {
    this.count = count;
    this.sizeBytes = bytes.length;
    this.#bytes = bytes;
    let hasBuckets = false;
    for (let n = 0; n < count; n++) {
      if (this.#valueEnd(n) > bytes.length) throw outside(place, n);
      if (n > 0 && !this.#isAbovePrevious(n)) throw outOfOrder(place, n);
      hasBuckets ||= this.#isBucket(n);
    }
    this.hasBuckets = hasBuckets;
  }

  element(n: number): LeafElement {
    const keyEnd = this.#keyEnd(n);
    const key = this.#bytes.subarray(this.#keyStart(n), keyEnd);
    return { key, value: this.#bytes.subarray(keyEnd, this.#valueEnd(n)), isBucket: this.#isBucket(n) };
  }

  elements(): LeafElement[] {
    return Array.from({ length: this.count }, (_, n) => this.element(n));
  }

  /** Compares an element's key with `key`, like `Buffer.compare`. */
  compareKey(n: number, key: Buffer): number {
    const start = this.#keyStart(n);
    const length = this.#keyEnd(n) - start;
    for (let at = 0; at < length && at < key.length; at++) {
      const difference = this.#bytes[start + at]! - key[at]!;
      if (difference !== 0) return difference;
    }
    return length - key.length;
  }

  /** Continues a CRC-32C over all keys and values. bbolt writes them without gaps, so that takes one call. */
  checksum(crc: number): number {
    let start = 0;
    let end = 0;
    for (let n = 0; n < this.count; n++) {
      const keyStart = this.#keyStart(n);
      if (keyStart !== end) {
        if (end > start) crc = crc32c(crc, this.#bytes, start, end);
        start = keyStart;
      }
      end = this.#valueEnd(n);
    }
    return crc32c(crc, this.#bytes, start, end);
  }

  #isAbovePrevious(n: number): boolean {
    const bytes = this.#bytes;
    const previousEnd = this.#keyEnd(n - 1);
    const end = this.#keyEnd(n);
    let previous = this.#keyStart(n - 1);
    let at = this.#keyStart(n);
    for (; previous < previousEnd && at < end; previous++, at++) {
      if (bytes[previous] !== bytes[at]) return bytes[at]! > bytes[previous]!;
    }
    return at < end;
  }

  #isBucket(n: number): boolean {
    return (this.#field(n, 0) & bucketElementFlag) !== 0;
  }

  #keyStart(n: number): number {
    return pageHeaderBytes + n * elementBytes + this.#field(n, 4);
  }

  #keyEnd(n: number): number {
    return this.#keyStart(n) + this.#field(n, 8);
  }

  #valueEnd(n: number): number {
    return this.#keyEnd(n) + this.#field(n, 12);
  }

  /** The page's count was checked, so the element is within it. */
  #field(n: number, offset: number): number {
    const bytes = this.#bytes;
    const at = pageHeaderBytes + n * elementBytes + offset;
    return (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0;
  }
}
