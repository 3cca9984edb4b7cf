// The history is a sequence of records in revision order. A record, with big-endian numbers:
//
//   0   u64  main revision
//   8   u32  sub revision
//   12  u8   flags: 1 = tombstone
//   13  u32  payload length
//   17       payload: an encoded mvccpb.KeyValue

export const recordHeaderBytes = 17;
const tombstoneFlag = 1;

/**
 * Records are read, verified and cached in blocks of this size. A larger record is a block of its own. Reading one
 * value costs a whole block, and each block costs 8 bytes of memory.
 */
export const blockBytesMax = 16 << 10;

/** One main revision is one transaction that wrote something; its operations are numbered by `sub` from 0. */
export interface Revision {
  readonly main: number;
  readonly sub: number;
}

/** Writes a record's header; the payload of `length` bytes must follow immediately. */
export function writeRecordHeader(
  into: Buffer,
  at: number,
  record: Revision & { readonly isTombstone: boolean; readonly length: number },
): void {
  writeUint32(into, Math.floor(record.main / 0x1_0000_0000), at);
  writeUint32(into, record.main, at + 4);
  writeUint32(into, record.sub, at + 8);
  into[at + 12] = record.isTombstone ? tombstoneFlag : 0;
  writeUint32(into, record.length, at + 13);
}

// The following functions each read one field of the record at `offset`, so that no object is allocated.

export function recordMain(bytes: Buffer, offset: number): number {
  return readUint32(bytes, offset) * 0x1_0000_0000 + readUint32(bytes, offset + 4);
}

export function recordSub(bytes: Buffer, offset: number): number {
  return readUint32(bytes, offset + 8);
}

export function recordIsTombstone(bytes: Buffer, offset: number): boolean {
  return bytes[offset + 12] === tombstoneFlag;
}

export function recordPayloadStart(offset: number): number {
  return offset + recordHeaderBytes;
}

/** Where the payload ends and the next record begins. */
export function recordEnd(bytes: Buffer, offset: number): number {
  return offset + recordHeaderBytes + readUint32(bytes, offset + 13);
}

/**
 * Checks that the bytes are whole records with increasing revisions after `previous`. Returns the last revision, or a
 * string that describes the problem.
 */
export function checkRecords(bytes: Buffer, previous: Revision): Revision | string {
  let { main, sub } = previous;
  for (let offset = 0; offset < bytes.length;) {
    if (offset + recordHeaderBytes > bytes.length) return "a record header is truncated";
    const [nextMain, nextSub] = [recordMain(bytes, offset), recordSub(bytes, offset)];
    if (!Number.isSafeInteger(nextMain)) return "a main revision is not a safe integer";
    if (bytes[offset + 12]! > tombstoneFlag) return "a record has unknown flags";
    if (nextMain < main || (nextMain === main && nextSub <= sub)) return "revisions are out of order";
    [main, sub] = [nextMain, nextSub];
    offset = recordEnd(bytes, offset);
    if (offset > bytes.length) return "a payload is truncated";
  }
  return { main, sub };
}

/** Cuts whole records into blocks, which are views of them. */
export function* cutBlocks(records: Buffer): Generator<Buffer, void> {
  for (let start = 0, end = 0; start < records.length; start = end) {
    end = recordEnd(records, start);
    while (end < records.length && recordEnd(records, end) - start <= blockBytesMax) end = recordEnd(records, end);
    yield records.subarray(start, end);
  }
}

export function writeUint32(into: Buffer, value: number, at: number): void {
  into[at] = value >>> 24;
  into[at + 1] = value >>> 16;
  into[at + 2] = value >>> 8;
  into[at + 3] = value;
}

export function readUint32(from: Buffer, at: number): number {
  return ((from[at]! << 24) | (from[at + 1]! << 16) | (from[at + 2]! << 8) | from[at + 3]!) >>> 0;
}
