// Runs test files in a queue, and reports their results.
import { spawnSync } from "node:child_process";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { Progress, type ProgressOptions, saveCosts } from "./progress.ts";
import { runQueue } from "./queue.ts";
import { type FileResult, runFile, testNodeFlags } from "./run-file.ts";
import { addTestNames, type TestNames } from "./step-records.ts";
import { buildForTests } from "./test-build.ts";
import { needsBuild, schedule } from "./weight.ts";

const root = join(import.meta.dirname, "../..");
const compileCache = join(root, "node_modules/.cache/test-bytecode");

/** For fewer files, compiling all sources in advance takes longer than it saves. */
const precompiledFilesMin = 10;

/** @param worker - no two files that run at the same time share it */
export type FileRunner = (file: string, worker: number) => Promise<FileResult>;

interface ReportOptions extends ProgressOptions {
  /** The tree that gets dist/costs. @default this repository */
  readonly root?: string;
  /** The tree that has the files. @default root */
  readonly tree?: string;
  /** Names the file in dist/costs that gets the time of each test file. @default none */
  readonly name?: string;
  /** Receives the names of the tests. */
  readonly tests?: TestNames;
}

interface RunOptions extends ReportOptions {
  /** Added to the environment of the tests. */
  readonly env?: NodeJS.ProcessEnv;
  /** Flags of Node, such as `--test-name-pattern=lease`. */
  readonly flags?: readonly string[];
}

/** Runs all files, also after a failure. @returns whether every test passed */
export async function runAndReport(
  files: readonly string[],
  run: FileRunner,
  options: ReportOptions,
): Promise<boolean> {
  const costs = join(options.root ?? root, "dist/costs");
  const tree = options.tree ?? options.root ?? root;
  const progress = new Progress(files.length, options);
  const runOne = async (file: string, worker: number): Promise<void> => progress.add(await run(file, worker));
  await runQueue(schedule(tree, files), runOne, { cores: availableParallelism() });
  const { results } = progress;
  if (options.name !== undefined && results.length > 0) saveCosts(join(costs, options.name), results);
  if (options.tests !== undefined) for (const { tests } of results) addTestNames(options.tests, tests);
  return results.every(({ isPassed }) => isPassed);
}

/** The variables with which these files run in the repository. Builds the programs if they may be needed. */
function prepareEnvironment(files: readonly string[]): NodeJS.ProcessEnv {
  return {
    ...process.env,
    ...(needsBuild(root, files) && { APPLIANCE_TEST_BUILD: buildForTests(root) }),
    TEST_COMPILE_CACHE: compileCache,
  };
}

/** Runs files in the repository, without a cache of results. @returns whether every test passed */
export function runFiles(files: readonly string[], options: RunOptions = {}): Promise<boolean> {
  const env = { ...prepareEnvironment(files), ...options.env };
  if (files.length >= precompiledFilesMin) {
    spawnSync(process.execPath, [...testNodeFlags, join(import.meta.dirname, "fill-compile-cache.mjs"), ...files], {
      cwd: root,
      env: { ...process.env, NODE_COMPILE_CACHE: compileCache },
      stdio: "inherit",
    });
  }
  const fileOptions = { cwd: root, env, flags: options.flags ?? [], isLive: files.length === 1 };
  return runAndReport(files, (file) => runFile(file, fileOptions), options);
}

/** Node merges the coverage of several files only if its own runner starts them. */
export function runWithCoverage(files: readonly string[], flags: readonly string[]): boolean {
  const excluded = ["**/*.test.ts", "**/testing/**"].map((pattern) => `--test-coverage-exclude=${pattern}`);
  const runner = ["--test", "--test-reporter=spec", `--test-concurrency=${availableParallelism()}`];
  const args = [...testNodeFlags, ...runner, "--experimental-test-coverage", ...excluded, ...flags, ...files];
  return (
    spawnSync(process.execPath, args, { cwd: root, env: prepareEnvironment(files), stdio: "inherit" }).status === 0
  );
}
