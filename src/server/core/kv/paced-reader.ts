import { clientError } from "../../../store/apply/index.ts";
import { type HeldHistory, isMissing, type Missing, type Reading } from "../../../store/mvcc/index.ts";
import type { ReadTurns } from "./read-turns.ts";

interface PacedReaderDeps {
  readonly held: Pick<HeldHistory, "load">;
  readonly turns: ReadTurns;
}

type Step<Item> = IteratorResult<Item | Missing | undefined, void>;

/** Runs a reading one step per turn, and loads its pages. Between two steps it pins none. */
export class PacedReader<Item> {
  readonly #reading: Reading<Item>;
  readonly #deps: PacedReaderDeps;

  constructor(reading: Reading<Item>, deps: PacedReaderDeps) {
    this.#reading = reading;
    this.#deps = deps;
  }

  /** The next item; undefined at the end. A promise only if it must wait. @throws {EtcdError | BackendError} */
  next(): Item | undefined | Promise<Item | undefined> {
    try {
      for (let missing: Missing | undefined; ; ) {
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
    for (let step = await first; !step.done; ) {
      const { value } = step;
      if (isMissing(value)) step = await this.#step(value);
      else if (value === undefined) step = await this.#step(undefined);
      else return value;
    }
    return undefined;
  }

  /** The step after a load belongs to the turn of the step that asked for it. */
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

function rethrowForClient(error: unknown): never {
  throw clientError(error);
}
