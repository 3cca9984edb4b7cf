// A LevelDB table is a sequence of blocks, followed by a footer of 48 bytes. A handle is the offset and the size of a
// block, as varints. The footer has the handles of two index blocks, zeros, and a magic number. The values of the first
// index are the handles of filters, and those of the second are the handles of the data blocks.
//
//   block    its content; u8 compression, 1 for Snappy; u32 masked CRC-32C of both
//   content  entries; the u32 offsets of some that share nothing; the u32 number of these offsets
//   entry    as varints, the bytes that its key shares with the previous one, the other bytes of the key, and the bytes
//            of the value; the rest of the key; the value
//   key      the user's key; u8 1 for a put, 0 for a deletion; u56 sequence number
//
// Fixed-size numbers are little-endian.
import { maskedCrc } from "./log-records.ts";
import { decompress } from "./snappy.ts";
import { encodeVarints, Varints } from "./varints.ts";

const footerBytes = 48;
const trailerBytes = 5;
const magic = Buffer.from("57fb808b247547db", "hex");
const blockBytes = 4 << 10;
export const keySuffixBytes = 8;

/** A put or a deletion. Of those with the same key, the one with the highest sequence number applies. */
export interface LevelVersion {
  /** One character per byte, because strings are compared much faster than buffers. */
  readonly key: string;
  readonly sequence: number;
  readonly value: Buffer | undefined;
}

interface Handle {
  readonly offset: number;
  readonly size: number;
}

/** The offset of a damaged block or footer, if the table has one. */
export function findDamage(table: Buffer): number | undefined {
  return checkBlocks(table).damaged[0];
}

/** The content of the intact blocks in key order, sharing no memory with `table`, and the offsets of the others. */
export function readTable(table: Buffer): { versions: IterableIterator<LevelVersion>; damaged: readonly number[] } {
  const { intact, damaged } = checkBlocks(table);
  return { versions: intact.values().flatMap((handle) => readBlock(table, handle, decodeVersion)), damaged };
}

function checkBlocks(table: Buffer): { intact: Handle[]; damaged: number[] } {
  const footerAt = Math.max(0, table.length - footerBytes);
  const damaged = table.length >= footerBytes && table.subarray(-magic.length).equals(magic) ? [] : [footerAt];
  const check = ({ offset, size }: Handle): boolean => {
    const isWithin = offset + size + trailerBytes <= footerAt;
    if (isWithin && maskedCrc(table, offset, offset + size + 1) === table.readUInt32LE(offset + size + 1)) return true;
    damaged.push(isWithin ? offset : footerAt);
    return false;
  };
  const footer = new Varints(table.subarray(footerAt));
  const [, intact] = [readHandle(footer), readHandle(footer)].map((index) =>
    check(index) ? readBlock(table, index, (_, value) => readHandle(new Varints(value))).filter(check) : [],
  );
  return { intact: intact!, damaged };
}

function readHandle(numbers: Varints): Handle {
  return { offset: numbers.next(), size: numbers.next() };
}

function readBlock<Entry>(table: Buffer, { offset, size }: Handle, decode: (key: string, value: Buffer) => Entry) {
  const stored = table.subarray(offset, offset + size);
  const block = table[offset + size] === 1 ? decompress(stored) : Buffer.from(stored);
  const entriesEnd = block.length - 4 * (1 + block.readUInt32LE(block.length - 4));
  const entries: Entry[] = [];
  let key = "";
  for (const numbers = new Varints(block); numbers.at < entriesEnd;) {
    const sharedBytes = numbers.next();
    const otherBytes = numbers.next();
    const valueBytes = numbers.next();
    const valueAt = numbers.at + otherBytes;
    key = key.slice(0, sharedBytes) + block.toString("latin1", numbers.at, valueAt);
    numbers.at = valueAt + valueBytes;
    entries.push(decode(key, block.subarray(valueAt, numbers.at)));
  }
  return entries;
}

function decodeVersion(key: string, value: Buffer): LevelVersion {
  const end = key.length - keySuffixBytes;
  let sequence = 0;
  for (let at = key.length - 1; at > end; at--) sequence = sequence * 256 + key.charCodeAt(at);
  return { key: key.slice(0, end), sequence, value: key.charCodeAt(end) === 1 ? value : undefined };
}

export function encodeKey({ key, sequence, value }: LevelVersion): Buffer {
  const bytes = Buffer.allocUnsafe(key.length + keySuffixBytes);
  bytes.write(key, "latin1");
  bytes[key.length] = value === undefined ? 0 : 1;
  bytes.writeUIntLE(sequence % 2 ** 48, key.length + 1, 6);
  bytes[key.length + 7] = Math.floor(sequence / 2 ** 48);
  return bytes;
}

/** Yields the parts of a table without compression or filters. The keys must be distinct and in order. */
export function* writeTable(versions: Iterable<LevelVersion>): Generator<Buffer, void> {
  let offset = 0;
  function* emit(writer: BlockWriter): Generator<Buffer, Buffer> {
    const bytes = writer.finish();
    const handle = encodeVarints(offset, bytes.length - trailerBytes);
    offset += bytes.length;
    yield bytes;
    return handle;
  }
  const index = new BlockWriter();
  let block = new BlockWriter();
  const empty = Buffer.alloc(0);
  let key: Buffer = empty;
  for (const version of versions) {
    key = encodeKey(version);
    block.add(key, version.value ?? empty);
    if (block.bytes < blockBytes) continue;
    index.add(key, yield* emit(block));
    block = new BlockWriter();
  }
  if (block.bytes > 0) index.add(key, yield* emit(block));
  yield Buffer.concat([yield* emit(new BlockWriter()), yield* emit(index)], footerBytes - magic.length);
  yield magic;
}

class BlockWriter {
  readonly #parts: Buffer[] = [];
  readonly #offsets = [0];
  bytes = 0;

  add(key: Buffer, value: Buffer): void {
    if (this.bytes > 0) this.#offsets.push(this.bytes);
    const lengths = encodeVarints(0, key.length, value.length);
    this.#parts.push(lengths, key, value);
    this.bytes += lengths.length + key.length + value.length;
  }

  finish(): Buffer {
    const numbers = [...this.#offsets, this.#offsets.length];
    const block = Buffer.concat([...this.#parts, Buffer.alloc(4 * numbers.length + trailerBytes)]);
    for (const [at, number] of numbers.entries()) block.writeUInt32LE(number, this.bytes + 4 * at);
    block.writeUInt32LE(maskedCrc(block, 0, block.length - 4), block.length - 4);
    return block;
  }
}
