// LevelDB's record format, used by its logs and manifests: blocks of 32 KiB that contain records in fragments.
//
//   u32 masked CRC-32C of the type and the data, u16 length of the data, u8 type, all little-endian; then the data
//
// The types are: 1 a whole record, 2 its first fragment, 3 one in the middle, 4 the last. Fewer than 7 bytes at the end
// of a block are zeros.
import { crc32c } from "../../../platform/base/index.ts";

const blockBytes = 32 << 10;
const headBytes = 7;
const wholeType = 1;
const firstType = 2;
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
  for (let at = from; ; ) {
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

function nextBlock(at: number): number {
  return (Math.floor(at / blockBytes) + 1) * blockBytes;
}

function fragmentAt(file: Buffer, at: number): Fragment | undefined {
  const head = blockBytes - (at % blockBytes) < headBytes ? nextBlock(at) : at;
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
  const crc = crc32c(0, bytes, start, end);
  return (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0;
}
