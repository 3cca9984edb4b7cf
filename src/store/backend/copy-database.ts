import { copyFile, link, readdir } from "node:fs/promises";
import { join } from "node:path";
import { isLog, isManifest, isTable } from "./database-files.ts";
import { filesAtOnceMax } from "./limits.ts";

/**
 * Copies a database that nobody writes to, though it may merge tables. Tables never change and are linked; the other
 * files are small and are copied.
 *
 * The log is copied before the manifest, since changes move from it into a table before the manifest says so. Tables
 * are linked first, so that merging cannot remove them, and again after the manifest, which may name new ones. One of
 * those may already be removed: then the copy lacks a table, and LevelDB fails to open it.
 *
 * Do not open the copy in place: LevelDB would rewrite changes not yet in the manifest under the same file name, and so
 * change a file that the original shares. Read it, and open it elsewhere.
 */
export async function copyDatabase(from: string, to: string): Promise<void> {
  const copy = (name: string) => copyFile(join(from, name), join(to, name)).catch(ignoreMissing);
  const linked = new Set<string>();
  const names = await readdir(from);
  await linkSome(names, { from, to, linked });
  for (const name of names.filter(isLog)) await copy(name);
  for (const name of names.filter(isManifest)) await copy(name);
  await copy("CURRENT");
  await linkSome(await readdir(from), { from, to, linked });
}

interface Linking {
  readonly from: string;
  readonly to: string;
  readonly linked: Set<string>;
}

async function linkSome(names: readonly string[], { from, to, linked }: Linking): Promise<void> {
  const tables = names.filter((name) => isTable(name) && !linked.has(name));
  for (let at = 0; at < tables.length; at += filesAtOnceMax) {
    const some = tables.slice(at, at + filesAtOnceMax);
    await Promise.all(some.map((name) => linkOrCopy(join(from, name), join(to, name)).catch(ignoreMissing)));
    for (const name of some) linked.add(name);
  }
}

/** Some file systems have no hard links. */
function linkOrCopy(from: string, to: string): Promise<void> {
  return link(from, to).catch(() => copyFile(from, to));
}

/** Ignores a missing file, because LevelDB may have removed it since the directory was listed. */
function ignoreMissing(error: NodeJS.ErrnoException): void {
  if (error.code !== "ENOENT") throw error;
}
