// Reads a LevelDB without opening it, which would change its files.
import {
  freeBuffer,
  isMissingFile,
  isUnreadable,
  memoryPageBytes,
  type ReadOnlyDisk,
  type ReadOnlyFile,
} from "../../../platform/base/index.ts";
import { BackendError } from "../backend-error.ts";
import { isLog, isTable } from "../database-files.ts";
import { ContiguousBatches, compareVersions, readChanges } from "./batches.ts";
import { findLiveFiles, type LiveFiles, listContent } from "./live-files.ts";
import { scanRecords } from "./log-records.ts";
import { type LevelVersion, readTable } from "./table.ts";

const chunkEntriesMax = 256;
const chunkBytesMax = 256 << 10;

interface ReadDatabaseOptions {
  /** See `findLiveFiles`. */
  readonly wasComplete?: boolean;
  /** Stops after this key. */
  readonly lastKey?: Buffer;
  /**
   * Makes the reader report damage and continue. It skips bad blocks and records, reads logs past a gap, and uses all
   * files if no manifest is intact. The result may then lack keys, and have older values and deleted keys: only the
   * sums in the root record can show that a bucket is right. A torn last record is reported too.
   */
  readonly onDamage?: ((description: string) => void) | undefined;
}

interface Source extends ReadDatabaseOptions {
  readonly disk: ReadOnlyDisk;
  readonly path: string;
}

/** The position in a table, or in the sorted changes of the logs. */
interface Cursor {
  version: LevelVersion;
  readonly rest: Iterator<LevelVersion>;
}

/**
 * Yields, in key order and in chunks, the key-values that opening the database would find. The logs are in memory, and
 * the tables whose range includes the current key. Nobody may write to the database meanwhile.
 * @throws {BackendError} "corrupt"; or the disk's error
 */
export async function* readDatabase(
  disk: ReadOnlyDisk,
  path: string,
  options: ReadDatabaseOptions = {},
): AsyncGenerator<(readonly [key: Buffer, value: Buffer])[], void> {
  const source = {
    ...options,
    path,
    disk: options.onDamage === undefined ? disk : skipBadSectors(disk, options.onDamage),
  };
  const { tables, logs } = await chooseFiles(source);
  const lastKey = options.lastKey?.toString("latin1");
  const isWanted = (key: string): boolean => lastKey === undefined || key <= lastKey;
  const unopened = tables
    .filter(({ firstKey }) => isWanted(firstKey))
    .sort((a, b) => (a.firstKey < b.firstKey ? 1 : -1));
  const cursors: Cursor[] = [];
  const advance = (rest: Iterator<LevelVersion>): void => {
    const { done, value: version } = rest.next();
    if (done || !isWanted(version.key)) return;
    // The cursors are in descending order, and mostly the same one stays last.
    let at = cursors.length;
    for (; at > 0 && compareVersions(cursors[at - 1]!.version, version) < 0; at--) cursors[at] = cursors[at - 1]!;
    cursors[at] = { version, rest };
  };
  const logged = readChanges(await readBatches(source, logs)).filter(({ key }) => isWanted(key));
  advance([...logged].sort(compareVersions).values());
  let chunk: (readonly [Buffer, Buffer])[] = [];
  let chunkBytes = 0;
  let previousKey: string | undefined;
  while (cursors.length > 0 || unopened.length > 0) {
    if (unopened.length > 0 && (cursors.length === 0 || unopened.at(-1)!.firstKey <= cursors.at(-1)!.version.key)) {
      advance(await openTable(source, unopened.pop()!.name));
      continue;
    }
    const { version, rest } = cursors.pop()!;
    advance(rest);
    const value = version.key === previousKey ? undefined : version.value;
    previousKey = version.key;
    if (value === undefined) continue;
    chunk.push([Buffer.from(version.key, "latin1"), value]);
    chunkBytes += value.length;
    if (chunk.length < chunkEntriesMax && chunkBytes < chunkBytesMax) continue;
    yield chunk;
    chunk = [];
    chunkBytes = 0;
  }
  if (chunk.length > 0) yield chunk;
}

