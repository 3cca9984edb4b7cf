// A segment holds the records of a range of revisions. Its file has:
//
//   the records        see records.ts
//   their heads        see heads.ts        only if the segment is sealed
//   its directory      see directory.ts    only if the segment is sealed
//
// Its descriptor is stored in LevelDB, and says how much of the file is committed. Numbers are u32, little-endian:
//
//   0   flags: 1 = sealed      4   bytes of records      8   number of records      12  number of blocks
//   16  bytes of heads         20  CRC-32 of the heads
//   24  CRC-32 of the directory, or of all records if the segment is not sealed
//   28  a bitmap of the records that compaction has removed
//
// Until the segment is sealed, LevelDB also has its heads and directory: see outline.ts.
import { crc32 } from "node:zlib";
import { assert, freeBuffer, type ReadOnlyFile } from "../../../platform/base/index.ts";
import type { LevelOperation } from "../level-port.ts";
import { Bitmap } from "./bitmap.ts";
import { checksumRecords } from "./block-checksum.ts";
import { directoryBytes, SegmentDirectory } from "./directory.ts";
import { HeadWriter } from "./heads.ts";
import { type LiveRecords, liveRuns } from "./live-blocks.ts";
import { decodeOutline, type OutlinePiece, OutlineWriter } from "./outline.ts";
import { cutBlocks, recordEnd } from "./records.ts";
import { SegmentFile, type SegmentHost } from "./segment-file.ts";

const bitmapAt = 28;

type State =
  | { readonly kind: "unsealed"; readonly heads: HeadWriter; dataCrc: number }
  | { readonly kind: "sealed"; readonly headsBytes: number; readonly headsCrc: number; readonly directoryCrc: number };

interface CheckedRange {
  readonly start: number;
  readonly end: number;
  readonly crc: number;
  readonly source?: ReadOnlyFile | undefined;
}

export function decodeDescriptor(descriptor: Buffer) {
  const number = (at: number): number => descriptor.readUInt32LE(at);
  return {
    isSealed: number(0) === 1,
    dataBytes: number(4),
    records: number(8),
    blocks: number(12),
    headsBytes: number(16),
    headsCrc: number(20),
    crc: number(24),
    dead: new Bitmap(descriptor.subarray(bitmapAt)),
  };
}

export class Segment {
  readonly number: number;
  readonly file: SegmentFile;
  readonly outline: OutlineWriter;
  directory = new SegmentDirectory();
  /** Records that compaction has removed. They stay in the file until the segment is rewritten. */
  dead = new Bitmap();
  deadRecords = 0;
  deadBytes = 0;
  #state: State = { kind: "unsealed", heads: new HeadWriter(), dataCrc: 0 };

  constructor(host: SegmentHost, number: number) {
    this.number = number;
    this.outline = new OutlineWriter(number);
    this.file = new SegmentFile(host, number);
  }

  /** Loads the directory. Only an unsealed segment without an outline is read in full. @throws {BackendError} */
  async load(descriptor: Buffer, pieces: readonly OutlinePiece[] = []): Promise<void> {
    const { isSealed, dataBytes, headsBytes, headsCrc, crc, dead, ...size } = decodeDescriptor(descriptor);
    const { directory, heads, dataCrc } = decodeOutline(pieces);
    await this.file.open(isSealed ? dataBytes + headsBytes + directoryBytes(size) : dataBytes);
    if (isSealed) {
      this.#state = { kind: "sealed", headsBytes, headsCrc, directoryCrc: crc };
      this.directory = SegmentDirectory.decode(await this.#readDirectory(dataBytes + headsBytes, crc), size);
    } else if (directory.dataBytes === dataBytes && dataCrc === crc) {
      this.#state = { kind: "unsealed", heads, dataCrc };
      this.directory = directory;
    } else {
      const records = await this.#readChecked("its records", { start: 0, end: dataBytes, crc });
      for (const block of cutBlocks(records)) this.#index(block, true);
      freeBuffer(records);
    }
    this.outline.adopt(pieces, size.records);
    for (const ordinal of dead.without(this.dead)) this.remove(ordinal);
  }

  /** The operations that make the stored outline match `describe`. */
  updateOutline(): LevelOperation[] {
    const state = this.#state;
    return state.kind === "sealed"
      ? this.outline.remove()
      : this.outline.update({ ...state, directory: this.directory });
  }

  describe(): Buffer {
    const state = this.#state;
    const { dataBytes, records, blocks } = this.directory;
    const numbers =
      state.kind === "sealed"
        ? [1, dataBytes, records, blocks, state.headsBytes, state.headsCrc, state.directoryCrc]
        : [0, dataBytes, records, 0, 0, 0, state.dataCrc];
    const fields = Buffer.allocUnsafe(bitmapAt);
    for (const [at, number] of numbers.entries()) fields.writeUInt32LE(number, 4 * at);
    return Buffer.concat([fields, this.dead.bytes]);
  }

  get isSealed(): boolean {
    return this.#state.kind === "sealed";
  }

  get liveBytes(): number {
    return this.directory.dataBytes - this.deadBytes;
  }

  get liveRecords(): number {
    return this.directory.records - this.deadRecords;
  }

  /** Adds whole records, as a new block or to the last one. The bytes must not change afterwards. */
  append(records: Buffer, isNewBlock: boolean): void {
    this.#index(records, isNewBlock);
    this.file.append(records);
  }

  #index(records: Buffer, isNewBlock: boolean): void {
    const state = this.#state;
    assert(state.kind === "unsealed", "nothing is appended to a sealed segment");
    this.directory.append(records, isNewBlock);
    state.dataCrc = checksumRecords(records, state.dataCrc);
    for (let offset = 0; offset < records.length; offset = recordEnd(records, offset)) state.heads.add(records, offset);
  }

