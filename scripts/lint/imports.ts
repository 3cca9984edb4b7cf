// Imports of a source file, found by pattern. Knows only the style that the formatter writes.
import { posix } from "node:path";

export interface SourceFile {
  /** Relative to the repository, with forward slashes: `src/raft/step.ts`. */
  readonly path: string;
  readonly text: string;
}

const anyImport =
  /(?:^|\n)\s*(?:import|export)\b[^;"']*?["']([^"']+)["']|\bimport\(\s*["']([^"']+)["']/g;

/** The files that it imports by a relative path, statically or not, relative to the repository. */
export function relativeImportsOf({ path, text }: SourceFile): string[] {
  return [...text.matchAll(anyImport)]
    .map((match) => (match[1] ?? match[2])!)
    .filter((specifier) => specifier.startsWith("."))
    .map((specifier) => posix.join(posix.dirname(path), specifier));
}
