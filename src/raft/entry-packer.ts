import type { Entry } from "./types.ts";

const slabBytes = 64 * 1024;
/** At most this share of the memory that entries retain is unused. */
const unusedShare = 1 / 8;

/**
 * Copies the data of consecutive entries into shared slabs, so that the log retains about the bytes that it counts.
 * Data arrives as a view of a socket's chunk or of Node's buffer pool, and a view retains its whole buffer: without the
 * copy, a small write between large reads would hold 64 KiB for as long as it is in the log.
 */
export class EntryPacker {
  #slab: Buffer = Buffer.alloc(0);
  #usedBytes = 0;

  pack(entry: Entry): Entry {
    const { term, index, type, data } = entry;
    if (data.length >= (1 - unusedShare) * data.buffer.byteLength) return entry;
    const copy = this.#allocate(data.length);
    copy.set(data);
    return { term, index, type, data: copy };
  }

  #allocate(bytes: number): Buffer {
    if (bytes > unusedShare * slabBytes) return Buffer.allocUnsafeSlow(bytes);
    if (this.#usedBytes + bytes > this.#slab.length) {
      this.#slab = Buffer.allocUnsafeSlow(slabBytes);
      this.#usedBytes = 0;
    }
    this.#usedBytes += bytes;
    return this.#slab.subarray(this.#usedBytes - bytes, this.#usedBytes);
  }
}
