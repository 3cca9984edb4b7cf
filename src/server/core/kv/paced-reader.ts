import { clientError } from "../../../store/apply/index.ts";
import { type HeldHistory, isMissing, type Missing, type Reading } from "../../../store/mvcc/index.ts";
import type { ReadTurns } from "./read-turns.ts";

interface PacedReaderDeps {
  readonly held: Pick<HeldHistory, "load">;
  readonly turns: ReadTurns;
}

/** Runs a reading one step per turn, and loads its pages. Between two items it pins none. */
export class PacedReader<Item> {
  readonly #reading: Reading<Item>;
  readonly #deps: PacedReaderDeps;

  constructor(reading: Reading<Item>, deps: PacedReaderDeps) {
    this.#reading = reading;
    this.#deps = deps;
  }

  /** The next item; undefined at the end. A promise only if it must wait. @throws {EtcdError | BackendError} */
  next(): Item | undefined | Promise<Item | undefined> {
    for (;;) {
      const turn = this.#deps.turns.take();
      if (turn !== undefined) return this.#nextLater(turn);
      const { done, value } = this.#step();
      if (done) return undefined;
      if (isMissing(value)) return this.#nextLater(value);
      if (value !== undefined) return value;
    }
  }

  async #nextLater(first: Promise<void> | Missing): Promise<Item | undefined> {
    const { held, turns } = this.#deps;
    for (let wait: Promise<void> | Missing | undefined = first; ; ) {
      // The step after a load belongs to the turn of the step that asked for it.
      const lease = isMissing(wait) ? await held.load(wait.pages).catch(rethrowForClient) : await wait;
      try {
        const { done, value } = this.#step();
        if (done) return undefined;
        if (isMissing(value)) wait = value;
        else if (value === undefined) wait = turns.take();
        else return value;
      } finally {
        lease?.release();
      }
    }
  }

  #step(): IteratorResult<Item | Missing | undefined, void> {
    try {
      return this.#reading.next();
    } catch (error) {
      return rethrowForClient(error);
    }
  }
}

function rethrowForClient(error: unknown): never {
  throw clientError(error);
}
