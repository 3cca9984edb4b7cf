// Directory entries: whether they exist, and how they become durable. By POSIX a new file or directory may be
// lost in a power cut until its parent directory is synced, even if its own content was.
import { constants } from "node:fs";
import { mkdir, open, readdir, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Disk } from "../base/index.ts";

/** @throws the system error if existence cannot be determined */
export async function pathExists(path: string): Promise<boolean> {
  try {
    await stat(path);
    return true;
  } catch (error) {
    const code = readErrorCode(error);
    if (code === "ENOENT" || code === "ENOTDIR") return false;
    throw error;
  }
}

/** Calls fsync on a directory, so that changes to its entries are durable. */
export async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, constants.O_RDONLY | constants.O_DIRECTORY);
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}

/**
 * Syncs every parent directory in the path. This includes directories that already existed, because the process that
 * created them may have been killed before it synced them.
 */
export async function makeNamesDurable(disk: Pick<Disk, "syncDirectory">, path: string): Promise<void> {
  for (let name = path; dirname(name) !== name; name = dirname(name)) {
    try {
      await disk.syncDirectory(dirname(name));
    } catch (error) {
      if (isForeign(error)) return;
      if (!isUnsyncable(error)) throw error;
    }
  }
}

/** Creates the directory and its parents if they are missing. Their names are durable when it resolves. */
export async function makeDurableDirectory(
  path: string,
  { mode = 0o777 }: { readonly mode?: number } = {},
): Promise<void> {
  await mkdir(path, { recursive: true, mode });
  await makeNamesDurable({ syncDirectory }, path);
}

/** A directory that this user may not open was not created by this program, nor were its parents. */
function isForeign(error: unknown): boolean {
  const code = readErrorCode(error);
  return code === "EACCES" || code === "EPERM" || code === "EROFS";
}

/**
 * Some file systems, mostly network ones, cannot sync a directory. That error is ignored, because an unsynced backup is
 * better than none. This does not weaken a member's WAL, which fails if any of its own syncs fails.
 */
function isUnsyncable(error: unknown): boolean {
  const code = readErrorCode(error);
  return code === "EINVAL" || code === "ENOTSUP";
}

function readErrorCode(error: unknown): unknown {
  return error instanceof Error && "code" in error ? error.code : undefined;
}

/** Makes a directory durable with everything in it. */
export async function syncTree(dir: string): Promise<void> {
  for (const entry of await readdir(dir, { withFileTypes: true })) {
    const path = join(dir, entry.name);
    if (entry.isDirectory()) await syncTree(path);
    else await syncPath(path);
  }
  await syncPath(dir);
}

async function syncPath(path: string): Promise<void> {
  const handle = await open(path, "r");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
