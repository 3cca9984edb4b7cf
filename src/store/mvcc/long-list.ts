/** Each chunk takes 16 KiB. */
const chunkLength = 2_048;

/**
 * A queue of numbers with random access, outside the JavaScript heap. Unlike an array, it has no maximum length, and it
 * copies no numbers when it grows or shrinks.
 */
export class LongList {
  readonly #chunks: Float64Array[] = [];
  /** The position of the first number in the first chunk. */
  #start = 0;
  length = 0;

  constructor(numbers: readonly number[]) {
    this.push(...numbers);
  }

  at(place: number): number | undefined {
    const at = this.#start + place;
    return this.#chunks[Math.floor(at / chunkLength)]?.[at % chunkLength];
  }

  push(...numbers: number[]): void {
    for (const number of numbers) {
      const at = (this.#start + this.length++) % chunkLength;
      if (at === 0) this.#chunks.push(new Float64Array(chunkLength));
      this.#chunks.at(-1)![at] = number;
    }
  }

  dropFirst(count: number): void {
    this.#chunks.splice(0, Math.floor((this.#start + count) / chunkLength));
    this.#start = (this.#start + count) % chunkLength;
    this.length -= count;
  }
}
