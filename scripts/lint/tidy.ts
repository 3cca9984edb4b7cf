// The rules that Biome and knip do not have: the module table of `modules.ts`, no cycles between directories, no clock, randomness or I/O in
// pure modules, unique type names within a member, and no markers of unfinished work. Run by `npm run lint`.
import { globSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { relativeImportsOf, type SourceFile } from "./imports.ts";
import { allowedImports, injectedModules, layers, memberModules, pureModules } from "./modules.ts";

type LineRule = readonly [pattern: RegExp, advice: string];

const markers: readonly LineRule[] = [
  [/\b(TODO|FIXME|XXX|HACK)\b/, "finish it or file an issue"],
  [/@ts-expect-error/, "fix the type"],
  [/\bbiome-ignore\b/, "follow the rule or change it in biome.json"],
];
const nodeImport: LineRule = [/["']node:/, "a pure module imports nothing from Node"];
const impurities: readonly LineRule[] = [
  [/\bDate\.now\(/, "take a Clock"],
  [/\bMath\.random\(/, "take a Random"],
  [/\bset(Timeout|Interval|Immediate)\(/, "take a Clock"],
  [
    /\bprocess\.(env|exit|hrtime|on|pid|memoryUsage)\b/,
    "have it passed in by the composition root",
  ],
];

function isTest(path: string): boolean {
  return path.endsWith(".test.ts") || path.includes("/testing/");
}

/** The longest module name that prefixes the path, or undefined outside src/ and for files in no module. */
export function moduleOf(path: string): string | undefined {
  if (!path.startsWith("src/")) return undefined;
  const folder = posix.dirname(path).slice("src/".length);
  const candidates = Object.keys(allowedImports).filter(
    (r) => folder === r || folder.startsWith(`${r}/`),
  );
  return candidates.sort((a, b) => b.length - a.length)[0];
}

function checkImports(file: SourceFile, module: string): string[] {
  const complaints: string[] = [];
  for (const target of relativeImportsOf(file)) {
    const targetModule = moduleOf(target);
    if (targetModule === undefined || targetModule === module) continue;
    const allowed = allowedImports[module] ?? [];
    if (
      targetModule !== "base" &&
      !allowed.includes("*") &&
      !allowed.includes(targetModule) &&
      !isTest(file.path)
    ) {
      complaints.push(
        `${file.path}: ${module} may not import ${targetModule} (allowed: base, ${allowed.join(", ")})`,
      );
    }
    if (
      targetModule !== "base" &&
      posix.basename(target) !== "index.ts" &&
      !target.includes("/testing/")
    ) {
      complaints.push(
        `${file.path}: reaches into ${targetModule}: want src/${targetModule}/index.ts`,
      );
    }
  }
  return complaints;
}

/** Imports within a module that lead to a later layer. */
function checkLayers(file: SourceFile, module: string): string[] {
  const layer = layerOf(file.path, module);
  if (layer === undefined || isTest(file.path)) return [];
  return relativeImportsOf(file)
    .filter((target) => (layerOf(target, module) ?? -1) > layer)
    .map((target) => `${file.path}: imports ${target}, which is a later layer of the ${module}`);
}

function layerOf(path: string, module: string): number | undefined {
  const [, top, part, ...below] = path.split("/");
  if (top !== module || below.length === 0 || part === "testing") return undefined;
  return layers[module]?.indexOf(part!);
}

/** Cycles of a graph, each as the list of nodes in it. */
function cyclesOf(graph: ReadonlyMap<string, Iterable<string>>): string[][] {
  const cycles: string[][] = [];
  const state = new Map<string, "open" | "done">();
  const stack: string[] = [];
  const visit = (node: string): void => {
    state.set(node, "open");
    stack.push(node);
    for (const next of graph.get(node) ?? []) {
      if (state.get(next) === "open") cycles.push([...stack.slice(stack.indexOf(next)), next]);
      else if (!state.has(next) && graph.has(next)) visit(next);
    }
    stack.pop();
    state.set(node, "done");
  };
  for (const node of graph.keys()) if (!state.has(node)) visit(node);
  return cycles;
}

/**
 * Import cycles between folders, tests apart, each as the list of folders in it. What a folder has to do with the one that it
 * lies in does not count: there are the parts of all and what puts them together.
 */
export function findFolderCycles(files: readonly SourceFile[]): string[][] {
  const graph = new Map<string, Set<string>>();
  for (const file of files.filter(({ path }) => !isTest(path))) {
    const folder = posix.dirname(file.path);
    const others = graph.get(folder) ?? new Set();
    graph.set(folder, others);
    for (const other of relativeImportsOf(file).map((target) => posix.dirname(target))) {
      if (!`${folder}/`.startsWith(`${other}/`) && !`${other}/`.startsWith(`${folder}/`)) {
        others.add(other);
      }
    }
  }
  return cyclesOf(graph);
}

function checkLines(file: SourceFile, rules: readonly LineRule[]): string[] {
  const complaints: string[] = [];
  for (const [index, line] of file.text.split("\n").entries()) {
    for (const [pattern, advice] of rules) {
      if (pattern.test(line))
        complaints.push(`${file.path}:${index + 1}: ${pattern.source}: ${advice}`);
    }
  }
  return complaints;
}

function checkTypeNames(files: readonly SourceFile[]): string[] {
  const complaints: string[] = [];
  const owners = new Map<string, string>();
  for (const { path, text } of files) {
    if (isTest(path) || !memberModules.has(moduleOf(path) ?? "")) continue;
    for (const [, name = ""] of text.matchAll(/^export (?:class|interface|type) (\w+)/gm)) {
      const owner = owners.getOrInsert(name, path);
      if (owner !== path) complaints.push(`${path}: ${owner} exports ${name} too: rename one`);
    }
  }
  return complaints;
}

/** All breaches of the rules in these files, one sentence each. */
export function tidy(files: readonly SourceFile[]): string[] {
  const complaints = checkTypeNames(files);
  for (const file of files) {
    if (!file.path.startsWith("scripts/lint/")) complaints.push(...checkLines(file, markers));
    const module = moduleOf(file.path);
    if (module === undefined) continue;
    complaints.push(...checkImports(file, module), ...checkLayers(file, module));
    if (isTest(file.path)) continue;
    if (injectedModules.has(module)) complaints.push(...checkLines(file, impurities));
    if (pureModules.has(module)) complaints.push(...checkLines(file, [nodeImport]));
  }
  for (const cycle of findFolderCycles(files)) {
    complaints.push(`import cycle: ${cycle.join(" -> ")}`);
  }
  return complaints;
}

if (import.meta.main) {
  const root = join(import.meta.dirname, "../..");
  const paths = globSync("{src,test,bench,scripts}/**/*.{ts,tsx}", { cwd: root }).sort();
  const files = paths.map((path) => ({ path, text: readFileSync(join(root, path), "utf8") }));
  const complaints = tidy(files);
  for (const complaint of complaints) console.error(complaint);
  if (complaints.length > 0) process.exitCode = 1;
}
