// Scheduling by weight. Members of a cluster hold elections when they are starved of CPU, so a test that starts a
// cluster gets a core, as does one with a browser. A test with several of these at once runs alone. The launcher has
// the line `// @weight core` or `// @weight machine`, which holds for every test that imports it, directly or not.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { findRelativeImports, type SourceFile } from "../lint/imports.ts";
import { tierOf } from "./tiers.ts";

export interface QueuedFile {
  readonly file: string;
  /** Its weight. Infinite if it runs alone. */
  readonly cores: number;
}

/** The product's code is not searched, except for the parts that serve tests. */
const isTestCode = (path: string): boolean => /^(test|scripts|bench)\/|\/(testing|test-member)\//.test(path);

interface ImportSearch {
  readonly testFile: string;
  readonly pattern: RegExp;
  /** A directory that is not searched. */
  readonly except?: string;
}

/** Whether the pattern occurs in the test's code. */
function reaches(root: string, { testFile, pattern, except }: ImportSearch): boolean {
  return listTestCode(root, testFile, except).some(({ text }) => pattern.test(text));
}

/** The test, and the test code that it imports, directly or not. */
export function listTestCode(root: string, testFile: string, except?: string): SourceFile[] {
  const files: SourceFile[] = [];
  const reached = new Set([testFile]);
  for (const path of reached) {
    if (except !== undefined && path.startsWith(except)) continue;
    const text = readFileSync(join(root, path), "utf8");
    files.push({ path, text });
    for (const target of findRelativeImports({ path, text })) {
      // An import may also be part of a string, such as generated code.
      if (isTestCode(target) && target.endsWith(".ts") && existsSync(join(root, target))) reached.add(target);
    }
  }
  return files;
}

function findWeight(root: string, testFile: string): number {
  if (tierOf(testFile) === "timing" || reaches(root, { testFile, pattern: /^\/\/ @weight machine$/m })) return Infinity;
  return reaches(root, { testFile, pattern: /^\/\/ @weight core$/m }) ? 1 : 0.5;
}

/** Whether one of the tests may start a built program. */
export function needsBuild(root: string, files: readonly string[]): boolean {
  return files.some((testFile) => reaches(root, { testFile, pattern: /\benv\.APPLIANCE_TEST_BUILD\b/ }));
}

/**
 * Whether TEST_SEED changes what the test does, or it has a size for explorations. The seed of a cluster's network only
 * selects lost packets.
 */
export function isExplored(root: string, testFile: string): boolean {
  const pattern = /^import .*\btestSeeds?\b|\bbyTier\(.*\bexplore:/m;
  return reaches(root, { testFile, pattern, except: "test/support/cluster/" });
}

/**
 * Orders the files by their likely duration, so that the cores stay busy until the end: the full tier's, clusters,
 * other programs, unit tests. Those that run alone come last.
 */
export function schedule(root: string, files: readonly string[]): QueuedFile[] {
  const rank = ({ file, cores }: QueuedFile): number => {
    if (cores === Infinity) return 4;
    if (tierOf(file) === "full") return 0;
    if (cores === 1) return 1;
    return file.startsWith("src/") ? 3 : 2;
  };
  return files.map((file) => ({ file, cores: findWeight(root, file) })).sort((a, b) => rank(a) - rank(b));
}