  /** Appends the heads and the directory. */
  seal(): void {
    const state = this.#state;
    assert(state.kind === "unsealed", "a segment is sealed once");
    let headsCrc = 0;
    for (const chunk of state.heads.chunks) {
      headsCrc = crc32(chunk, headsCrc);
      this.file.append(chunk);
    }
    const directory = this.directory.encode();
    this.file.append(directory);
    // Decoding the directory again frees the spare capacity of its arrays.
    this.directory = SegmentDirectory.decode(directory, this.directory);
    this.#state = { kind: "sealed", headsBytes: state.heads.byteLength, headsCrc, directoryCrc: crc32(directory) };
  }

  /** Marks a live record as removed, and returns its size. */
  remove(ordinal: number): number {
    assert(ordinal >= 0 && ordinal < this.directory.records && !this.dead.has(ordinal), "a removed record is live");
    const bytes = this.directory.start(ordinal + 1) - this.directory.start(ordinal);
    this.dead.add(ordinal, this.directory.records);
    this.deadRecords++;
    this.deadBytes += bytes;
    return bytes;
  }

  /**
   * Reads and verifies the blocks [first, end). The result has its own ArrayBuffer.
   * @throws {BackendError}
   */
  async readBlocks(first: number, end: number, source?: ReadOnlyFile): Promise<Buffer> {
    const { directory } = this;
    const start = directory.blockStart(first);
    const bytes = Buffer.allocUnsafeSlow(directory.blockStart(end) - start);
    // The last block's checksum is taken now, because an append may change it during the read.
    const lastCrc = directory.blockCrc(end - 1);
    await this.file.read(bytes, start, source);
    for (let block = first; block < end; block++) {
      const isLast = block === end - 1;
      const from = directory.blockStart(block) - start;
      const found = checksumRecords(
        bytes.subarray(from, isLast ? bytes.length : directory.blockStart(block + 1) - start),
      );
      if (found === (isLast ? lastCrc : directory.blockCrc(block))) continue;
      throw this.file.damaged(`checksum mismatch in the block at offset ${start + from}`);
    }
    return bytes;
  }

  /** The heads of all records, including removed ones, in memory of their own. @throws {BackendError} */
  async readHeads(source?: ReadOnlyFile): Promise<Buffer> {
    const state = this.#state;
    if (state.kind === "unsealed") return Buffer.concat(state.heads.chunks);
    const start = this.directory.dataBytes;
    return this.#readChecked("its keys", { start, end: start + state.headsBytes, crc: state.headsCrc, source });
  }

  get live(): LiveRecords {
    const { directory, dead } = this;
    return { directory, dead, records: directory.records, blocks: directory.blocks };
  }

  /** Checks all but the blocks without live records, through `source` if that is given. @throws {BackendError} */
  async verify(source?: ReadOnlyFile, live = this.live): Promise<void> {
    for (const [first, end] of liveRuns(live)) freeBuffer(await this.readBlocks(first, end, source));
    const state = this.#state;
    if (state.kind === "unsealed") return;
    freeBuffer(await this.readHeads(source));
    await this.#readDirectory(this.directory.dataBytes + state.headsBytes, state.directoryCrc, source);
  }

  #readDirectory(start: number, crc: number, source?: ReadOnlyFile): Promise<Buffer> {
    return this.#readChecked("its directory", { start, end: this.file.byteLength, crc, source });
  }

  async #readChecked(what: string, { start, end, crc, source }: CheckedRange): Promise<Buffer> {
    const bytes = Buffer.allocUnsafeSlow(end - start);
    await this.file.read(bytes, start, source);
    if (crc32(bytes) !== crc) throw this.file.damaged(`checksum mismatch in ${what}`);
    return bytes;
  }
}
