/** Size of a chunk: adding a key moves at most this many others. */
const chunkKeysMax = 512;

/** Chunks per `concat` call, well below the limit on function arguments. */
const joinedChunksMax = 10_000;

/** The keys of a lease in byte order. Most leases have few keys, some a million. */
export class SortedKeys implements Iterable<string> {
  /** The keys in ascending order, split into chunks. A chunk may be empty only if it is the only one. */
  readonly #chunks: string[][] = [[]];

  add(key: string): void {
    const at = this.#chunkFor(key);
    const chunk = this.#chunks[at]!;
    const place = lowerBound(chunk, key);
    // Pushing to an empty array would reserve room for seventeen keys, and most leases have one.
    if (chunk.length === 0) this.#chunks[at] = [key];
    else if (place === chunk.length) chunk.push(key);
    else if (chunk[place] === key) return;
    else chunk.splice(place, 0, key);
    if (chunk.length <= chunkKeysMax) return;
    // A key added at the end starts a new chunk, so that ascending inserts leave full chunks instead of half-empty
    // ones.
    const first = place === chunkKeysMax ? place : chunk.length >>> 1;
    this.#chunks.splice(at + 1, 0, chunk.splice(first));
  }

  /** @returns whether it existed */
  delete(key: string): boolean {
    const at = this.#chunkFor(key);
    const chunk = this.#chunks[at]!;
    const place = lowerBound(chunk, key);
    if (chunk[place] !== key) return false;
    chunk.splice(place, 1);
    if (chunk.length === 0 && this.#chunks.length > 1) this.#chunks.splice(at, 1);
    return true;
  }

  /** Returns the first key that is greater than or equal to `key`. */
  from(key: string): string | undefined {
    const at = this.#chunkFor(key);
    const chunk = this.#chunks[at]!;
    return chunk[lowerBound(chunk, key)] ?? this.#chunks[at + 1]?.[0];
  }

  /** Copies all keys. Fast even for very many keys. */
  toArray(): string[] {
    let all: string[] = [];
    for (let at = 0; at < this.#chunks.length; at += joinedChunksMax) {
      all = all.concat(...this.#chunks.slice(at, at + joinedChunksMax));
    }
    return all;
  }

  *[Symbol.iterator](): Iterator<string> {
    for (const chunk of this.#chunks) yield* chunk;
  }

  /** The last chunk that does not begin after the key, or the first one. */
  #chunkFor(key: string): number {
    let low = 0;
    let high = this.#chunks.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (this.#chunks[middle]![0]! <= key) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}

/** The index of the key in ascending keys, or where it would be inserted. */
function lowerBound(keys: readonly string[], key: string): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keys[middle]! < key) low = middle + 1;
    else high = middle;
  }
  return low;
}
