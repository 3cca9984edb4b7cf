// The recorded results of the full tier. Each step has a JSON file of its own, so the records of several machines
// can be merged by copying them into one directory.
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** The full names of the tests of a step. A test that failed has run too. */
export interface TestNames {
  readonly ran: string[];
  readonly skipped: string[];
}

/** A step that has run to its end. An interrupted one leaves no record. */
export interface Attempt {
  readonly isPassed: boolean;
  readonly seconds: number;
  readonly tests: TestNames;
}

export type Verdict = "passed" | "FLAKY" | "FAILED" | "missing";

export function findVerdict(attempts: readonly Attempt[]): Verdict {
  const last = attempts.at(-1);
  if (last === undefined) return "missing";
  if (!last.isPassed) return "FAILED";
  return attempts.every(({ isPassed }) => isPassed) ? "passed" : "FLAKY";
}

export class StepRecords {
  readonly #directory: string;

  /** @param directory holds the records of one commit and seed */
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
