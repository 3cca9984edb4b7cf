import { chunkBytes } from "./limits.ts";

/** Collects pages into chunks. Reserved memory is not zeroed: the caller must write every byte. */
export class PageChunks {
  #chunk = Buffer.allocUnsafeSlow(chunkBytes);
  #usedBytes = 0;
  readonly #full: Buffer[] = [];

  /** Reserves contiguous memory, valid until the chunk is taken. */
  reserve(bytes: number): Buffer {
    if (bytes > this.#chunk.length - this.#usedBytes) this.#end(Math.max(chunkBytes, bytes));
    const start = this.#usedBytes;
    this.#usedBytes += bytes;
    return this.#chunk.subarray(start, this.#usedBytes);
  }

  /** The next full chunk. */
  takeFull(): Buffer | undefined {
    return this.#full.shift();
  }

  /** Takes the remaining chunks after the last page. */
  takeRest(): Buffer[] {
    this.#end(0);
    return this.#full.splice(0);
  }

  #end(nextBytes: number): void {
    if (this.#usedBytes > 0) this.#full.push(this.#chunk.subarray(0, this.#usedBytes));
    this.#chunk = Buffer.allocUnsafeSlow(nextBytes);
    this.#usedBytes = 0;
  }
}
