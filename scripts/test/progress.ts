// What a run of many test files prints: its progress, the output of files that fail, and the slowest files.
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import type { FileResult } from "./run-file.ts";
import type { TestNames } from "./step-records.ts";

/** Without a terminal, progress is printed this many times. */
const progressLines = 10;
const clearLine = "\r\x1b[K";

export interface ProgressOptions {
  /** Also prints the output of files that pass. @default false */
  readonly isVerbose?: boolean;
  /** @default writes to standard output */
  readonly print?: (text: string) => void;
}

export class Progress {
  readonly results: FileResult[] = [];
  readonly #total: number;
  readonly #options: ProgressOptions;
  readonly #startMs = performance.now();

  constructor(total: number, options: ProgressOptions) {
    this.#total = total;
    this.#options = options;
  }

  add(result: FileResult): void {
    const { stdout } = process;
    const { isVerbose = false, print = (text) => stdout.write(text) } = this.#options;
    const done = this.results.push(result);
    if (stdout.isTTY) print(clearLine);
    if (!result.isPassed || (isVerbose && result.output !== "")) {
      print(`\n-- ${result.isPassed ? "" : "FAILED "}${result.file} --\n${result.output}`);
    }
    if (this.#total === 1) return;
    const line = `${done} of ${this.#total} files after ${((performance.now() - this.#startMs) / 1_000).toFixed(0)} s`;
    const share = (count: number): number => Math.floor((count * progressLines) / this.#total);
    if (stdout.isTTY) print(done === this.#total ? `${line}\n` : line);
    else if (share(done) > share(done - 1)) print(`${line}\n`);
  }
}

/** One line for each file, the slowest first: elapsed seconds, CPU seconds and the path. */
export function saveCosts(path: string, results: readonly FileResult[]): void {
  const column = (seconds: number): string => seconds.toFixed(1).padStart(7);
  const sorted = results.toSorted((a, b) => b.seconds - a.seconds);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, sorted.map((one) => `${column(one.seconds)}${column(one.cpuSeconds)}  ${one.file}\n`).join(""));
}

/** The names of the failed tests, and then the totals in one line. */
export function formatTotals({ ran, skipped, failed }: TestNames): string {
  const totals = `tests: ${ran.length - failed.length} passed, ${failed.length} failed, ${skipped.length} skipped`;
  return [...failed.map((name) => `FAILED  ${name}`), totals].join("\n");
}