function report({ onDamage }: Source, description: string): void {
  if (onDamage === undefined) throw new BackendError("corrupt", description);
  onDamage(description);
}

async function chooseFiles(source: Source): Promise<Pick<LiveFiles, "tables" | "logs">> {
  const { disk, path, onDamage } = source;
  try {
    const files = await findLiveFiles(disk, path, source);
    if (files === undefined) return { tables: [], logs: [] };
    const { name, end, fileBytes } = files.manifest;
    if (onDamage === undefined || end === fileBytes) return files;
    onDamage(`${path}/${name} is damaged or incomplete at offset ${end}`);
  } catch (error) {
    if (!(error instanceof BackendError)) throw error;
    report(source, error.message);
  }
  const names = await listContent(disk, path);
  return { tables: names.filter(isTable).map((name) => ({ name, firstKey: "" })), logs: names.filter(isLog) };
}

async function readBatches({ disk, path, onDamage }: Source, logs: readonly string[]): Promise<Buffer[]> {
  const contiguous = new ContiguousBatches();
  const afterGap: Buffer[] = [];
  for (const name of logs) {
    const bytes = await disk.readFile(`${path}/${name}`);
    const end = contiguous.read(bytes);
    if (onDamage === undefined || end === bytes.length) continue;
    onDamage(`${path}/${name} is damaged or incomplete at offset ${end}`);
    for (const { data } of scanRecords(bytes, end)) afterGap.push(data);
  }
  return contiguous.batches.concat(afterGap);
}

async function openTable(source: Source, name: string): Promise<Iterator<LevelVersion>> {
  const path = `${source.path}/${name}`;
  let bytes: Buffer;
  try {
    bytes = await source.disk.readFile(path);
  } catch (error) {
    if (!isMissingFile(error)) throw error;
    report(source, `${path} is missing`);
    return [].values();
  }
  const { versions, damaged } = readTable(bytes);
  for (const offset of new Set(damaged)) report(source, `${path} is damaged at offset ${offset}`);
  return (function* () {
    yield* versions;
    freeBuffer(bytes);
  })();
}

/** Returns zeros for the pages of a file that the medium cannot supply. */
export function skipBadSectors(disk: ReadOnlyDisk, onDamage: (description: string) => void): ReadOnlyDisk {
  const ignoreUnreadable = (error: unknown): undefined => {
    if (!isUnreadable(error)) throw error;
  };
  const open = async (path: string): Promise<ReadOnlyFile> => {
    const file = await disk.open(path, "existing").catch(ignoreUnreadable);
    const size = async (): Promise<number> => (await file?.size().catch(ignoreUnreadable)) ?? 0;
    const read = async (into: Buffer, position: number): Promise<number> => {
      const count = await file?.read(into, position).catch(ignoreUnreadable);
      if (count !== undefined) return count;
      onDamage(`${path} cannot be read completely`);
      const bytes = into.subarray(0, Math.max(0, (await size()) - position)).fill(0);
      for (let at = 0; at < bytes.length; at += memoryPageBytes) {
        await file?.read(bytes.subarray(at, at + memoryPageBytes), position + at).catch(ignoreUnreadable);
      }
      return bytes.length;
    };
    return { read, size, close: async () => file?.close() };
  };
  const readFile = async (path: string): Promise<Buffer> => {
    const whole = await disk.readFile(path).catch(ignoreUnreadable);
    if (whole !== undefined) return whole;
    const file = await open(path);
    const bytes = Buffer.alloc(await file.size());
    await file.read(bytes, 0).finally(() => file.close());
    return bytes;
  };
  return { open, readFile, readDirectory: (path) => disk.readDirectory(path) };
}
