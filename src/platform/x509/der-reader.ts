import { type DerValue, derTag, derValueAt } from "./der.ts";

const largestArc = 2 ** 31 - 1;

/** Reads the elements of a constructed DER value in order. An invalid or unexpected element causes a SyntaxError. */
export class DerReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  isNext(tag: number): boolean {
    return this.#bytes[this.#at] === tag;
  }

  any(): DerValue {
    const value = derValueAt(this.#bytes, this.#at);
    this.#at = value.end;
    return value;
  }

  content(tag: number): Buffer {
    if (!this.isNext(tag)) throw new SyntaxError("unexpected ASN.1 structure");
    return this.any().content;
  }

  optional(tag: number): Buffer | undefined {
    return this.isNext(tag) ? this.any().content : undefined;
  }

  /** The next value with its tag and length. */
  encoded(): Buffer {
    const start = this.#at;
    return this.#bytes.subarray(start, this.any().end);
  }

  enter(tag: number = derTag.sequence): DerReader {
    return new DerReader(this.content(tag));
  }

  /** Calls `read` until no value is left. */
  all<T>(read: (reader: DerReader) => T): T[] {
    const values: T[] = [];
    while (!this.isAtEnd) values.push(read(this));
    return values;
  }

  /** Reads an optional BOOLEAN, and returns false if it is absent. */
  flag(): boolean {
    const content = this.optional(derTag.boolean);
    if (content === undefined) return false;
    if (content.length !== 1 || (content[0] !== 0 && content[0] !== 0xff)) throw new SyntaxError("invalid boolean");
    return content[0] === 0xff;
  }

  integer(tag: number = derTag.integer): bigint {
    const content = this.content(tag);
    const isPadded = content.length > 1 && content.readInt8(0) === content.readInt8(1) >> 7;
    if (content.length === 0 || isPadded) throw new SyntaxError("invalid integer");
    return BigInt.asIntN(8 * content.length, BigInt(`0x${content.toString("hex")}`));
  }

  /** An INTEGER of at most 64 bits, rounded if it has more than 53. */
  count(tag: number = derTag.integer): number {
    const value = this.integer(tag);
    if (BigInt.asIntN(64, value) !== value) throw new SyntaxError("integer out of range");
    return Number(value);
  }

  bits(): { readonly bytes: Buffer; readonly unusedBits: number } {
    const content = this.content(derTag.bitString);
    const [unusedBits = 8] = content;
    const isClean = content.length === 1 ? unusedBits === 0 : (content.at(-1)! & ((1 << unusedBits) - 1)) === 0;
    if (unusedBits > 7 || !isClean) throw new SyntaxError("invalid bit string");
    return { bytes: content.subarray(1), unusedBits };
  }

  /** An OBJECT IDENTIFIER in dotted form. Like Go, it accepts arcs of up to 31 bits. */
  oid(): string {
    const arcs: number[] = [];
    let arc = 0;
    for (const byte of this.rawOid()) {
      arc = arc * 128 + (byte & 0x7f);
      if (arc > largestArc) throw new SyntaxError("invalid object identifier");
      if (byte >= 0x80) continue;
      if (arcs.length === 0) arcs.push(Math.min(2, Math.floor(arc / 40)), arc < 80 ? arc % 40 : arc - 80);
      else arcs.push(arc);
      arc = 0;
    }
    return arcs.join(".");
  }

  /** An OBJECT IDENTIFIER with arcs of any size. */
  rawOid(): Buffer {
    const content = this.content(derTag.objectIdentifier);
    const isPadded = content.some((byte, at) => byte === 0x80 && (content[at - 1] ?? 0) < 0x80);
    if ((content.at(-1) ?? 0x80) >= 0x80 || isPadded) throw new SyntaxError("invalid object identifier");
    return content;
  }
}
