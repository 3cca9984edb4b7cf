// The directory of a segment says where its records and blocks are. On disk it is five arrays, little-endian, as they
// are in memory:
//
//   for each record   f64 main revision;  then u32 sub revision;  then u32 offset of its end
//   for each block    u32 ordinal of its first record;  then u32 CRC-32 of its bytes
//
// A block's checksum is not stored beside the block. So a block that is misplaced or stale fails the check too.
import { checksumRecords } from "./block-checksum.ts";
import { recordEnd, recordMain, recordSub } from "./records.ts";

const recordBytes = 16;
const blockBytes = 8;
const recordsMin = 256;

export interface DirectorySize {
  readonly records: number;
  readonly blocks: number;
}

export function directoryBytes({ records, blocks }: DirectorySize): number {
  return records * recordBytes + blocks * blockBytes;
}

/** Locates the records and blocks of one segment. A record's ordinal is its zero-based position in the segment. */
export class SegmentDirectory implements DirectorySize {
  records = 0;
  blocks = 0;
  mains = new Float64Array(0);
  subs = new Uint32Array(0);
  #ends = new Uint32Array(0);
  #blockFirsts = new Uint32Array(0);
  #blockCrcs = new Uint32Array(0);

  /** @param bytes the output of `encode`. It must start at offset 0 of its ArrayBuffer, which the directory keeps. */
  static decode(bytes: Buffer, { records, blocks }: DirectorySize): SegmentDirectory {
    const directory = new SegmentDirectory();
    const memory = bytes.buffer as ArrayBuffer;
    directory.records = records;
    directory.blocks = blocks;
    directory.mains = new Float64Array(memory, 0, records);
    directory.subs = new Uint32Array(memory, 8 * records, records);
    directory.#ends = new Uint32Array(memory, 12 * records, records);
    directory.#blockFirsts = new Uint32Array(memory, 16 * records, blocks);
    directory.#blockCrcs = new Uint32Array(memory, 16 * records + 4 * blocks, blocks);
    return directory;
  }

  /** @param from the number of records and blocks to leave out */
  encode(from: DirectorySize = { records: 0, blocks: 0 }): Buffer {
    const { records, blocks } = this;
    const arrays = [
      ...[this.mains, this.subs, this.#ends].map((array) => array.subarray(from.records, records)),
      ...[this.#blockFirsts, this.#blockCrcs].map((array) => array.subarray(from.blocks, blocks)),
    ];
    const bytes = Buffer.allocUnsafeSlow(directoryBytes(this) - directoryBytes(from));
    let at = 0;
    for (const { buffer, byteOffset, byteLength } of arrays)
      at += Buffer.from(buffer, byteOffset, byteLength).copy(bytes, at);
    return bytes;
  }

  get dataBytes(): number {
    return this.start(this.records);
  }

  /** Adds whole records, as a new block or to the last one. */
  append(records: Buffer, isNewBlock: boolean): void {
    if (isNewBlock) {
      this.#reserveBlocks(this.blocks + 1);
      this.#blockFirsts[this.blocks++] = this.records;
    }
    this.#blockCrcs[this.blocks - 1] = checksumRecords(records, this.#blockCrcs[this.blocks - 1]);
    const start = this.dataBytes;
    for (let offset = 0; offset < records.length; this.records++) {
      this.#reserveRecords(this.records + 1);
      this.mains[this.records] = recordMain(records, offset);
      this.subs[this.records] = recordSub(records, offset);
      offset = recordEnd(records, offset);
      this.#ends[this.records] = start + offset;
    }
  }

  /** Adds a decoded part of a directory. Its blocks replace those from `firstBlock` on. */
  extend(part: SegmentDirectory, firstBlock: number): void {
    this.#reserveRecords(this.records + part.records);
    this.mains.set(part.mains, this.records);
    this.subs.set(part.subs, this.records);
    this.#ends.set(part.#ends, this.records);
    this.records += part.records;
    this.blocks = firstBlock + part.blocks;
    this.#reserveBlocks(this.blocks);
    this.#blockFirsts.set(part.#blockFirsts, firstBlock);
    this.#blockCrcs.set(part.#blockCrcs, firstBlock);
  }

  #reserveRecords(records: number): void {
    while (records > this.mains.length) {
      this.mains = grown(this.mains, Float64Array);
      this.subs = grown(this.subs, Uint32Array);
      this.#ends = grown(this.#ends, Uint32Array);
    }
  }

  #reserveBlocks(blocks: number): void {
    while (blocks > this.#blockFirsts.length) {
      this.#blockFirsts = grown(this.#blockFirsts, Uint32Array);
      this.#blockCrcs = grown(this.#blockCrcs, Uint32Array);
    }
  }

  /** Offset of a record in the file. The ordinal after the last one gives the end of the records. */
  start(ordinal: number): number {
    return ordinal === 0 ? 0 : this.#ends[ordinal - 1]!;
  }

  /** Ordinal of a block's first record. The block after the last one gives the number of records. */
  firstOfBlock(block: number): number {
    return block === this.blocks ? this.records : this.#blockFirsts[block]!;
  }

  blockStart(block: number): number {
    return this.start(this.firstOfBlock(block));
  }

  blockCrc(block: number): number {
    return this.#blockCrcs[block]!;
  }

  /** The block that would contain the revision: the last one that begins at or before it, or else the first. */
  findBlock(main: number, sub: number): number {
    let low = 0;
    let high = this.blocks;
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      const first = this.#blockFirsts[middle]!;
      if ((this.mains[first]! - main || this.subs[first]! - sub) <= 0) low = middle;
      else high = middle;
    }
    return low;
  }

  /** The ordinal of the record with this revision; -1 if there is none. */
  find(main: number, sub: number): number {
    const { mains, subs } = this;
    let low = 0;
    let high = this.records;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (mains[middle]! < main || (mains[middle] === main && subs[middle]! < sub)) low = middle + 1;
      else high = middle;
    }
    return low < this.records && mains[low] === main && subs[low] === sub ? low : -1;
  }
}

function grown<Numbers extends Float64Array | Uint32Array>(
  numbers: Numbers,
  create: new (length: number) => Numbers,
): Numbers {
  const larger = new create(Math.max(recordsMin, 2 * numbers.length));
  larger.set(numbers);
  return larger;
}

/** The segment that would contain the revision: the last one that begins at or before it, or else the first. */
export function findByRevision<Item extends { readonly directory: SegmentDirectory }>(
  segments: readonly Item[],
  main: number,
  sub: number,
): Item | undefined {
  let low = 0;
  let high = segments.length;
  while (high - low > 1) {
    const middle = (low + high) >>> 1;
    const { mains, subs } = segments[middle]!.directory;
    if (mains[0]! < main || (mains[0] === main && subs[0]! <= sub)) low = middle;
    else high = middle;
  }
  return segments[low];
}
