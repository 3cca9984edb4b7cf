// Creates a directory atomically: under another name, synced, and then renamed. For an existing empty directory the
// same applies to its content.
import { constants, copyFile, link, lstat, mkdir, readdir, rename, rm, rmdir, stat } from "node:fs/promises";
import { basename, join } from "node:path";
import { hostDisk, makeNamesDurable, syncTree } from "../../platform/host/index.ts";
import { findStoreDisk, isOccupied, isReservedName, type MemberLocation, removeRemains } from "./layout/index.ts";
import { replaceMember } from "./replace-member.ts";

const unfinishedName = ".partial";
/** This entry distinguishes a data directory from an empty one, so it is renamed last. */
const lastName = "member";

/**
 * Returns the temporary path at which a directory is built. It is normally beside the target. If the target exists, it
 * is inside it, because the target may be a mount point or have a parent that this user cannot write to.
 */
export async function unfinishedPath(path: string): Promise<string> {
  return (await exists(path)) ? join(path, unfinishedName) : path.replace(/\/+$/, "") + unfinishedName;
}

/**
 * Creates the directory, accessible only to its owner, and durable with its parents when it resolves. `fill` must have
 * closed all its files when it resolves. If it fails, everything is removed; the remains of a killed process are
 * removed by the next one.
 */
export async function makeDirectory<T>(path: string, fill: (building: string) => Promise<T>): Promise<T> {
  const building = await unfinishedPath(path);
  const isThere = basename(building) === unfinishedName;
  await removeRemains(building);
  await mkdir(building, { recursive: true, mode: 0o700 });
  const made = [building];
  try {
    const result = await fill(building);
    await syncTree(building);
    const names = isThere ? await namesInOrder(building) : [""];
    for (const name of names) {
      await rename(join(building, name), join(path, name));
      made.push(join(path, name));
    }
    if (isThere) await rmdir(building);
    // Also sync the directory's own entries.
    await makeNamesDurable(hostDisk(), join(path, lastName));
    return result;
  } catch (error) {
    for (const left of made) {
      await rm(left, { recursive: true, force: true }).catch(() => undefined);
    }
    throw error;
  }
}

async function namesInOrder(dir: string): Promise<string[]> {
  const names = await readdir(dir);
  return names.sort((a, b) => Number(a === lastName) - Number(b === lastName));
}

/** Whether the path does not exist, or holds only empty mounted or linked disks and the remains of a killed process. */
export async function isVacant(path: string): Promise<boolean> {
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) return !(await exists(path));
  if (!found.isDirectory()) return false;
  for (const name of await listContent(path)) if (await isOccupied(join(path, name))) return false;
  return true;
}

/** Whether a vacant data directory has mount points or links for parts of its member. */
export async function hasDisks(dataDir: string): Promise<boolean> {
  return (await exists(dataDir)) && (await listContent(dataDir)).length > 0;
}

async function listContent(path: string): Promise<string[]> {
  return (await readdir(path)).filter((name) => name !== unfinishedName && name !== "lost+found");
}

/**
 * Like `makeDirectory`, for a data directory with mount points or links (see `hasDisks`). `fill` builds an ordinary
 * data directory, including the WAL, whose parts are then moved into place.
 */
export async function fillDisks<T>(location: MemberLocation, fill: (building: string) => Promise<T>): Promise<T> {
  const built = join(await findStoreDisk(location.dataDir), unfinishedName);
  await removeRemains(built);
  await mkdir(built, { mode: 0o700 });
  try {
    const result = await fill(built);
    await replaceMember(location, { built, label: "before-0" });
    return result;
  } finally {
    await rm(built, { recursive: true, force: true });
  }
}

/** Fills a vacant data directory, whether or not it contains mount points or links. */
export async function makeDataDir<T>(dataDir: string, fill: (building: string) => Promise<T>): Promise<T> {
  return (await hasDisks(dataDir)) ? fillDisks({ dataDir, walDir: "" }, fill) : makeDirectory(dataDir, fill);
}

export async function exists(path: string): Promise<boolean> {
  return (await lstat(path).catch(() => undefined)) !== undefined;
}

/** Copies the matching files of a directory; shares their data if the file system supports it. */
export async function copyFiles(from: string, to: string, pattern: RegExp): Promise<string[]> {
  await mkdir(to, { recursive: true, mode: 0o700 });
  const names = (await readdir(from)).filter((name) => pattern.test(name)).sort();
  for (const name of names) {
    await copyFile(join(from, name), join(to, name), constants.COPYFILE_FICLONE);
  }
  return names;
}

/** Segments and LevelDB's tables never change once their database is closed: two directories may share them. */
const unchanging = /\.(seg|ldb)$/;

/** Copies a directory of closed databases. */
export async function copyDatabases(from: string, to: string): Promise<void> {
  await mkdir(to, { recursive: true, mode: 0o700 });
  for (const entry of await readdir(from, { withFileTypes: true })) {
    if (isReservedName(entry.name) || entry.name.startsWith("damaged")) continue;
    const [source, target] = [join(from, entry.name), join(to, entry.name)];
    if (entry.isDirectory()) await copyDatabases(source, target);
    else if (unchanging.test(entry.name)) await link(source, target).catch(() => copy(source, target));
    else await copy(source, target);
  }
}

function copy(from: string, to: string): Promise<void> {
  return copyFile(from, to, constants.COPYFILE_FICLONE);
}
