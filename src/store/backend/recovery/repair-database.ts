// Repairs a LevelDB after a power failure, so that LevelDB reads it correctly.
//
// LevelDB syncs its tables and its manifest, but neither finished logs nor the first manifest of a new database. After
// a power failure any unsynced page may be missing while later ones are there, and LevelDB skips the gap: it would
// apply changes without the earlier ones. So everything after the first gap is cut off. It was not durable, and is
// replayed from the member's WAL.
import { type Disk, isMissingFile, isUnreadable, type ReadOnlyDisk, writeFile } from "../../../platform/base/index.ts";
import { ContiguousBatches } from "./batches.ts";
import { findLiveFiles, listContent } from "./live-files.ts";
import { isUnfinishedAppend } from "./log-records.ts";

interface RepairResult {
  /** The number of bytes that were truncated from LevelDB's logs. */
  readonly droppedBytes: number;
}

/**
 * Truncates a database's files so that LevelDB finds its changes up to some batch, and none after it. A database whose
 * creation was interrupted is removed.
 * @param wasComplete - The database is known to have been durable, so no crash explains a missing manifest.
 * @throws {BackendError} "corrupt" if there is data, but no valid manifest
 */
export async function repairDatabase(disk: Disk, path: string, { wasComplete = false } = {}): Promise<RepairResult> {
  const files = await findLiveFiles(disk, path, { wasComplete });
  if (files === undefined) {
    const names = await listContent(disk, path);
    if (names.length > 0) await removeIncomplete(disk, path, names);
    return { droppedBytes: 0 };
  }
  const { name, end, fileBytes } = files.manifest;
  if (end < fileBytes) await truncate(disk, `${path}/${name}`, end);
  await setCurrent(disk, path, name);
  return cutLogs(disk, path, files.logs);
}

/** Describes where a repair would cut off more than an unfinished append. Changes nothing. */
export async function findGap(disk: ReadOnlyDisk, path: string): Promise<string | undefined> {
  const files = await findLiveFiles(disk, path);
  if (files === undefined) return undefined;
  const { manifest, logs } = files;
  const describe = (name: string, end: number): string =>
    `damage or a power failure has left a gap in ${name} at offset ${end}`;
  if (manifest.hasGap) return describe(manifest.name, manifest.end);
  const contiguous = new ContiguousBatches();
  for (const name of logs) {
    const bytes = await disk.readFile(`${path}/${name}`);
    const validEnd = contiguous.read(bytes);
    if (!isUnfinishedAppend(bytes, validEnd)) return describe(name, validEnd);
  }
  return undefined;
}

/**
 * Removes a database whose creation was interrupted. It holds no data: LevelDB accepts changes only once a manifest is
 * durable. CURRENT is removed last, as it marks the database.
 */
async function removeIncomplete(disk: Disk, path: string, names: readonly string[]): Promise<void> {
  for (const name of names.filter((one) => one !== "CURRENT")) await disk.remove(`${path}/${name}`);
  await disk.syncDirectory(path);
  if (!names.includes("CURRENT")) return;
  await disk.remove(`${path}/CURRENT`);
  await disk.syncDirectory(path);
}

async function setCurrent(disk: Disk, path: string, manifest: string): Promise<void> {
  const current = `${path}/CURRENT`;
  const bytes = Buffer.from(`${manifest}\n`);
  const found = await disk.readFile(current).catch((error: unknown): undefined => {
    if (!isMissingFile(error) && !isUnreadable(error)) throw error;
  });
  if (!found?.equals(bytes)) await writeFile(disk, current, bytes);
}

/** Cuts the logs off after the last batch that has no gap before it. */
async function cutLogs(disk: Disk, path: string, logs: readonly string[]): Promise<RepairResult> {
  const contiguous = new ContiguousBatches();
  let droppedBytes = 0;
  for (const name of logs) {
    const bytes = await disk.readFile(`${path}/${name}`);
    const end = contiguous.read(bytes);
    if (end === bytes.length) continue;
    droppedBytes += bytes.length - end;
    await truncate(disk, `${path}/${name}`, end);
  }
  return { droppedBytes };
}

async function truncate(disk: Disk, path: string, length: number): Promise<void> {
  const file = await disk.open(path, "existing");
  try {
    await file.truncate(length);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Writes CURRENT of an open database again. */
export async function renewCurrent(disk: Disk, path: string): Promise<void> {
  const files = await findLiveFiles(disk, path);
  if (files !== undefined) await writeFile(disk, `${path}/CURRENT`, Buffer.from(`${files.manifest.name}\n`));
}
