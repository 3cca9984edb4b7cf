/** Reads LevelDB's numbers in order: 7 bits per byte, the lowest first. The top bit says that another byte follows. */
export class Varints {
  readonly bytes: Buffer;
  /** The offset of the next byte. It becomes NaN if `skipText` finds a truncated length. */
  at = 0;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }

  /** Returns the next varint, or NaN if it is truncated. */
  next(): number {
    let value = 0;
    for (let factor = 1; this.at < this.bytes.length; factor *= 128) {
      const byte = this.bytes[this.at++]!;
      value += (byte & 127) * factor;
      if (byte < 128) return value;
    }
    return Number.NaN;
  }

  /** Returns a length-prefixed string, with one character per byte. */
  nextText(): string {
    const length = this.next();
    this.at += length;
    return this.bytes.toString("latin1", this.at - length, this.at);
  }

  /** Skips a length-prefixed string. */
  skipText(): void {
    const length = this.next();
    this.at += length;
  }
}

export function encodeVarints(...values: number[]): Buffer {
  const bytes: number[] = [];
  for (let rest of values) {
    for (; rest > 127; rest = Math.floor(rest / 128)) bytes.push((rest % 128) | 128);
    bytes.push(rest);
  }
  return Buffer.from(bytes);
}
