import type { Disk } from "./ports.ts";

/** The suffix of a file that is still being written. */
const unfinishedSuffix = ".tmp";

/**
 * Writes a file, replacing any earlier one. Durable when it resolves; a crash leaves the new file or the earlier state,
 * and perhaps `<path>.tmp`.
 */
export async function writeFile(disk: Disk, path: string, bytes: Buffer): Promise<void> {
  const unfinished = path + unfinishedSuffix;
  if (await disk.exists(unfinished)) await disk.remove(unfinished);
  const file = await disk.open(unfinished, "create");
  try {
    await file.write(bytes, 0);
    await file.sync();
  } finally {
    await file.close();
  }
  await disk.rename(unfinished, path);
  await disk.syncDirectory(path.slice(0, path.lastIndexOf("/")));
}
