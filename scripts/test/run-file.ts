// Runs one test file in a process of its own.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, mkdtempDisposableSync, openSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestNames } from "./step-records.ts";

/** A file that hangs fails. The longest takes about ten minutes. */
const timeoutMs = 15 * 60_000;

export const testNodeFlags: readonly string[] = [
  // All cores are busy, so parallel garbage collection would only add work.
  "--single-threaded-gc",
  // Otherwise Node parses its bundled root certificates in every process that loads TLS.
  "--use-openssl-ca",
];

export interface FileOptions {
  /** The tree that the file is in. */
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  /** Flags of Node, such as `--test-name-pattern=lease`. */
  readonly flags?: readonly string[];
  /** The output goes to this process's own, instead of into the result. */
  readonly isLive?: boolean;
}

export interface FileResult {
  readonly file: string;
  readonly isPassed: boolean;
  readonly seconds: number;
  readonly cpuSeconds: number;
  /** A file that fails outside its tests counts as one failed test. */
  readonly tests: TestNames;
  readonly output: string;
}

export async function runFile(
  file: string,
  { cwd, env, flags = [], isLive = false }: FileOptions,
): Promise<FileResult> {
  using scratch = mkdtempDisposableSync(join(tmpdir(), "etcd-tests-"));
  const [reportPath, outputPath] = [join(scratch.path, "report"), join(scratch.path, "output")];
  const args = [
    ...testNodeFlags,
    `--import=${import.meta.resolve("./preload.mjs")}`,
    ...["--test-reporter=spec", "--test-reporter-destination=stdout"],
    ...[`--test-reporter=${import.meta.resolve("./reporter.mjs")}`, `--test-reporter-destination=${reportPath}`],
    ...flags,
  ];
  // A pipe would stay open as long as any process that the test has left behind.
  const outputFile = openSync(outputPath, "a");
  const output = isLive ? "inherit" : outputFile;
  const startMs = performance.now();
  const child = spawn(process.execPath, [...args, join(cwd, file)], {
    cwd,
    // With this variable, the tests of the runner would send their results to their own runner.
    env: { ...env, NODE_TEST_CONTEXT: undefined },
    stdio: ["ignore", output, output],
    timeout: timeoutMs,
  });
  closeSync(outputFile);
  const [code, signal] = await once(child, "exit");
  const seconds = (performance.now() - startMs) / 1_000;
  const report = existsSync(reportPath) ? readFileSync(reportPath, "utf8") : "";
  const { ran = [], skipped = [], failed = [], cpuSeconds = 0 } = JSON.parse(report || "{}");
  const isPassed = code === 0 && report !== "";
  if (!isPassed && failed.length === 0) {
    const ending = child.killed ? `did not end within ${timeoutMs / 60_000} minutes` : `exited with ${code ?? signal}`;
    for (const list of [ran, failed]) list.push(`${file}: ${ending}${report === "" ? " before its tests ended" : ""}`);
  }
  const tests = { ran, skipped, failed };
  return { file, isPassed, seconds, cpuSeconds, tests, output: readFileSync(outputPath, "utf8") };
}
