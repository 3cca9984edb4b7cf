import { fieldBytes, firstDynamicIndex, staticFieldIndex, staticNameIndex } from "./hpack-static-table.ts";

export type HeaderPair = readonly [name: string, value: string];

let nextSlot = 0;

/**
 * A header list that is sent repeatedly. Its fields are added to the peer's dynamic table, so from the second time on
 * it costs about a byte per field. Create it once at module level, never per request: each takes a cache slot for good.
 */
export class ConstantHeaders {
  readonly fields: readonly HeaderPair[];
  readonly slot: number;

  constructor(fields: readonly HeaderPair[]) {
    this.fields = fields;
    this.slot = nextSlot++;
  }
}

/** All encoders share this buffer for the block being written, so that idle connections need none of their own. */
let scratch: Buffer = Buffer.allocUnsafeSlow(4096);

/** Names are lower case; names and values are latin1, one char per byte. */
export type OutgoingHeaders = ConstantHeaders | readonly HeaderPair[];

/**
 * Writes header blocks. Only fields of `ConstantHeaders` are added to the dynamic table, and nothing is ever evicted:
 * there are few of them, and when the table is full the others are sent as literals. Blocks must be sent in the order
 * they are encoded.
 */
export class HpackEncoder {
  readonly #ownTableBytes: number;
  #tableBytesMax: number;
  #tableBytes = 0;
  /** The fields in the table, oldest first. Copied on each insert, as a growing array would over-allocate. */
  #inserted: readonly HeaderPair[] = [];
  readonly #blocks: (Buffer | undefined)[] = [];
  #isSizeUpdateDue = false;
  #at = 0;

  /** @param tableBytes - the largest dynamic table that this side uses, at most RFC 7541's default of 4096 */
  constructor(tableBytes: number) {
    this.#ownTableBytes = tableBytes;
    this.#tableBytesMax = tableBytes;
  }

  /** The peer's SETTINGS_HEADER_TABLE_SIZE. The table is cleared if it has to shrink. */
  setPeerTableBytes(peerBytes: number): void {
    const bytes = Math.min(peerBytes, this.#ownTableBytes);
    if (bytes === this.#tableBytesMax) return;
    this.#tableBytesMax = bytes;
    this.#tableBytes = 0;
    this.#inserted = [];
    this.#blocks.length = 0;
    this.#isSizeUpdateDue = true;
  }

  /** The returned block is only valid until the next `encode` call on any encoder, because they share a buffer. */
  encode(headers: OutgoingHeaders): Buffer {
    if (!(headers instanceof ConstantHeaders)) return this.#encodeFields(headers, false);
    const known = this.#blocks[headers.slot];
    if (known !== undefined) return known;
    const insertedBefore = this.#inserted.length;
    const hadSizeUpdate = this.#isSizeUpdateDue;
    const block = this.#encodeFields(headers.fields, true);
    // A block with an insertion or a size update can only be used once.
    if (this.#inserted.length === insertedBefore && !hadSizeUpdate) {
      this.#blocks[headers.slot] = Buffer.from(block);
    }
    return block;
  }

  #encodeFields(fields: readonly HeaderPair[], isIndexed: boolean): Buffer {
    this.#at = 0;
    if (this.#isSizeUpdateDue) this.#writeSizeUpdate();
    for (const pair of fields) {
      const [name, value] = pair;
      this.#reserve(name.length + value.length + 16);
      if (!this.#writeKnownField(name, value)) this.#writeLiteral(pair, isIndexed);
    }
    return scratch.subarray(0, this.#at);
  }

  /** Sets the size to 0 and then to the new value: this clears the peer's table like this one. */
  #writeSizeUpdate(): void {
    this.#isSizeUpdateDue = false;
    this.#writeInteger(0x20, { prefixBits: 5, value: 0 });
    if (this.#tableBytesMax > 0) {
      this.#writeInteger(0x20, { prefixBits: 5, value: this.#tableBytesMax });
    }
  }

  #writeKnownField(name: string, value: string): boolean {
    let index = staticFieldIndex(name, value);
    if (index === undefined) {
      const position = this.#inserted.findIndex((pair) => pair[0] === name && pair[1] === value);
      if (position < 0) return false;
      index = firstDynamicIndex + this.#inserted.length - 1 - position;
    }
    this.#writeInteger(0x80, { prefixBits: 7, value: index });
    return true;
  }

  #writeLiteral(pair: HeaderPair, isIndexed: boolean): void {
    const [name, value] = pair;
    const bytes = fieldBytes({ name, value, flaw: undefined });
    const enters = isIndexed && this.#tableBytes + bytes <= this.#tableBytesMax;
    const nameIndex = staticNameIndex(name) ?? 0;
    this.#writeInteger(enters ? 0x40 : 0, { prefixBits: enters ? 6 : 4, value: nameIndex });
    if (nameIndex === 0) this.#writeString(name);
    this.#writeString(value);
    if (!enters) return;
    this.#tableBytes += bytes;
    this.#inserted = this.#inserted.concat([pair]);
    this.#blocks.length = 0; // all dynamic indexes moved up by one
  }

  #reserve(bytes: number): void {
    if (this.#at + bytes <= scratch.length) return;
    const larger = Buffer.allocUnsafeSlow(2 * scratch.length + bytes);
    scratch.copy(larger, 0, 0, this.#at);
    scratch = larger;
  }

  #writeInteger(firstByte: number, integer: { prefixBits: number; value: number }): void {
    const mask = (1 << integer.prefixBits) - 1;
    if (integer.value < mask) {
      scratch[this.#at++] = firstByte | integer.value;
      return;
    }
    scratch[this.#at++] = firstByte | mask;
    let rest = integer.value - mask;
    while (rest >= 0x80) {
      scratch[this.#at++] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    scratch[this.#at++] = rest;
  }

  #writeString(text: string): void {
    this.#writeInteger(0, { prefixBits: 7, value: text.length });
    this.#at += scratch.write(text, this.#at, "latin1");
  }
}
