// Runs test files with Node's test runner, in batches by weight, and prints what the slowest ones cost.
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempDisposableSync, readFileSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join, relative } from "node:path";
import { pipeline } from "node:stream/promises";
import { run, type TestsStream } from "node:test";
import { spec } from "node:test/reporters";
import type { TestNames } from "./step-records.ts";
import { buildForTests } from "./test-build.ts";
import { type Batch, needsBuild, schedule } from "./weight.ts";

const root = join(import.meta.dirname, "../..");
const compileCache = join(root, "node_modules/.cache/test-bytecode");

/** A file that hangs fails. The longest takes about ten minutes. */
const timeoutMs = 15 * 60_000;
const slowestShown = 15;
/** For fewer files, compiling all sources in advance takes longer than it saves. */
const precompiledFilesMin = 10;

const nodeFlags = [
  // All cores are busy, so parallel garbage collection would only add work.
  "--single-threaded-gc",
  // Otherwise Node parses its bundled root certificates in every process that loads TLS.
  "--use-openssl-ca",
];

interface Cost {
  readonly file: string;
  readonly ms: number;
  readonly cpuMs: number;
}

interface RunOptions {
  /** Added to the environment of the tests. */
  readonly env?: NodeJS.ProcessEnv;
  /** Flags of Node's test runner, such as `--test-name-pattern=lease`. */
  readonly flags?: readonly string[];
  /** Patterns of the sources whose coverage is printed. @default none */
  readonly covered?: readonly string[];
  /** Receives the names of the tests. */
  readonly tests?: TestNames;
}

function printCosts(costsFile: string): void {
  if (!existsSync(costsFile)) return;
  const lines = readFileSync(costsFile, "utf8").trimEnd().split("\n");
  const costs = lines.map((line) => JSON.parse(line) as Cost).sort((a, b) => b.ms - a.ms);
  const seconds = (ms: number) => (ms / 1000).toFixed(1).padStart(8);
  console.log(`\nslowest of ${costs.length} test files\n seconds     CPU`);
  for (const { file, ms, cpuMs } of costs.slice(0, slowestShown)) {
    console.log(`${seconds(ms)}${seconds(cpuMs)}  ${file}`);
  }
  console.log(`        ${seconds(costs.reduce((sum, { cpuMs }) => sum + cpuMs, 0))}  all`);
}

/** A name is `file: test > subtest`. Node reports tests in the order of their definition, also if they overlap. */
export function collectTestNames(events: TestsStream, tests: TestNames): void {
  const path: string[] = [];
  const formatName = (nesting: number): string => path.slice(0, nesting + 1).join(" > ");
  events
    .on("test:start", ({ name, nesting, file = root }) => {
      path[nesting] = nesting === 0 ? `${relative(root, file)}: ${name}` : name;
    })
    .on("test:pass", ({ nesting, skip }) => (skip ? tests.skipped : tests.ran).push(formatName(nesting)))
    .on("test:fail", ({ nesting }) => tests.ran.push(formatName(nesting)));
}

async function runBatch({ files, concurrency }: Batch, options: Required<RunOptions>) {
  let isPassed = true;
  const preload = `--import=${import.meta.resolve("./preload.mjs")}`;
  const events = run({
    files: [...files],
    cwd: root,
    concurrency,
    timeout: timeoutMs,
    env: options.env,
    coverage: options.covered.length > 0,
    coverageIncludeGlobs: [...options.covered],
    coverageExcludeGlobs: ["**/*.test.ts", "**/testing/**"],
    execArgv: [...nodeFlags, preload, `--test-timeout=${timeoutMs}`, ...options.flags],
  })
    // The report has the causes only at its end, which an interrupted run does not reach.
    .on("test:fail", ({ name, details }) => {
      if (details.error.cause !== undefined) console.error(`${name}:`, details.error.cause);
    })
    .on("test:summary", ({ success }) => {
      isPassed &&= success;
    });
  collectTestNames(events, options.tests);
  await pipeline(events.compose(spec), process.stdout, { end: false });
  return isPassed;
}

/** Runs all batches, also after a failure. @returns whether every test passed */
export async function runFiles(files: readonly string[], options: RunOptions = {}): Promise<boolean> {
  const { env = {}, flags = [], covered = [], tests = { ran: [], skipped: [] } } = options;
  const hasCoverage = covered.length > 0;
  using scratch = mkdtempDisposableSync(join(tmpdir(), "etcd-tests-"));
  const costs = join(scratch.path, "costs");
  const testEnv = {
    ...process.env,
    ...env,
    ...(needsBuild(root, files) && { APPLIANCE_TEST_BUILD: buildForTests(root) }),
    // Cached bytecode has no counters for blocks.
    TEST_COMPILE_CACHE: hasCoverage ? undefined : compileCache,
    TEST_COSTS: costs,
  };
  if (!hasCoverage && files.length >= precompiledFilesMin) {
    spawnSync(process.execPath, [...nodeFlags, join(import.meta.dirname, "fill-compile-cache.mjs"), ...files], {
      cwd: root,
      env: { ...process.env, NODE_COMPILE_CACHE: compileCache },
      stdio: "inherit",
    });
  }
  const cores = availableParallelism();
  // Node reports the coverage of each batch separately.
  const batches = hasCoverage ? [{ name: "with coverage", files, concurrency: cores }] : schedule(root, files, cores);
  let isPassed = true;
  for (const batch of batches) {
    console.log(`\n-- ${batch.files.length} test files, ${batch.name} --`);
    if (!(await runBatch(batch, { env: testEnv, flags, covered, tests }))) isPassed = false;
  }
  printCosts(costs);
  return isPassed;
}
