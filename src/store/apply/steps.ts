// A request is applied in steps if it touches very many keys, or needs a page that is not in memory. The caller runs
// the next step, and loads the pages: nothing here knows how long a step takes or who waits.
import { isMissing, type Missing } from "../mvcc/index.ts";

/**
 * Yields where it may be interrupted. `Missing`: these pages must be loaded before the next step, and stay in memory
 * until a step yields nothing or is the last.
 */
export type Steps<Result> = Generator<Missing | undefined, Result, undefined>;

/** The remaining steps. */
export class Unfinished<Result = unknown> {
  readonly #steps: Steps<Result>;
  /** What the last step yielded. */
  missing: Missing | undefined;

  constructor(steps: Steps<Result>) {
    this.#steps = steps;
  }

  /** Runs one more step. @returns the result if it was the last. @throws whatever the work throws */
  step(): Result | Unfinished<Result> {
    const { done, value } = this.#steps.next();
    if (done) return value;
    this.missing = value;
    return this;
  }

  /** The remaining steps, for work that continues after them. Yields the current interruption first. */
  *rest(): Steps<Result> {
    yield this.missing;
    return yield* this.#steps;
  }
}

/** Runs the first step, which is usually the only one. */
export function begin<Result>(steps: Steps<Result>): Result | Unfinished<Result> {
  return new Unfinished(steps).step();
}

/** Repeats a read of the store until its pages are in memory. All reads of pages during apply go through this. */
export function* whenLoaded<Result>(read: () => Result | Missing): Steps<Result> {
  let result = read();
  if (!isMissing(result)) return result;
  while (isMissing(result)) {
    yield result;
    result = read();
  }
  // Releases the pages.
  yield;
  return result;
}
