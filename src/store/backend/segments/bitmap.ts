/** A set of ordinals, one bit each. The lowest bit of the first byte is ordinal 0. */
export class Bitmap {
  #bytes: Buffer;

  /** @param bytes the initial content, which is copied */
  constructor(bytes: Uint8Array = new Uint8Array(0)) {
    this.#bytes = Buffer.alloc(bytes.length);
    this.#bytes.set(bytes);
  }

  /** The bitmap's own buffer. Copy it to keep a state that later changes do not affect. */
  get bytes(): Buffer {
    return this.#bytes;
  }

  has(ordinal: number): boolean {
    const at = ordinal >>> 3;
    return at < this.#bytes.length && (this.#bytes[at]! & (1 << (ordinal & 7))) !== 0;
  }

  /** @param capacity the number of ordinals that the bitmap grows to if it is too small for `ordinal` */
  add(ordinal: number, capacity: number): void {
    const at = ordinal >>> 3;
    if (at >= this.#bytes.length) this.#bytes = Buffer.concat([this.#bytes], (capacity + 7) >>> 3);
    this.#bytes[at]! |= 1 << (ordinal & 7);
  }

  /** The ordinals that are not in the other set, in order. */
  *without(other: Bitmap): Generator<number, void> {
    for (let at = 0; at < this.#bytes.length; at++) {
      const bits = this.#bytes[at]! & ~(other.#bytes[at] ?? 0);
      for (let bit = 0; bits >>> bit !== 0; bit++) if (((bits >>> bit) & 1) === 1) yield 8 * at + bit;
    }
  }
}
