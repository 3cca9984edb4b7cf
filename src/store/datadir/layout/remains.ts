// Imports and restores build a member in directories with fixed names, such as `restored` and `<name>.partial`, and
// remove what an interrupted run has left there. An operator may use the same name for something else.
import { lstat, readdir, rm } from "node:fs/promises";
import { join } from "node:path";

/** Directories whose entire content belongs to a member. `store` is the copy that an export works on. */
const ownDirectories: ReadonlySet<string> = new Set(["member", "store"]);
const ownFile = /^(\.lock|wal-dir|[01]\.tmp|[\da-f]{16}-[\da-f]{16}\.wal(\.broken)?)$/;

/** Whether the appliance creates a file of this name in a data or WAL directory. */
export function isOwnFile(name: string): boolean {
  return ownFile.test(name);
}

/** @throws {Error} if the path exists and is anything but an unfinished data or WAL directory */
export async function checkRemains(path: string): Promise<void> {
  const found = await lstat(path).catch(() => undefined);
  if (found === undefined) return;
  const foreign = found.isDirectory() ? await findForeignFile(path) : path;
  if (foreign === undefined) return;
  throw new Error(`Cannot use ${path} as a temporary directory: etcd did not create ${foreign}; move it elsewhere`);
}

/**
 * Removes an unfinished data or WAL directory, if it exists.
 * @throws like `checkRemains`, with nothing removed
 */
export async function removeRemains(path: string): Promise<void> {
  await checkRemains(path);
  await rm(path, { recursive: true, force: true });
}

/** A WAL directory inside a data directory can have any name, so other directories are judged by their files. */
async function findForeignFile(dir: string): Promise<string | undefined> {
  for (const entry of await readdir(dir, { withFileTypes: true })) {
    const path = join(dir, entry.name);
    if (!entry.isDirectory()) {
      if (!isOwnFile(entry.name)) return path;
    } else if (!ownDirectories.has(entry.name)) {
      const foreign = await findForeignFile(path);
      if (foreign !== undefined) return foreign;
    }
  }
  return undefined;
}
