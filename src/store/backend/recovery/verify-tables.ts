// Verifies the checksums in LevelDB's files. LevelDB does not verify its tables, and it aborts the process on some
// damaged blocks, so a member would exit at every start instead of rebuilding its backend.
import { freeBuffer, isMissingFile, isUnreadable, type ReadOnlyDisk } from "../../../platform/base/index.ts";
import { BackendError } from "../backend-error.ts";
import { isTable } from "../database-files.ts";
import { findLiveFiles, listContent, parseCurrent, selectFiles } from "./live-files.ts";
import { findRecordDamage } from "./log-records.ts";
import { readManifest } from "./manifest.ts";
import { findDamage } from "./table.ts";

/** One of LevelDB's files fails its checksums, or cannot be read. */
export class DamagedFileError extends BackendError {
  readonly fileName: string;

  constructor(path: string, reason: string, options?: ErrorOptions) {
    super("corrupt", `${path} ${reason}`, options);
    this.fileName = path.slice(path.lastIndexOf("/") + 1);
  }
}

/** Verifies the tables of a closed database. @throws {BackendError} "corrupt" */
export async function verifyTables(disk: ReadOnlyDisk, path: string): Promise<void> {
  for (const { name } of (await findLiveFiles(disk, path))?.tables ?? []) {
    if (!(await verifyFile(disk, { path, name }))) throw new DamagedFileError(`${path}/${name}`, "is missing");
  }
}

/**
 * Verifies CURRENT, the manifest, the tables and the logs of an open database, in this order. It may append to files
 * and replace them meanwhile.
 * @throws {BackendError} "corrupt"
 */
export async function verifyOpenDatabase(disk: ReadOnlyDisk, path: string): Promise<void> {
  for (const name of await listCurrentFiles(disk, path)) {
    if (await verifyFile(disk, { path, name })) continue;
    // A file is removed only after the manifest has dropped it.
    if ((await listCurrentFiles(disk, path)).includes(name))
      throw new DamagedFileError(`${path}/${name}`, "is missing");
  }
}

async function listCurrentFiles(disk: ReadOnlyDisk, path: string): Promise<string[]> {
  for (let missing: string | undefined; ;) {
    const name = parseCurrent(await readIfExists(disk, `${path}/CURRENT`));
    if (name === undefined) throw new DamagedFileError(`${path}/CURRENT`, "is damaged or missing");
    if (name === missing) throw new DamagedFileError(`${path}/${name}`, "is missing");
    const file = await ifExists(`${path}/${name}`, (full) => disk.open(full, "existing"));
    if (file === undefined) {
      // The database gets a new manifest when it is reopened.
      missing = name;
      continue;
    }
    const manifest = await ifExists(`${path}/${name}`, () =>
      readManifest(file, () => true).finally(() => file.close()),
    );
    if (manifest === undefined || manifest.hasGap) throw new DamagedFileError(`${path}/${name}`, "is damaged");
    const { tables, logs } = selectFiles(manifest, await listContent(disk, path));
    return [...tables.map((table) => table.name), ...logs];
  }
}

/** Verifies a table or a log, and returns whether it exists. */
async function verifyFile(disk: ReadOnlyDisk, { path, name }: { path: string; name: string }): Promise<boolean> {
  const bytes = await readIfExists(disk, `${path}/${name}`);
  if (bytes === undefined) return false;
  const offset = isTable(name) ? findDamage(bytes) : findRecordDamage(bytes);
  freeBuffer(bytes);
  if (offset !== undefined) throw new DamagedFileError(`${path}/${name}`, `is damaged at offset ${offset}`);
  return true;
}

function readIfExists(disk: ReadOnlyDisk, path: string): Promise<Buffer | undefined> {
  return ifExists(path, () => disk.readFile(path));
}

function ifExists<Result>(path: string, read: (path: string) => Promise<Result>): Promise<Result | undefined> {
  return read(path).catch((cause: Error) => {
    if (isMissingFile(cause)) return undefined;
    throw isUnreadable(cause) ? new DamagedFileError(path, `is damaged: ${cause.message}`, { cause }) : cause;
  });
}
