import { elementBytes, pageHeaderBytes } from "./format.ts";
import { leafPagesMax, leafWasteShareMax } from "./limits.ts";

/**
 * Decides where leaves end: small records fill one page; larger ones fill as many pages as needed to waste little. Uses
 * only the sizes, so that planning, which knows nothing else, and writing arrive at the same pages.
 */
export class LeafFill {
  readonly #pageBytes: number;
  #records = 0;
  #bytes = pageHeaderBytes;
  /** The total size of the pages that the leaf occupies so far. A record that fits in them is always added. */
  #roomBytes: number;

  constructor(pageBytes: number) {
    this.#pageBytes = pageBytes;
    this.#roomBytes = pageBytes;
  }

  get records(): number {
    return this.#records;
  }

  get pages(): number {
    return this.#roomBytes / this.#pageBytes;
  }

  /** Whether the leaf must end before a record of this size, key and value together. */
  endsBefore(recordBytes: number): boolean {
    const bytes = this.#bytes + elementBytes + recordBytes;
    if (bytes <= this.#roomBytes || this.#records === 0) return false;
    const wasted = this.#roomBytes - this.#bytes;
    return wasted <= this.#roomBytes * leafWasteShareMax || bytes > leafPagesMax * this.#pageBytes;
  }

  add(recordBytes: number): void {
    this.#records++;
    this.#bytes += elementBytes + recordBytes;
    if (this.#bytes > this.#roomBytes) {
      this.#roomBytes = Math.ceil(this.#bytes / this.#pageBytes) * this.#pageBytes;
    }
  }

  clear(): void {
    this.#records = 0;
    this.#bytes = pageHeaderBytes;
    this.#roomBytes = this.#pageBytes;
  }
}
