// Converts LevelDB's logs to tables before it opens them. LevelDB would do the same, but if it cannot open or read a
// log, it ignores the error, drops the rest and deletes the file. Its binding has no option against that.
import type { Disk } from "../../../platform/base/index.ts";
import { BackendError } from "../backend-error.ts";
import { ContiguousBatches, compareVersions, readChanges } from "./batches.ts";
import { findLiveFiles, formatTableName, listContent, parseFileNumber } from "./live-files.ts";
import { isUnfinishedAppend } from "./log-records.ts";
import { encodeManifest, type FlushedTable } from "./manifest.ts";
import { encodeKey, type LevelVersion, writeTable } from "./table.ts";

/** The changes of one table are sorted and encoded in one tick of the event loop. */
const tableChangesMax = 8_192;
const tableBytesMax = 2 << 20;
/** A longer manifest is always rewritten. To read it, LevelDB would keep every table of its history in memory. */
const manifestBytesMax = 1 << 20;

/**
 * The database must be closed. A rename of its manifest makes the change, so an error or a crash loses nothing.
 * @throws {BackendError} "corrupt" if the logs have a gap; or the disk's error
 */
export async function flushLogs(disk: Disk, path: string): Promise<void> {
  const files = await findLiveFiles(disk, path);
  if (files === undefined) return;
  const { manifest, logs } = files;
  const contiguous = new ContiguousBatches();
  for (const name of logs) {
    const bytes = await disk.readFile(`${path}/${name}`);
    const end = contiguous.read(bytes);
    if (!isUnfinishedAppend(bytes, end))
      throw new BackendError("corrupt", `${path}/${name} is damaged at offset ${end}`);
  }
  if (contiguous.batches.length === 0 && manifest.fileBytes <= manifestBytesMax) return;
  const firstNumber = Math.max(manifest.nextFile, parseFileNumber((await listContent(disk, path)).at(-1)!) + 1);
  const tables: FlushedTable[] = [];
  let { lastSequence } = manifest;
  try {
    for (const slice of sliceChanges(contiguous.batches)) {
      lastSequence = Math.max(lastSequence, slice.at(-1)!.sequence);
      const versions = slice.sort(compareVersions).filter(({ key }, at) => key !== slice[at - 1]?.key);
      const bytes = Buffer.concat([...writeTable(versions)]);
      const number = firstNumber + tables.length;
      tables.push({
        number,
        bytes: bytes.length,
        firstKey: encodeKey(versions[0]!),
        lastKey: encodeKey(versions.at(-1)!),
      });
      await writeNew(disk, `${path}/${formatTableName(number)}`, bytes);
    }
  } catch (error) {
    // The disk may be full. LevelDB removes any table that remains.
    for (const { number } of tables) await disk.remove(`${path}/${formatTableName(number)}`).catch(() => undefined);
    throw error;
  }
  await disk.syncDirectory(path);
  // LevelDB removes a leftover file with this name.
  const unfinished = `${path}/000000.dbtmp`;
  if (await disk.exists(unfinished)) await disk.remove(unfinished);
  await writeNew(
    disk,
    unfinished,
    encodeManifest(manifest, tables, { logNumber: firstNumber + tables.length, lastSequence }),
  );
  await disk.rename(unfinished, `${path}/${manifest.name}`);
  await disk.syncDirectory(path);
}

async function writeNew(disk: Disk, path: string, bytes: Buffer): Promise<void> {
  const file = await disk.open(path, "create");
  await file
    .write(bytes, 0)
    .then(() => file.sync())
    .finally(() => file.close());
}

function* sliceChanges(batches: readonly Buffer[]): Generator<LevelVersion[], void> {
  let slice: LevelVersion[] = [];
  let bytes = 0;
  for (const version of readChanges(batches)) {
    slice.push(version);
    bytes += version.key.length + (version.value?.length ?? 0);
    if (slice.length < tableChangesMax && bytes < tableBytesMax) continue;
    yield slice;
    slice = [];
    bytes = 0;
  }
  if (slice.length > 0) yield slice;
}
