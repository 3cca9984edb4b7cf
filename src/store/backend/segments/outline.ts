// The outline of an unsealed segment is its directory and heads, which its file does not have yet. With it, damage in
// the file affects only that block. It is stored in LevelDB in pieces, in the same batches as the descriptor:
//
//   key     0x70, the segment's number, and the ordinal of the piece's first record; u32, big-endian
//   value   0   CRC-32 of the key and of the bytes after this field; u32, little-endian, as the next four
//           4   first block, which may be the last one of the previous piece
//           8   number of records      12  number of blocks      16  CRC-32 of the segment's records up to here
//           20  that part of the directory, then the heads
//
// The keys are in no bucket. Release 1.1 neither writes nor deletes them, so an outline counts only if it matches the
// descriptor.
import { crc32 } from "node:zlib";
import type { LevelOperation, LevelPort } from "../level-port.ts";
import { directoryBytes, SegmentDirectory } from "./directory.ts";
import { HeadWriter } from "./heads.ts";

const prefix = 0x70;
const keyBytes = 9;
const headerBytes = 20;
/** A smaller piece is replaced by the next one, which limits their number if each batch has few records. */
const pieceBytesMin = 512;

export type OutlinePiece = readonly [key: Buffer, value: Buffer];

export interface Outline {
  readonly directory: SegmentDirectory;
  readonly heads: HeadWriter;
  readonly dataCrc: number;
}

export async function readOutlinePieces(level: Pick<LevelPort, "iterate">): Promise<OutlinePiece[]> {
  const iterator = level.iterate({ gte: Buffer.of(prefix), lt: Buffer.of(prefix + 1) });
  const pieces: OutlinePiece[] = [];
  try {
    for (let some = await iterator.nextv(1_000); some.length > 0; some = await iterator.nextv(1_000))
      pieces.push(...some);
  } finally {
    await iterator.close();
  }
  return pieces;
}

export function isOutlineKey(key: Buffer): boolean {
  return key[0] === prefix && key.length === keyBytes;
}

/** Groups pieces by their segment's number. Other key-values are ignored. */
export function groupPieces(pairs: readonly OutlinePiece[]): Map<number, OutlinePiece[]> {
  const pieces = pairs.filter(([key]) => isOutlineKey(key));
  return Map.groupBy(pieces, ([key]) => key.readUInt32BE(1));
}

/** Joins the pieces of one segment, in key order, up to the first that is damaged or missing. */
export function decodeOutline(pieces: readonly OutlinePiece[]): Outline {
  const outline = { directory: new SegmentDirectory(), heads: new HeadWriter(), dataCrc: 0 };
  for (const [key, value] of pieces) {
    if (value.length < headerBytes || value.readUInt32LE() !== checksum(key, value)) break;
    if (key.readUInt32BE(5) !== outline.directory.records) break;
    const size = { records: value.readUInt32LE(8), blocks: value.readUInt32LE(12) };
    const part = Buffer.alloc(directoryBytes(size));
    value.copy(part, 0, headerBytes);
    outline.directory.extend(SegmentDirectory.decode(part, size), value.readUInt32LE(4));
    outline.heads.addEncoded(value.subarray(headerBytes + part.length));
    outline.dataCrc = value.readUInt32LE(16);
  }
  return outline;
}

function checksum(key: Buffer, value: Buffer): number {
  return crc32(value.subarray(4), crc32(key));
}

/** Keeps the stored pieces of one segment up to date. */
export class OutlineWriter {
  readonly #number: number;
  /** The first ordinal of each stored piece. */
  readonly #firsts = new Set<number>();
  #storedRecords = 0;
  /** Where the next piece begins. */
  #from = { records: 0, blocks: 0, headsBytes: 0 };

  constructor(number: number) {
    this.#number = number;
  }

  /** Takes over the pieces of an earlier process, whose segment no longer grows. */
  adopt(pieces: readonly OutlinePiece[], records: number): void {
    for (const [key] of pieces) this.#firsts.add(key.readUInt32BE(5));
    this.#storedRecords = records;
  }

  update({ directory, heads, dataCrc }: Outline): LevelOperation[] {
    const { records, blocks } = directory;
    if (records === this.#storedRecords) return [];
    const from = this.#from;
    const key = this.#key(from.records);
    const value = Buffer.concat([
      Buffer.allocUnsafe(headerBytes),
      directory.encode(from),
      ...heads.after(from.headsBytes),
    ]);
    const fields = [from.blocks, records - from.records, blocks - from.blocks, dataCrc];
    for (const [at, field] of fields.entries()) value.writeUInt32LE(field, 4 + 4 * at);
    value.writeUInt32LE(checksum(key, value));
    this.#firsts.add(from.records);
    this.#storedRecords = records;
    if (value.length >= pieceBytesMin) this.#from = { records, blocks: blocks - 1, headsBytes: heads.byteLength };
    return [{ type: "put", key, value }];
  }

  remove(): LevelOperation[] {
    const keys = [...this.#firsts].map((first) => this.#key(first));
    this.#firsts.clear();
    return keys.map((key) => ({ type: "del", key }));
  }

  #key(first: number): Buffer {
    const key = Buffer.allocUnsafe(keyBytes);
    key[0] = prefix;
    key.writeUInt32BE(this.#number, 1);
    key.writeUInt32BE(first, 5);
    return key;
  }
}
