import type { Disk } from "./ports.ts";

/** Durably removes a directory with all its content, if it exists. */
export async function removeTree(disk: Disk, path: string): Promise<void> {
  if (!(await disk.exists(path))) return;
  for (const { name, isDirectory } of await disk.readDirectory(path)) {
    await (isDirectory ? removeTree(disk, `${path}/${name}`) : disk.remove(`${path}/${name}`));
  }
  await disk.remove(path);
  await disk.syncDirectory(path.slice(0, path.lastIndexOf("/")));
}

/** The size of all files below a directory; 0 if it does not exist. */
export async function measureTree(disk: Disk, path: string): Promise<number> {
  let bytes = 0;
  for (const { name, isDirectory } of (await disk.exists(path)) ? await disk.readDirectory(path) : []) {
    bytes += await (isDirectory ? measureTree(disk, `${path}/${name}`) : disk.sizeOf(`${path}/${name}`));
  }
  return bytes;
}
