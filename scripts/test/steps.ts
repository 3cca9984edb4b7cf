// The steps of a tier: each is timed, none is repeated, and a failure does not prevent the later ones.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { formatTotals } from "./progress.ts";
import { createFindings, type TestNames } from "./step-records.ts";

const root = join(import.meta.dirname, "../..");

/** By default, the repository and this process's environment. */
export interface Place {
  readonly cwd?: string;
  readonly env?: NodeJS.ProcessEnv;
}

/** Runs a program with inherited output. @returns whether it succeeded */
export async function succeeds(program: string, args: readonly string[], place: Place = {}): Promise<boolean> {
  const child = spawn(program, args, { cwd: root, ...place, stdio: ["ignore", "inherit", "inherit"] });
  const [code] = await once(child, "close");
  return code === 0;
}

/**
 * Starts a program, by default at the lowest priority: on the CPU time that tests leave.
 * @returns a function that waits for it, prints its output and returns whether it succeeded
 */
export function startInBackground(
  program: string,
  args: readonly string[],
  { niceness = 19, ...place }: Place & { readonly niceness?: number } = {},
): () => Promise<boolean> {
  const child = spawn("nice", ["-n", `${niceness}`, program, ...args], {
    cwd: root,
    ...place,
    stdio: ["ignore", "pipe", "pipe"],
  });
  const output: Buffer[] = [];
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (data) => output.push(data));
  const closed = once(child, "close");
  return async () => {
    const [code] = await closed;
    process.stdout.write(Buffer.concat(output));
    return code === 0;
  };
}

/** Returns the step that waits for the linters. */
export const startLint = (): (() => Promise<boolean>) =>
  startInBackground(process.execPath, ["scripts/run.mjs", "lint"], { niceness: 0 });

/** @throws {Error} If a selected name is unknown. */
export function checkStepNames(selected: readonly string[], known: readonly string[]): void {
  const unknown = selected.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`Cannot run the step ${unknown}; expected one of ${known.join(", ")}`);
}

interface StepResult {
  readonly isPassed: boolean;
  readonly seconds: number;
}

/** A step that throws has failed. */
export async function timeStep(name: string, step: () => Promise<boolean>): Promise<StepResult> {
  console.log(`\n== ${name} ==`);
  const startMs = performance.now();
  const isPassed = await Promise.try(step).catch((error: unknown) => {
    console.error(error);
    return false;
  });
  return { isPassed, seconds: (performance.now() - startMs) / 1_000 };
}

export function formatResult({ name, verdict, seconds }: { name: string; verdict: string; seconds: number }): string {
  return `${verdict.padEnd(7)} ${seconds.toFixed(0).padStart(5)} s  ${name}`;
}

type NamedResult = StepResult & { readonly name: string };

/** Prints one line per step. @returns whether all passed */
export function reportResults(results: readonly NamedResult[]): boolean {
  console.log();
  for (const { name, isPassed, seconds } of results) {
    console.log(formatResult({ name, verdict: isPassed ? "passed" : "FAILED", seconds }));
  }
  return results.every(({ isPassed }) => isPassed);
}

export class Steps {
  readonly #results: NamedResult[] = [];
  readonly #tests = createFindings().tests;

  /** A step that fails without a failed test counts as one, so that the totals never look like a pass. */
  async run(name: string, step: (tests: TestNames) => Promise<boolean>): Promise<void> {
    const { ran, failed } = this.#tests;
    const failedBefore = failed.length;
    const result = await timeStep(name, () => step(this.#tests));
    this.#results.push({ name, ...result });
    if (!result.isPassed && failed.length === failedBefore) for (const list of [ran, failed]) list.push(name);
  }

  /** Prints the steps, and the totals as the last line. */
  report(): boolean {
    const isPassed = reportResults(this.#results);
    console.log(formatTotals(this.#tests));
    return isPassed;
  }
}
