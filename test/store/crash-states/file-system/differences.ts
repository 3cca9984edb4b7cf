import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { type FileImage, pageBytes } from "./file-data.ts";
import type { Tree } from "./recorded-files.ts";

const zeroPage = Buffer.alloc(pageBytes);

/** Paths that differ between a directory and the tree: each is a change that was not recorded. */
export function differences(tree: Tree, directory: string): string[] {
  const names = new Set([...tree.keys(), ...readdirSync(directory)]);
  return [...names].flatMap((name) => {
    const path = join(directory, name);
    const entry = tree.get(name);
    const found = statSync(path, { throwIfNoEntry: false });
    if (entry === undefined || found === undefined) return [path];
    const isFile = "pages" in entry;
    if (isFile === found.isDirectory()) return [path];
    if (!isFile) return differences(entry, path);
    return isSame(entry, readFileSync(path)) ? [] : [path];
  });
}

function isSame({ length, pages }: FileImage, bytes: Buffer): boolean {
  if (length !== bytes.length) return false;
  for (let start = 0; start < length; start += pageBytes) {
    const found = bytes.subarray(start, start + pageBytes);
    const page = pages.get(start / pageBytes) ?? zeroPage;
    if (!found.equals(page.subarray(0, found.length))) return false;
  }
  return true;
}
