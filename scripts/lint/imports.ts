// Imports of a source file, found by pattern. Knows only the style that the formatter writes.
import { posix } from "node:path";

export interface SourceFile {
  /** Relative to the repository, with forward slashes: `src/raft/step.ts`. */
  readonly path: string;
  readonly text: string;
}

const staticImport = /(?:^|\n)\s*(?:import|export)\b[^;"'(]*?["']([^"']+)["']/g;
const dynamicImport = /\bimport\(\s*["']([^"']+)["']/g;

function findImports({ path, text }: SourceFile, pattern: RegExp): string[] {
  return [...text.matchAll(pattern)]
    .map((match) => match[1]!)
    .filter((specifier) => specifier.startsWith("."))
    .map((specifier) => posix.join(posix.dirname(path), specifier));
}

/** The targets of static imports with a relative path, relative to the repository. */
export function findStaticImports(file: SourceFile): string[] {
  return findImports(file, staticImport);
}

/** Like `findStaticImports`, and also the targets of `import()`. */
export function findRelativeImports(file: SourceFile): string[] {
  return [...findStaticImports(file), ...findImports(file, dynamicImport)];
}
