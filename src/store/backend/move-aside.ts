import { basename, dirname } from "node:path";
import type { Disk } from "../../platform/base/index.ts";
import { isStoreEntry } from "./databases.ts";

/** Where a replaced store is kept: beside its directory, or inside if that is a mount point or a symbolic link. */
export function listAsidePaths(path: string, label = "damaged"): readonly [beside: string, inside: string] {
  return [`${path}.${label}`, `${path}/${label}`];
}

/**
 * Durably moves the files of a closed store out of the way, and returns their directory if there were any. No earlier
 * store may be there. If a crash interrupts this function, it must be called again before the store is opened.
 */
export async function moveAside(disk: Disk, path: string, label?: string): Promise<string | undefined> {
  const [beside, inside] = listAsidePaths(path, label);
  const names = (await disk.readDirectory(path)).map(({ name }) => name).filter(isStoreEntry);
  if (names.length === 0) return undefined;
  const moveTo = async (kept: string): Promise<string> => {
    await disk.makeDirectory(kept);
    await disk.syncDirectory(dirname(kept));
    for (const name of names) await disk.rename(`${path}/${name}`, `${kept}/${name}`);
    for (const directory of [kept, path]) await disk.syncDirectory(directory);
    return kept;
  };
  const siblings = await disk.readDirectory(dirname(path));
  const isLink = siblings.some(({ name, isDirectory }) => name === basename(path) && !isDirectory);
  if (isLink) return moveTo(inside);
  try {
    return await moveTo(beside);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EXDEV") throw error;
    await disk.remove(beside);
    return moveTo(inside);
  }
}
