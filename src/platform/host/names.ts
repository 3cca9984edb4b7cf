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

/** Makes the names in the directory durable. */
export async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, constants.O_RDONLY | constants.O_DIRECTORY);
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}

/**
 * Makes the names on a path durable, up to the root. This includes existing directories: the process that created them
 * a moment ago may have been killed before it synced them.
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
 * Some file systems, mostly network ones, cannot sync a directory, so there is nothing to wait for. A backup there is
 * better than none. A member's WAL does not get this far: it fails if any sync does.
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
