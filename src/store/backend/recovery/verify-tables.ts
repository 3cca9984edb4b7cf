// Verifies the checksums in LevelDB's tables. LevelDB does not, and it aborts the process on some damaged blocks, so a
// member would exit at every start instead of rebuilding its backend.
//
// A table is a sequence of blocks, followed by a footer of 48 bytes. A handle is the offset and the size of a block, as
// varints. The footer has the handles of two index blocks, zeros, and a magic number. These two have the handles of all
// other blocks as their values.
//
//   block   its content; u8 compression, 1 for Snappy; u32 masked CRC-32C of both
//   index   entries; the u32 offsets of some of them; the u32 number of these offsets
//   entry   as varints, the bytes that its key shares with the previous one, the other bytes of the key, and the bytes
//           of the value; the rest of the key; the value
import { isMissingFile, isUnreadable, type ReadOnlyDisk } from "../../../platform/base/index.ts";
import { BackendError } from "../backend-error.ts";
import { isTable } from "../database-files.ts";
import { maskedCrc } from "./log-records.ts";
import { readManifest } from "./manifest.ts";
import { decompress } from "./snappy.ts";
import { Varints } from "./varints.ts";

const footerBytes = 48;
const trailerBytes = 5;
const magic = Buffer.from("57fb808b247547db", "hex");

interface Handle {
  readonly offset: number;
  readonly size: number;
}

/**
 * Verifies the tables that the current manifest lists; others were being written or removed. It is left to LevelDB to
 * report a missing file or an invalid manifest.
 * @throws {BackendError} "corrupt"
 */
export async function verifyTables(disk: ReadOnlyDisk, path: string): Promise<void> {
  const names = (await disk.readDirectory(path)).map(({ name }) => name);
  const tables = new Map(names.filter(isTable).map((name) => [Number.parseInt(name, 10), name]));
  if (!names.includes("CURRENT")) return;
  const current = (await disk.readFile(`${path}/CURRENT`)).toString("latin1").trimEnd();
  if (!names.includes(current)) return;
  const manifest = readManifest(await disk.readFile(`${path}/${current}`), (table) => tables.has(table));
  for (const [number, name] of tables) {
    if (!manifest?.tables.has(number)) continue;
    const offset = await disk.readFile(`${path}/${name}`).then(findDamage, (error: NodeJS.ErrnoException) => {
      if (!isUnreadable(error) && !isMissingFile(error)) throw error;
      // A missing table is not damage, because an open database removes tables after merging them.
      return error.code === "ENOENT" ? undefined : 0;
    });
    if (offset !== undefined) throw new BackendError("corrupt", `${path}/${name} is damaged at offset ${offset}`);
  }
}

/** The offset of a damaged block or footer, if the table has one. */
export function findDamage(table: Buffer): number | undefined {
  const footerAt = Math.max(0, table.length - footerBytes);
  if (table.length < footerBytes || !table.subarray(-magic.length).equals(magic)) return footerAt;
  const isWithin = ({ offset, size }: Handle): boolean => offset + size + trailerBytes <= footerAt;
  const isIntact = ({ offset, size }: Handle): boolean =>
    isWithin({ offset, size }) && maskedCrc(table, offset, offset + size + 1) === table.readUInt32LE(offset + size + 1);
  const footer = new Varints(table.subarray(footerAt));
  for (const index of [readHandle(footer), readHandle(footer)]) {
    if (!isIntact(index)) return isWithin(index) ? index.offset : footerAt;
    const stored = table.subarray(index.offset, index.offset + index.size);
    const isCompressed = table[index.offset + index.size] === 1;
    const damaged = readIndex(isCompressed ? decompress(stored) : stored).find((block) => !isIntact(block));
    if (damaged !== undefined) return damaged.offset;
  }
  return undefined;
}

function readHandle(numbers: Varints): Handle {
  return { offset: numbers.next(), size: numbers.next() };
}

function* readIndex(block: Buffer): Generator<Handle> {
  const entriesEnd = block.length - 4 * (1 + block.readUInt32LE(block.length - 4));
  for (const numbers = new Varints(block); numbers.at < entriesEnd; ) {
    numbers.next();
    const keyBytes = numbers.next();
    numbers.next();
    numbers.at += keyBytes;
    yield readHandle(numbers);
  }
}
