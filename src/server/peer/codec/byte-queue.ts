/** Initial buffer for a unit that spans chunks; doubled as its bytes arrive. */
const gatherFirstBytes = 4 * 1024;

/**
 * Splits a stream of chunks into units whose size the reader knows. Once `ready(n)` returns true, the unit is in
 * `bytes` at offset `at`. A unit within one chunk is not copied. A unit that spans chunks is collected in a buffer that
 * grows as data arrives, so a peer cannot cause a large allocation just by announcing a size.
 *
 * After `ready` has returned false, push another chunk and request the same size again.
 */
export class ByteQueue {
  /** The buffer that holds the ready unit. Callers may keep views of it. */
  bytes: Buffer = Buffer.alloc(0);
  /** Start of the unit. */
  at = 0;
  #chunk = this.bytes;
  #chunkAt = 0;
  #gathered: Buffer | undefined;
  #gatheredBytes = 0;

  /** Adds the next chunk. The previous chunk must be used up, which is the case once `ready` has returned false. */
  push(chunk: Buffer): void {
    this.#chunk = chunk;
    this.#chunkAt = 0;
  }

  /** True if `size` bytes are available, which then count as read. */
  ready(size: number): boolean {
    if (this.#gathered !== undefined) return this.#gather(size, this.#gathered);
    if (this.#chunk.length - this.#chunkAt >= size) {
      this.bytes = this.#chunk;
      this.at = this.#chunkAt;
      this.#chunkAt += size;
      return true;
    }
    if (this.#chunkAt === this.#chunk.length) return false;
    return this.#gather(size, Buffer.allocUnsafeSlow(Math.min(size, gatherFirstBytes)));
  }

  /** The rest of the chunk after the units read. */
  rest(): Buffer {
    return this.#chunk.subarray(this.#chunkAt);
  }

  /** Copies bytes of the chunk into the unit of `size` bytes. */
  #gather(size: number, gathered: Buffer): boolean {
    const took = Math.min(size - this.#gatheredBytes, this.#chunk.length - this.#chunkAt);
    const filled = this.#gatheredBytes + took;
    if (filled > gathered.length) {
      const larger = Buffer.allocUnsafeSlow(Math.min(size, Math.max(filled, 2 * gathered.length)));
      gathered.copy(larger, 0, 0, this.#gatheredBytes);
      gathered = larger;
    }
    this.#chunk.copy(gathered, this.#gatheredBytes, this.#chunkAt, this.#chunkAt + took);
    this.#chunkAt += took;
    if (filled < size) {
      this.#gathered = gathered;
      this.#gatheredBytes = filled;
      return false;
    }
    this.#gathered = undefined;
    this.#gatheredBytes = 0;
    this.bytes = gathered;
    this.at = 0;
    return true;
  }
}
