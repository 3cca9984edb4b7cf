import { type HeldHistory, isMissing, type Missing, type Reading } from "../../../store/mvcc/index.ts";
import { rethrowForClient } from "./read-error.ts";
import type { ReadTurns } from "./read-turns.ts";

interface PacedReaderDeps {
  readonly held: Pick<HeldHistory, "load">;
  readonly turns: ReadTurns;
}

type Step<Item> = IteratorResult<Item | Missing | undefined, void>;

/**
 * Drives a `Reading`, one step for each turn that `ReadTurns` grants, and loads the pages that it lacks. No page stays
 * pinned between two steps.
 */
export class PacedReader<Item> {
  readonly #reading: Reading<Item>;
  readonly #deps: PacedReaderDeps;

  constructor(reading: Reading<Item>, deps: PacedReaderDeps) {
    this.#reading = reading;
    this.#deps = deps;
  }

  /**
   * Returns the next item, or undefined at the end. The result is a promise only if the reader has to wait.
   * @throws {EtcdError | BackendError}
   */
  next(): Item | undefined | Promise<Item | undefined> {
    try {
      for (let missing: Missing | undefined; ;) {
        const step = this.#step(missing);
        if (step instanceof Promise) return this.#nextLater(step).catch(rethrowForClient);
        if (step.done) return undefined;
        if (isMissing(step.value)) missing = step.value;
        else if (step.value !== undefined) return step.value;
      }
    } catch (error) {
      return rethrowForClient(error);
    }
  }

  async #nextLater(first: Promise<Step<Item>>): Promise<Item | undefined> {
    for (let step = await first; !step.done;) {
      const { value } = step;
      if (isMissing(value)) step = await this.#step(value);
      else if (value === undefined) step = await this.#step(undefined);
      else return value;
    }
    return undefined;
  }

  /** Runs one step. Resuming after a page load costs no turn, because the interrupted step has already spent one. */
  #step(missing: Missing | undefined): Step<Item> | Promise<Step<Item>> {
    const { held, turns } = this.#deps;
    const step = (): Step<Item> => this.#reading.next();
    if (missing !== undefined) return turns.whenLoaded({ held, pages: missing.pages }, step);
    const takeTurn = (): Step<Item> => {
      turns.spend(1);
      return step();
    };
    return turns.isUsedUp ? turns.later(takeTurn) : takeTurn();
  }
}
