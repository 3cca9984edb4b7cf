// Recorded results. Each step, and each hash of a check's inputs, has a JSON file of its own, so the records of several
// machines can be merged by copying them into one directory.
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** The full names of the tests of a step. A test that failed has run too. */
export interface TestNames {
  readonly ran: string[];
  readonly skipped: string[];
  readonly failed: string[];
}

export function addTestNames(to: TestNames, from: TestNames): void {
  for (const kind of ["ran", "skipped", "failed"] as const) to[kind].push(...from[kind]);
}

/** What a step reports besides its result. A check is a test file or a script. */
export interface Findings {
  readonly tests: TestNames;
  /** The checks that did not run because they had passed with the same inputs, by the commit on which they did. */
  readonly cached: Record<string, string[]>;
  /** The checks that have both failed and passed with the same inputs. */
  readonly flaky: string[];
}

export function createFindings(): Findings {
  return { tests: { ran: [], skipped: [], failed: [] }, cached: {}, flaky: [] };
}

/** A step or a check that has run to its end. An interrupted one leaves no record. */
export interface Attempt extends Partial<Findings> {
  readonly isPassed: boolean;
  readonly seconds: number;
  readonly tests: TestNames;
  /** Only a check's record has this, as those of steps are filed by commit. */
  readonly commit?: string;
}

export type Verdict = "passed" | "FLAKY" | "FAILED" | "missing";

export function findVerdict(attempts: readonly Attempt[]): Verdict {
  const last = attempts.at(-1);
  if (last === undefined) return "missing";
  if (!last.isPassed) return "FAILED";
  return attempts.every(({ isPassed }) => isPassed) && !last.flaky?.length ? "passed" : "FLAKY";
}

export class StepRecords {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Oldest first. */
  read(step: string): Attempt[] {
    const path = join(this.#directory, `${step}.json`);
    return existsSync(path) ? (JSON.parse(readFileSync(path, "utf8")) as Attempt[]) : [];
  }

  add(step: string, attempt: Attempt): void {
    const path = join(this.#directory, `${step}.json`);
    mkdirSync(this.#directory, { recursive: true });
    writeFileSync(`${path}.new`, JSON.stringify([...this.read(step), attempt]), { flush: true });
    renameSync(`${path}.new`, path);
  }
}
