import type { Disk } from "../../platform/base/index.ts";

const suffix = ".damaged";

/**
 * Moves a closed store out of the way, durably, and returns its new path. If a store was already moved aside, that one
 * has more data and is kept, and this one is removed.
 */
export async function moveAside(disk: Disk, path: string): Promise<string> {
  const aside = path + suffix;
  if (await disk.exists(aside)) await removeTree(disk, path);
  else await disk.rename(path, aside);
  await disk.syncDirectory(path.slice(0, path.lastIndexOf("/")));
  return aside;
}

/** Removes the store that was moved aside, if there is one. */
export async function removeAside(disk: Disk, path: string): Promise<void> {
  if (await disk.exists(path + suffix)) await removeTree(disk, path + suffix);
}

async function removeTree(disk: Disk, path: string): Promise<void> {
  for (const { name, isDirectory } of await disk.readDirectory(path)) {
    if (isDirectory) await removeTree(disk, `${path}/${name}`);
    else await disk.remove(`${path}/${name}`);
  }
  await disk.remove(path);
}
