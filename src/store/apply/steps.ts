// A request is applied in steps if it touches very many keys or needs a page that is not in memory. The caller
// schedules the steps and loads the pages, so this module needs neither a clock nor I/O.
import { isMissing, type Missing } from "../mvcc/index.ts";

/**
 * A generator that yields wherever its work may be interrupted. If it yields `Missing`, the caller must load those
 * pages before the next step, and keep them in memory until a step yields undefined or the generator returns.
 */
export type Steps<Result> = Generator<Missing | undefined, Result, undefined>;

/** Work that has begun and needs further steps. The caller calls `step` until it returns the result. */
export class Unfinished<Result = unknown> {
  readonly #steps: Steps<Result>;
  /** The pages that must be loaded before the next step, if any. */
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

  /**
   * Returns the remaining steps for use with `yield*`. It first yields `missing` again, so that those pages get loaded.
   */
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
  // Yielding undefined lets the caller release the loaded pages.
  yield;
  return result;
}
