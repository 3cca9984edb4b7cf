// The real files of a simulated machine.
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";

interface File {
  /** Undefined for a directory. */
  readonly text: string | undefined;
  readonly mode: number;
}

/** By relative path. */
export type Files = ReadonlyMap<string, File>;

/** Lock files are left out: they have no content, and closing one would release its lock. */
export function readFiles(directory: string): Files {
  const paths = readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter(({ name }) => name !== ".lock")
    .map(({ parentPath, name }) => join(parentPath, name));
  return new Map(
    paths.sort().map((path) => {
      const stats = statSync(path);
      const text = stats.isDirectory() ? undefined : readFileSync(path, "latin1");
      return [relative(directory, path), { text, mode: stats.mode }];
    }),
  );
}

export function restoreFiles(directory: string, files: Files): void {
  const present = readFiles(directory);
  for (const path of present.keys()) {
    if (!files.has(path)) rmSync(join(directory, path), { recursive: true, force: true });
  }
  for (const [path, { text, mode }] of files) {
    if (text === undefined) mkdirSync(join(directory, path), { recursive: true, mode });
    else if (text !== present.get(path)?.text) writeFileSync(join(directory, path), text, { encoding: "latin1", mode });
  }
}

/** The paths of the files that were added, changed or removed. */
export function listChanged(before: Files, after: Files): string[] {
  const paths = [...new Set([...before.keys(), ...after.keys()])];
  return paths.filter((path) => before.get(path)?.text !== after.get(path)?.text).sort();
}
