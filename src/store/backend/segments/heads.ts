// The head of a record is its key-value without the value: all that the key index and the leases need. A segment keeps
// the heads of its records in their order, so that a start reads no values. Each is:
//
//   0   u32  2 x the payload's length, plus 1 for a tombstone; big-endian
//   4        payload: the record's mvccpb.KeyValue without field 5
import { readUint32, recordEnd, recordIsTombstone, recordPayloadStart, writeUint32 } from "./records.ts";

const headerBytes = 4;
const keyTag = 0x0a;
const valueTag = 0x2a;
const chunkBytes = 64 << 10;

export function headIsTombstone(heads: Buffer, offset: number): boolean {
  return (heads[offset + headerBytes - 1]! & 1) === 1;
}

export function headPayloadStart(offset: number): number {
  return offset + headerBytes;
}

/** Where the payload ends and the next head begins. */
export function headEnd(heads: Buffer, offset: number): number {
  return offset + headerBytes + (readUint32(heads, offset) >>> 1);
}

/** Collects the heads of a segment's records until it is sealed. */
export class HeadWriter {
  readonly #full: Buffer[] = [];
  #chunk = Buffer.alloc(0);
  #filled = 0;
  byteLength = 0;

  /** Views of all heads so far. */
  get chunks(): Buffer[] {
    return [...this.#full, this.#chunk.subarray(0, this.#filled)].filter(({ length }) => length > 0);
  }

  /** Views of the heads after the first `bytes`. */
  *after(bytes: number): Generator<Buffer, void> {
    for (const chunk of this.chunks) {
      if (bytes < chunk.length) yield chunk.subarray(Math.max(0, bytes));
      bytes -= chunk.length;
    }
  }

  addEncoded(heads: Buffer): void {
    this.#reserve(heads.length);
    this.#filled += heads.copy(this.#chunk, this.#filled);
    this.byteLength += heads.length;
  }

  add(records: Buffer, offset: number): void {
    const start = recordPayloadStart(offset);
    const end = recordEnd(records, offset);
    let valueStart = start;
    while (valueStart < end && records[valueStart] !== valueTag) valueStart = fieldEnd(records, valueStart, end);
    const valueEnd = valueStart < end ? fieldEnd(records, valueStart, end) : end;
    const length = valueStart - start + (end - valueEnd);
    this.#reserve(headerBytes + length);
    const chunk = this.#chunk;
    writeUint32(chunk, 2 * length + (recordIsTombstone(records, offset) ? 1 : 0), this.#filled);
    let at = this.#filled + headerBytes;
    at += records.copy(chunk, at, start, valueStart);
    for (let from = valueEnd; from < end; from++) chunk[at++] = records[from]!;
    this.#filled = at;
    this.byteLength += headerBytes + length;
  }

  #reserve(bytes: number): void {
    if (this.#filled + bytes <= this.#chunk.length) return;
    this.#full.push(this.#chunk.subarray(0, this.#filled));
    this.#chunk = Buffer.allocUnsafeSlow(Math.max(chunkBytes, bytes));
    this.#filled = 0;
  }
}

/**
 * Returns the offset after a KeyValue field. Every field starts with a one-byte tag and a varint. For the key and the
 * value, the varint is the length of the bytes that follow.
 */
function fieldEnd(bytes: Buffer, tagAt: number, end: number): number {
  let at = tagAt + 1;
  let number = 0;
  for (let scale = 1; at < end; scale *= 0x80) {
    const byte = bytes[at++]!;
    number += (byte & 0x7f) * scale;
    if (byte < 0x80) break;
  }
  const hasContent = bytes[tagAt] === keyTag || bytes[tagAt] === valueTag;
  return hasContent ? Math.min(end, at + number) : at;
}
