// Repairs a LevelDB after a power failure, so that LevelDB reads it correctly.
//
// LevelDB syncs its tables and its manifest, but neither finished logs nor the first manifest of a new database. After
// a power failure any unsynced page may be missing while later ones are there, and LevelDB skips the gap: it would
// apply changes without the earlier ones. So everything after the first gap is cut off. It was not durable, and is
// replayed from the member's WAL.
import { type Disk, writeFile } from "../../../platform/base/index.ts";
import { BackendError } from "../backend-error.ts";
import { isContent, isTable } from "../database-files.ts";
import { readRecords } from "./log-records.ts";
import { type Manifest, readManifest } from "./manifest.ts";

/** A LevelDB batch starts with its first sequence number (u64) and its number of changes (u32), little-endian. */
const batchHeadBytes = 12;

interface RepairResult {
  /** The number of bytes that were truncated from LevelDB's logs. */
  readonly droppedBytes: number;
}

interface NumberedFile {
  readonly name: string;
  readonly number: number;
}

/**
 * Truncates a database's files so that LevelDB finds its changes up to some batch, and none after it. A database whose
 * creation was interrupted is removed.
 * @param wasComplete - The database is known to have been durable, so no crash explains a missing manifest.
 * @throws {BackendError} "corrupt" if there are tables, and no valid manifest lists them
 */
export async function repairDatabase(disk: Disk, path: string, { wasComplete = false } = {}): Promise<RepairResult> {
  const names = (await disk.readDirectory(path)).map(({ name }) => name).filter(isContent);
  const manifest = await chooseManifest(disk, path, names);
  if (manifest !== undefined) return cutLogs(disk, path, liveLogs(names, manifest));
  // The damage is reported here, because LevelDB would either create a new database and delete the tables, or only
  // report a missing file.
  if (
    (wasComplete && names.length > 0) ||
    names.some(isTable) ||
    (names.includes("CURRENT") && !(await namesManifest(disk, path)))
  ) {
    throw new BackendError("corrupt", `Cannot use the database at ${path}: no manifest is intact`);
  }
  if (names.length > 0) await removeIncomplete(disk, path, names);
  return { droppedBytes: 0 };
}

/** Whether CURRENT contains the name of a manifest. A crash cannot leave other content, so that would be damage. */
async function namesManifest(disk: Disk, path: string): Promise<boolean> {
  return /^MANIFEST-\d+\n$/.test((await disk.readFile(`${path}/CURRENT`)).toString("latin1"));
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

/**
 * Chooses the newest complete manifest, even if CURRENT names an older one. LevelDB syncs a manifest and its tables
 * before it renames CURRENT, and may already have removed files that older manifests list.
 */
async function chooseManifest(disk: Disk, path: string, names: readonly string[]): Promise<Manifest | undefined> {
  const manifests = numbered(names, /^MANIFEST-(\d+)$/).reverse();
  const tables = new Set(numbered(names, /^(\d+)\.(?:ldb|sst)$/).map(({ number }) => number));
  for (const { name } of manifests) {
    const bytes = await disk.readFile(`${path}/${name}`);
    const manifest = readManifest(bytes, (table) => tables.has(table));
    if (manifest === undefined) continue;
    if (manifest.end < bytes.length) await truncate(disk, `${path}/${name}`, manifest.end);
    await setCurrent(disk, path, name);
    return manifest;
  }
  return undefined;
}

async function setCurrent(disk: Disk, path: string, manifest: string): Promise<void> {
  const current = `${path}/CURRENT`;
  const bytes = Buffer.from(`${manifest}\n`);
  if ((await disk.exists(current)) && (await disk.readFile(current)).equals(bytes)) return;
  await writeFile(disk, current, bytes);
}

/** The logs that LevelDB replays, oldest first. */
function liveLogs(names: readonly string[], { logNumber, previousLog }: Manifest): NumberedFile[] {
  return numbered(names, /^(\d+)\.log$/).filter(({ number }) => number >= logNumber || number === previousLog);
}

function numbered(names: readonly string[], pattern: RegExp): NumberedFile[] {
  return names
    .flatMap((name) => {
      const number = pattern.exec(name)?.[1];
      return number === undefined ? [] : [{ name, number: Number(number) }];
    })
    .sort((a, b) => a.number - b.number);
}

/**
 * Cuts the logs off after the last batch that has no gap before it: each log must continue with the sequence number at
 * which the previous one ends. If the first log has no batch, there may be a gap, so the later ones are discarded.
 */
async function cutLogs(disk: Disk, path: string, logs: readonly NumberedFile[]): Promise<RepairResult> {
  const unbroken = new ContiguousBatches();
  let isBroken = false;
  let droppedBytes = 0;
  for (const { name } of logs) {
    const bytes = await disk.readFile(`${path}/${name}`);
    const end: number = isBroken ? 0 : unbroken.read(bytes);
    isBroken ||= end < bytes.length || unbroken.next === undefined;
    if (end === bytes.length) continue;
    droppedBytes += bytes.length - end;
    await truncate(disk, `${path}/${name}`, end);
  }
  return { droppedBytes };
}

class ContiguousBatches {
  /** Sequence number expected for the next batch; undefined before the first one. */
  next: bigint | undefined;

  /** Reads batches while their sequence numbers are contiguous, and returns the offset after the last of them. */
  read(log: Buffer): number {
    let end = 0;
    for (const record of readRecords(log)) {
      if (record.data.length < batchHeadBytes) break;
      const sequence = record.data.readBigUInt64LE(0);
      if (this.next !== undefined && sequence !== this.next) break;
      this.next = sequence + BigInt(record.data.readUInt32LE(8));
      end = record.end;
    }
    return end;
  }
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
