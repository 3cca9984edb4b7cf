// Finds exports that no other file imports. Only knows the style of this code base: one statement a line, no default exports.
import { posix } from "node:path";

export interface SourceFile {
  /** Relative to the repository, with forward slashes: `src/raft/step.ts`. */
  readonly path: string;
  readonly text: string;
}

const importOrReexport =
  /^(?:import|export)\s+(?:type\s+)?(?:\{([^}]*)\}|\*(?:\s+as\s+\w+)?)\s+from\s+"(\.[^"]+)"/gm;
const dynamicImport = /\bimport\(\s*"(\.[^"]+)"\s*\)/g;
const declaration =
  /^export (?:abstract )?(?:async )?(?:function\*? |const |let |class |interface |type )(\w+)/gm;
const exportList = /^export\s+(?:type\s+)?\{([^}]*)\}/gm;

/** Returns `src/raft/step.ts: step` for each. @param isChecked which files' exports must be used */
export function findUnusedExports(
  files: readonly SourceFile[],
  isChecked: (path: string) => boolean,
): string[] {
  const used = new Set<string>();
  const usedWhole = new Set<string>();
  const loadedLater = new Set<string>();
  for (const { path, text } of files) {
    const at = (specifier: string) => posix.normalize(posix.join(posix.dirname(path), specifier));
    for (const [, names, specifier] of text.matchAll(importOrReexport)) {
      if (names === undefined) usedWhole.add(at(specifier!));
      else for (const [name] of namesIn(names)) used.add(`${at(specifier!)}: ${name}`);
    }
    for (const [, specifier] of text.matchAll(dynamicImport)) loadedLater.add(at(specifier!));
  }
  const mentions = filesPerWord(files);
  // What `import()` returns may be passed on, so any other file that has the name counts as its user.
  const isUsed = (path: string, name: string): boolean =>
    used.has(`${path}: ${name}`) || (loadedLater.has(path) && mentions.get(name)! > 1);
  return files
    .filter(({ path }) => isChecked(path) && !usedWhole.has(path))
    .flatMap(({ path, text }) =>
      exportsOf(text)
        .filter((name) => !isUsed(path, name))
        .map((name) => `${path}: ${name}`),
    );
}

function filesPerWord(files: readonly SourceFile[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { text } of files) {
    for (const word of new Set(text.match(/\w+/g))) counts.set(word, (counts.get(word) ?? 0) + 1);
  }
  return counts;
}

function exportsOf(text: string): string[] {
  const declared = [...text.matchAll(declaration)].map(([, name]) => name!);
  const listed = [...text.matchAll(exportList)].flatMap(([, names]) =>
    namesIn(names!).map(([, shown]) => shown),
  );
  return [...declared, ...listed];
}

/** For `{ a, type B, c as d }`: each name in its source file, and the one used here. */
function namesIn(list: string): [name: string, shown: string][] {
  return list
    .split(",")
    .map((item) => item.trim().replace(/^type\s+/, ""))
    .filter((item) => item !== "")
    .map((item) => {
      const [name, shown = name] = item.split(/\s+as\s+/);
      return [name!, shown!];
    });
}
