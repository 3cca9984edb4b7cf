// The files of a package as data, independent of the packaging tool.

import { chmod, copyFile, mkdir, readdir, readFile, utimes, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { root } from "./identity.ts";

export interface Entry {
  /** Without the leading slash. */
  readonly path: string;
  /** Permission bits. */
  readonly mode: 0o644 | 0o755;
  /** The bytes, or a file to copy. */
  readonly content: Buffer | { readonly file: string };
  /** Belongs to the operator: an upgrade keeps it if it was changed. */
  readonly isConfiguration?: true;
}

export function textEntry(path: string, text: string, mode: Entry["mode"] = 0o644): Entry {
  return { path, mode, content: Buffer.from(text) };
}

export async function fileEntry(path: string, file: string, mode: Entry["mode"] = 0o644): Promise<Entry> {
  return { path, mode, content: await readFile(file) };
}

/** Every file under a directory, sorted by name. @param isLeftOut gets the path within the directory */
export async function directoryEntries(
  path: string,
  directory: string,
  isLeftOut: (name: string) => boolean,
): Promise<Entry[]> {
  const found = await readdir(directory, { recursive: true, withFileTypes: true });
  const names = found
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(directory.length + 1))
    .filter((name) => !isLeftOut(name))
    .sort();
  return names.map((name) => ({ path: `${path}/${name}`, mode: 0o644, content: { file: join(directory, name) } }));
}

/** Writes the files under a directory, all with the same time. @param epoch seconds since 1970 */
export async function writeTree(directory: string, entries: readonly Entry[], epoch: number): Promise<void> {
  for (const { path, mode, content } of entries) {
    const target = join(directory, path);
    await mkdir(dirname(target), { recursive: true, mode: 0o755 });
    if (Buffer.isBuffer(content)) await writeFile(target, content);
    else await copyFile(content.file, target);
    await chmod(target, mode);
    await utimes(target, epoch, epoch);
  }
  await finalizeDirectories(directory, epoch);
}

/** Directories come last, since writing into one changes its time. */
async function finalizeDirectories(directory: string, epoch: number): Promise<void> {
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    if (entry.isDirectory()) await finalizeDirectories(join(directory, entry.name), epoch);
  }
  await chmod(directory, 0o755);
  await utimes(directory, epoch, epoch);
}

/** Reads an install script, with the parts that deb and rpm share in place of their placeholders. */
export async function readInstallScript(path: string): Promise<string> {
  const read = (name: string): Promise<string> => readFile(join(root, "packaging", name), "utf8");
  let text = await read(path);
  for (const name of ["own-units", "keep-upstream", "drop-upstream"]) {
    const part = await read(name);
    text = text.replaceAll(`# @${name}@\n`, () => (path.startsWith("rpm/") ? part.replaceAll("%", "%%") : part));
  }
  const units = (await readdir(join(root, "systemd"))).filter((name) => /\.(service|timer)$/.test(name));
  return text.replaceAll("@units@", units.sort().join(" "));
}
