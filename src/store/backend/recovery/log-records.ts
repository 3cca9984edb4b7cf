// LevelDB's record format, used by its logs and manifests: blocks of 32 KiB that contain records in fragments.
//
//   u32 masked CRC-32C of the type and the data, u16 length of the data, u8 type, all little-endian; then the data
//
// The types are: 1 a whole record, 2 its first fragment, 3 one in the middle, 4 the last. Fewer than 7 bytes at the end
// of a block are zeros.
import { crc32c, freeBuffer, type ReadOnlyFile } from "../../../platform/base/index.ts";

const blockBytes = 32 << 10;
const headBytes = 7;
const wholeType = 1;
const firstType = 2;
const middleType = 3;
const lastType = 4;

interface LogRecord {
  readonly data: Buffer;
  /** Offset in the file after the record. */
  readonly end: number;
}

interface Fragment {
  readonly type: number;
  readonly data: Buffer;
  readonly end: number;
}

/** The records up to the first invalid part of the file. */
export function* readRecords(file: Buffer, from = 0): Generator<LogRecord, void> {
  let fragments: Buffer[] = [];
  for (let at = from; ;) {
    const fragment = fragmentAt(file, at);
    if (fragment === undefined) return;
    const { type, data, end } = fragment;
    const isFirst = type === wholeType || type === firstType;
    if (isFirst !== (fragments.length === 0)) return;
    fragments.push(data);
    at = end;
    if (type !== wholeType && type !== lastType) continue;
    yield { data: fragments.length === 1 ? data : Buffer.concat(fragments), end };
    fragments = [];
  }
}

export interface RecordFileEnd {
  /** The length of the valid records. */
  readonly end: number;
  readonly fileBytes: number;
  /** More than an unfinished append follows them, which takes damage or a power failure. */
  readonly hasGap: boolean;
}

/** A slice takes a few milliseconds. It is too large for a cached read, so each read yields to the event loop. */
const sliceBytes = 4 * blockBytes;
/** A longer invalid part is not taken for one torn record. */
const tornBytesMax = 4 << 20;

/**
 * Visits the records of a file of any size, in slices. `data` is valid only during the call.
 * @returns undefined if `visit` has returned false, or if more than the last record is invalid
 */
export async function walkRecords(
  file: ReadOnlyFile,
  visit: (data: Buffer, start: number) => boolean,
): Promise<RecordFileEnd | undefined> {
  for (let end = 0, length = sliceBytes; ;) {
    const [start, offset] = [end, end - (end % blockBytes)];
    const buffer = Buffer.allocUnsafeSlow(length);
    const slice = buffer.subarray(0, await file.read(buffer, offset));
    for (const record of readRecords(slice, end - offset)) {
      if (!visit(record.data, end)) return undefined;
      end = offset + record.end;
    }
    const hasGap = !isUnfinishedAppend(slice, end - offset);
    if (slice.length < length)
      return hasRecordsAfter(slice, end - offset) ? undefined : { end, fileBytes: offset + slice.length, hasGap };
    if (hasGap && length > tornBytesMax && end === start) return undefined;
    freeBuffer(buffer);
    length = end > start ? sliceBytes : 2 * length;
  }
}

/** Whether a whole record begins anywhere after `end`. */
export function hasRecordsAfter(file: Buffer, end: number): boolean {
  return !scanRecords(file, end + 1).next().done;
}

/** All whole records from an offset on, skipping invalid parts. */
export function* scanRecords(file: Buffer, from: number): Generator<LogRecord, void> {
  for (let at = from; at < file.length; at++) {
    for (const record of readRecords(file, at)) {
      yield record;
      at = record.end;
    }
  }
}

/** The offset of the first invalid record, unless that is an unfinished append. */
export function findRecordDamage(file: Buffer): number | undefined {
  const end = readRecords(file).reduce((_, record) => record.end, 0);
  return isUnfinishedAppend(file, end) ? undefined : end;
}

/** Whether at most the beginning of one record follows `end`, as during a write, or after a kill or a full disk. */
export function isUnfinishedAppend(file: Buffer, end: number): boolean {
  let at = end;
  for (let fragment = fragmentAt(file, at); fragment !== undefined; fragment = fragmentAt(file, at)) {
    if (fragment.type !== (at === end ? firstType : middleType)) return false;
    at = fragment.end;
  }
  const head = skipPadding(at);
  if (head + headBytes > file.length) return true;
  const claimedEnd = head + headBytes + file.readUInt16LE(head + 4);
  const types = at === end ? [wholeType, firstType] : [middleType, lastType];
  if (!types.includes(file[head + 6]!) || claimedEnd <= file.length || claimedEnd > nextBlock(head)) return false;
  // The checksum does not cover the length. If it matches fewer bytes, the length is damaged.
  for (let next = head + 6, crc = 0; next < file.length; next++) {
    crc = crc32c(crc, file, next, next + 1);
    if (mask(crc) === file.readUInt32LE(head)) return false;
  }
  return true;
}

/** The bytes that append a record to a file of `fileBytes` bytes. */
export function encodeRecord(data: Buffer, fileBytes: number): Buffer {
  const parts: Buffer[] = [];
  for (let at = fileBytes, done = 0, isLast = false; !isLast;) {
    const head = skipPadding(at);
    const length = Math.min(data.length - done, nextBlock(head) - head - headBytes);
    const fragment = Buffer.alloc(headBytes + length);
    done += data.copy(fragment, headBytes, done);
    isLast = done === data.length;
    fragment.writeUInt16LE(length, 4);
    if (at === fileBytes) fragment[6] = isLast ? wholeType : firstType;
    else fragment[6] = isLast ? lastType : middleType;
    fragment.writeUInt32LE(maskedCrc(fragment, 6, fragment.length));
    parts.push(Buffer.alloc(head - at), fragment);
    at = head + fragment.length;
  }
  return Buffer.concat(parts);
}

function skipPadding(at: number): number {
  return nextBlock(at) - at < headBytes ? nextBlock(at) : at;
}

function nextBlock(at: number): number {
  return (Math.floor(at / blockBytes) + 1) * blockBytes;
}

function fragmentAt(file: Buffer, at: number): Fragment | undefined {
  const head = skipPadding(at);
  const start = head + headBytes;
  if (start > file.length) return undefined;
  const end = start + file.readUInt16LE(head + 4);
  const type = file[head + 6]!;
  if (type < wholeType || type > lastType) return undefined;
  if (end > file.length || end > nextBlock(head)) return undefined;
  if (maskedCrc(file, start - 1, end) !== file.readUInt32LE(head)) return undefined;
  return { type, data: file.subarray(start, end), end };
}

/** Computes LevelDB's masked CRC-32C. It is rotated and offset because the data may itself contain checksums. */
export function maskedCrc(bytes: Buffer, start: number, end: number): number {
  return mask(crc32c(0, bytes, start, end));
}

function mask(crc: number): number {
  return (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0;
}
