// The key index of a stopped member, for its next start: `key-index` in the store's directory, numbers little-endian.
//
//   0    "keyindex"
//   8    f64  index, term        of the last log entry in its store
//   24   f64  count              number of blocks
//   32   f64  bytes              size of each block
//        u32  CRC-32             of everything before
//        the blocks, one after the other: see `src/store/mvcc/saved-index.ts`
//        u32  CRC-32             of the blocks
//
// It exists only while no member runs, and is not required. It is not synced: after a power loss a partial file has a
// wrong checksum, and a store that has lost data, or was used by another version, has another log position.
import { crc32 } from "node:zlib";
import type { Disk, DiskFile, Logger } from "../../../platform/base/index.ts";
import type { ConsistentIndex } from "../../../store/backend/index.ts";
import type { Store } from "../../../store/mvcc/index.ts";

const name = "key-index";
const magic = Buffer.from("keyindex");
const countAt = 24;
const lengthsAt = 32;
const sumBytes = 4;

export class IndexFile {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #logger: Pick<Logger, "warn">;

  /** @param dir the store's directory, which must exist */
  constructor(disk: Disk, dir: string, logger: Pick<Logger, "warn">) {
    this.#disk = disk;
    this.#path = `${dir}/${name}`;
    this.#logger = logger;
  }

  /**
   * Saves the index of a closed store with everything committed. If it cannot be written, the next startup works
   * without it.
   */
  async save(store: Pick<Store, "saveIndex">, position: ConsistentIndex): Promise<void> {
    try {
      const blocks = await store.saveIndex();
      if (blocks === undefined) return;
      const file = await this.#disk.open(this.#path, "create");
      try {
        await writeBlocks(file, position, blocks);
      } finally {
        await file.close();
      }
    } catch (error) {
      this.#warn("failed to save the key index", error);
      await this.#disk.remove(this.#path).catch(() => undefined);
    }
  }

  /** Removes the file. Returns its blocks, each with its own memory, if they belong to the current store. */
  async take(position: ConsistentIndex): Promise<readonly Buffer[] | undefined> {
    if (!(await this.#disk.exists(this.#path))) return undefined;
    let blocks: readonly Buffer[] | undefined;
    try {
      const file = await this.#disk.open(this.#path, "existing");
      try {
        blocks = await readBlocks(file, position);
      } finally {
        await file.close();
      }
    } catch (error) {
      this.#warn("failed to read the saved key index", error);
    }
    await this.#disk.remove(this.#path);
    return blocks;
  }

  #warn(message: string, error: unknown): void {
    this.#logger.warn(message, { path: this.#path, error: String(error) });
  }
}

async function writeBlocks(file: DiskFile, { index, term }: ConsistentIndex, blocks: readonly Buffer[]): Promise<void> {
  const head = Buffer.alloc(lengthsAt + 8 * blocks.length + sumBytes);
  magic.copy(head);
  const numbers = [index, term, blocks.length, ...blocks.map(({ length }) => length)];
  for (const [at, number] of numbers.entries()) head.writeDoubleLE(number, magic.length + 8 * at);
  const headEnd = head.length - sumBytes;
  head.writeUInt32LE(crc32(head.subarray(0, headEnd)), headEnd);
  await file.write(head, 0);
  let at = head.length;
  let sum = 0;
  for (const block of blocks) {
    await file.write(block, at);
    sum = crc32(block, sum);
    at += block.length;
  }
  const end = Buffer.alloc(sumBytes);
  end.writeUInt32LE(sum);
  await file.write(end, at);
}

/** undefined: for another log position, or incomplete. */
async function readBlocks(file: DiskFile, { index, term }: ConsistentIndex): Promise<readonly Buffer[] | undefined> {
  const fileBytes = await file.size();
  const read = async (position: number, bytes: number): Promise<Buffer | undefined> => {
    if (position + bytes > fileBytes) return undefined;
    const into = Buffer.allocUnsafeSlow(bytes);
    return (await file.read(into, position)) === bytes ? into : undefined;
  };
  const begin = await read(0, lengthsAt);
  if (begin === undefined || magic.compare(begin, 0, magic.length) !== 0) return undefined;
  const count = begin.readDoubleLE(countAt);
  if (!Number.isSafeInteger(count) || count < 0) return undefined;
  const headBytes = lengthsAt + 8 * count + sumBytes;
  const head = await read(0, headBytes);
  const headEnd = headBytes - sumBytes;
  if (head?.readUInt32LE(headEnd) !== crc32(head?.subarray(0, headEnd) ?? "")) return undefined;
  const isItsOwn = head.readDoubleLE(8) === index && head.readDoubleLE(16) === term;
  if (!isItsOwn) return undefined;
  const blocks: Buffer[] = [];
  let at = headBytes;
  let sum = 0;
  for (let n = 0; n < count; n++) {
    const block = await read(at, head.readDoubleLE(lengthsAt + 8 * n));
    if (block === undefined) return undefined;
    sum = crc32(block, sum);
    at += block.length;
    blocks.push(block);
  }
  const end = await read(at, sumBytes);
  return end?.readUInt32LE() === sum && at + sumBytes === fileBytes ? blocks : undefined;
}
