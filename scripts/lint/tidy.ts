// The rules that Biome and knip do not have: the module table of `modules.ts`, no cycles between directories, no clock,
// randomness or I/O in pure modules, unique type names within a member, and no markers of unfinished work. Run by `npm
// run lint`.
import { globSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { findRelativeImports, findStaticImports, type SourceFile } from "./imports.ts";
import {
  allowedImports,
  injectedModules,
  layers,
  memberModules,
  modulesWithoutIndex,
  pureModules,
  topLevelDirectories,
} from "./modules.ts";

const baseModule = "platform/base";

type LineRule = readonly [pattern: RegExp, advice: string];

const markers: readonly LineRule[] = [
  [/\b(TODO|FIXME|XXX|HACK)\b/, "finish it or file an issue"],
  [/@ts-expect-error/, "fix the type"],
  [/\bbiome-ignore\b/, "follow the rule or change it in biome.json"],
];
/** The formatter wraps only code. The width is that of biome.json. */
const longComment: LineRule = [/^(?=.{121})\s*(\/\/|\/?\*)/, "wrap comments at 120 columns"];
const nodeImport: LineRule = [/["']node:/, "a pure module imports nothing from Node"];
const impurities: readonly LineRule[] = [
  [/\bDate\.now\(/, "take a Clock"],
  [/\bMath\.random\(/, "take a Random"],
  [/\bset(Timeout|Interval|Immediate)\(/, "take a Clock"],
  [/\bprocess\.(env|exit|hrtime|on|pid|memoryUsage)\b/, "have it passed in by the composition root"],
];

function isTest(path: string): boolean {
  return path.endsWith(".test.ts") || path.includes("/testing/");
}

/** The longest module name that prefixes the path, or undefined outside src/ and for files in no module. */
export function moduleOf(path: string): string | undefined {
  if (!path.startsWith("src/")) return undefined;
  const directory = posix.dirname(path).slice("src/".length);
  const candidates = Object.keys(allowedImports).filter((r) => directory === r || directory.startsWith(`${r}/`));
  return candidates.sort((a, b) => b.length - a.length)[0];
}

const rankOf = (module: string): number => topLevelDirectories.indexOf(module.split("/")[0]!);

/** Tests may import any module. */
function checkDependencies(file: SourceFile, module: string): string[] {
  if (isTest(file.path)) return [];
  const shared = pureModules.has(module) || module === baseModule ? [] : ["platform/address"];
  const allowed = [baseModule, ...shared, ...(allowedImports[module] ?? [])];
  return findRelativeImports(file).flatMap((target) => {
    const other = moduleOf(target);
    if (other === undefined || other === module) return [];
    const problem = `${file.path}: ${module} may not import ${other}`;
    if (rankOf(other) > rankOf(module)) return [`${problem}, which is in a higher layer`];
    if (allowed.includes("*") || allowed.includes(other)) return [];
    return [`${problem} (allowed: ${allowed.join(", ")})`];
  });
}

/** A static import of another module names its `index.ts`. A dynamic one may name the file that it needs. */
function checkEntryPoints(file: SourceFile, module: string): string[] {
  return findStaticImports(file).flatMap((target) => {
    const other = moduleOf(target);
    if (other === undefined || other === module || other === baseModule) return [];
    if (modulesWithoutIndex.has(other) || target.includes("/testing/")) return [];
    if (posix.basename(target) === "index.ts") return [];
    return [`${file.path}: imports ${target}; expected src/${other}/index.ts`];
  });
}

/** Imports within a module that lead to a later layer. */
function checkLayers(file: SourceFile, module: string): string[] {
  const layer = layerOf(file.path, module);
  if (layer === undefined || isTest(file.path)) return [];
  return findRelativeImports(file)
    .filter((target) => (layerOf(target, module) ?? -1) > layer)
    .map((target) => `${file.path}: imports ${target}, which is a later layer of ${module}`);
}

function layerOf(path: string, module: string): number | undefined {
  const prefix = `src/${module}/`;
  if (!path.startsWith(prefix)) return undefined;
  const [directory, ...below] = path.slice(prefix.length).split("/");
  if (below.length === 0 || directory === "testing") return undefined;
  return layers[module]?.indexOf(directory!);
}

/** Cycles of a graph, each as the list of nodes in it. */
function findCycles(graph: ReadonlyMap<string, Iterable<string>>): string[][] {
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
 * Import cycles between directories, without tests. Imports between a directory and its ancestors do not count: a
 * parent holds both shared code and the wiring of its subdirectories.
 */
export function findDirectoryCycles(files: readonly SourceFile[]): string[][] {
  const graph = new Map<string, Set<string>>();
  for (const file of files.filter(({ path }) => !isTest(path))) {
    const directory = posix.dirname(file.path);
    const others = graph.get(directory) ?? new Set();
    graph.set(directory, others);
    for (const other of findRelativeImports(file).map((target) => posix.dirname(target))) {
      if (!`${directory}/`.startsWith(`${other}/`) && !`${other}/`.startsWith(`${directory}/`)) {
        others.add(other);
      }
    }
  }
  return findCycles(graph);
}

function checkLines(file: SourceFile, rules: readonly LineRule[]): string[] {
  const errors: string[] = [];
  for (const [index, line] of file.text.split("\n").entries()) {
    for (const [pattern, advice] of rules) {
      if (pattern.test(line)) errors.push(`${file.path}:${index + 1}: ${pattern.source}: ${advice}`);
    }
  }
  return errors;
}

function checkTypeNames(files: readonly SourceFile[]): string[] {
  const errors: string[] = [];
  const owners = new Map<string, string>();
  for (const { path, text } of files) {
    if (isTest(path) || !memberModules.has(moduleOf(path) ?? "")) continue;
    for (const [, name = ""] of text.matchAll(/^export (?:class|interface|type) (\w+)/gm)) {
      const owner = owners.getOrInsert(name, path);
      if (owner !== path) errors.push(`${path}: ${owner} exports ${name} too: rename one`);
    }
  }
  return errors;
}

/** The log field `caller` names a source file in a string, which would go stale unnoticed when code moves. */
function checkLogCallers({ path, text }: SourceFile): string[] {
  return [...text.matchAll(/(?:\.logger\(|caller: )"([^"]+\.ts)"/g)]
    .filter(([, caller]) => `src/${caller}` !== path)
    .map(([, caller]) => `${path}: logs as ${caller}; expected its own path below src`);
}

/** All violations of the rules in these files, one sentence each. */
export function tidy(files: readonly SourceFile[]): string[] {
  const errors = checkTypeNames(files);
  for (const file of files) {
    if (!file.path.startsWith("scripts/lint/")) errors.push(...checkLines(file, markers));
    if (!file.path.includes("/generated/")) errors.push(...checkLines(file, [longComment]));
    const module = moduleOf(file.path);
    if (module === undefined) {
      if (file.path.startsWith("src/")) errors.push(`${file.path}: not in a module of scripts/lint/modules.ts`);
      continue;
    }
    for (const check of [checkDependencies, checkEntryPoints, checkLayers]) errors.push(...check(file, module));
    if (isTest(file.path)) continue;
    errors.push(...checkLogCallers(file));
    if (injectedModules.has(module)) errors.push(...checkLines(file, impurities));
    if (pureModules.has(module)) errors.push(...checkLines(file, [nodeImport]));
  }
  for (const cycle of findDirectoryCycles(files)) {
    errors.push(`import cycle: ${cycle.join(" -> ")}`);
  }
  return errors;
}

if (import.meta.main) {
  const root = join(import.meta.dirname, "../..");
  const paths = globSync("{src,test,bench,scripts}/**/*.{ts,tsx}", { cwd: root }).sort();
  const files = paths.map((path) => ({ path, text: readFileSync(join(root, path), "utf8") }));
  const errors = tidy(files);
  for (const error of errors) console.error(error);
  if (errors.length > 0) process.exitCode = 1;
}
