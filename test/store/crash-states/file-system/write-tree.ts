import { closeSync, ftruncateSync, linkSync, mkdirSync, openSync, writevSync } from "node:fs";
import { join } from "node:path";
import { type FileImage, pageBytes } from "./file-data.ts";
import type { Tree } from "./recorded-files.ts";

/** Pages written by one system call; the kernel accepts 1024. */
const pagesPerWriteMax = 1000;

/** Creates the directory, which must not exist, with the content of the tree. */
export function writeTree(tree: Tree, path: string): void {
  writeDirectory(tree, { path, written: new Map() });
}

function writeDirectory(tree: Tree, { path, written }: { path: string; written: Map<FileImage, string> }): void {
  mkdirSync(path, { mode: 0o700 });
  for (const [name, entry] of tree) {
    const place = join(path, name);
    if (!("pages" in entry)) {
      writeDirectory(entry, { path: place, written });
      continue;
    }
    const other = written.get(entry);
    if (other === undefined) writeFile(entry, place);
    else linkSync(other, place);
    written.set(entry, place);
  }
}

function writeFile({ length, pages }: FileImage, path: string): void {
  const fd = openSync(path, "wx", 0o600);
  try {
    const numbers = [...pages.keys()].sort((a, b) => a - b);
    for (let from = 0; from < numbers.length;) {
      let to = from + 1;
      while (to - from < pagesPerWriteMax && numbers[to] === numbers[to - 1]! + 1) to++;
      const run = numbers.slice(from, to).map((number) => pages.get(number)!);
      writevSync(fd, run, numbers[from]! * pageBytes);
      from = to;
    }
    // Pages are complete; the last one of a file may be partial.
    ftruncateSync(fd, length);
  } finally {
    closeSync(fd);
  }
}
