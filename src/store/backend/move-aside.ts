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

/** Path of a damaged store that was moved aside; undefined if there is none. */
export async function findAside(disk: Disk, path: string): Promise<string | undefined> {
  const aside = path + suffix;
  return (await disk.exists(aside)) ? aside : undefined;
}

export async function removeTree(disk: Disk, path: string): Promise<void> {
  for (const { name, isDirectory } of await disk.readDirectory(path)) {
    if (isDirectory) await removeTree(disk, `${path}/${name}`);
    else await disk.remove(`${path}/${name}`);
  }
  await disk.remove(path);
}
