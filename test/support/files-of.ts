import { readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { dataDirLockName } from "../../src/store/datadir/layout/index.ts";

/** Names, checksums and times of all files below, except for locks, which have no content. */
export async function filesOf(dir: string): Promise<string> {
  const entries = await readdir(dir, { recursive: true, withFileTypes: true });
  const paths = entries
    .filter((entry) => entry.isFile() && entry.name !== dataDirLockName)
    .map((e) => join(e.parentPath, e.name));
  const sums = paths.sort().map(async (path) => {
    const sum = crc32(await readFile(path));
    return `${path} ${sum} ${(await stat(path)).mtimeMs}`;
  });
  return (await Promise.all(sums)).join("\n");
}
