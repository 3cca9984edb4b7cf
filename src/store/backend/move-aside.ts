import { basename, dirname } from "node:path";
import type { Disk } from "../../platform/base/index.ts";
import { isStoreEntry } from "./databases.ts";

const suffix = ".damaged";
/** A store whose directory is a mount point or a symbolic link is moved into these subdirectories, not renamed. */
const [insideName, unfinishedName] = ["damaged", "damaged.partial"];

/**
 * Durably moves a closed store out of the way, and returns its new path. If an earlier store was already moved aside,
 * the earlier one has more data, so it is kept and the current one is removed. If a crash interrupts this function, it
 * must be called again before the store is opened.
 */
export async function moveAside(disk: Disk, path: string): Promise<string> {
  const [beside, inside] = [path + suffix, `${path}/${insideName}`];
  for (const kept of [beside, inside]) {
    if (!(await disk.exists(kept))) continue;
    for (const { name, isDirectory } of await disk.readDirectory(path)) {
      if (!isStoreEntry(name)) continue;
      await (isDirectory ? removeTree(disk, `${path}/${name}`) : disk.remove(`${path}/${name}`));
    }
    await disk.syncDirectory(path);
    await disk.syncDirectory(dirname(path));
    return kept;
  }
  if (await renameUnlessPinned(disk, path)) return beside;
  const unfinished = `${path}/${unfinishedName}`;
  await disk.makeDirectory(unfinished);
  await disk.syncDirectory(path);
  for (const { name } of await disk.readDirectory(path)) {
    if (isStoreEntry(name)) await disk.rename(`${path}/${name}`, `${unfinished}/${name}`);
  }
  for (const directory of [unfinished, path]) await disk.syncDirectory(directory);
  await disk.rename(unfinished, inside);
  await disk.syncDirectory(path);
  return inside;
}

async function renameUnlessPinned(disk: Disk, path: string): Promise<boolean> {
  const siblings = await disk.readDirectory(dirname(path));
  const isLink = siblings.some(({ name, isDirectory }) => name === basename(path) && !isDirectory);
  if (isLink) return false;
  try {
    await disk.rename(path, path + suffix);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EBUSY") return false;
    throw error;
  }
  await disk.syncDirectory(dirname(path));
  return true;
}

/** Removes the store that was moved aside, if there is one. */
export async function removeAside(disk: Disk, path: string): Promise<void> {
  for (const kept of [path + suffix, `${path}/${insideName}`])
    if (await disk.exists(kept)) await removeTree(disk, kept);
}

async function removeTree(disk: Disk, path: string): Promise<void> {
  for (const { name, isDirectory } of await disk.readDirectory(path)) {
    if (isDirectory) await removeTree(disk, `${path}/${name}`);
    else await disk.remove(`${path}/${name}`);
  }
  await disk.remove(path);
}
