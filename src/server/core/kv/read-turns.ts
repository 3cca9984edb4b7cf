import type { Clock } from "../../../platform/base/index.ts";

/** Steps of large reads in one iteration of the event loop, over all clients: about 3 ms. */
export const turnsPerIteration = 16;

/** Shares the event loop among large reads, in the order in which they ask. */
export class ReadTurns {
  readonly #clock: Pick<Clock, "yield">;
  readonly #waiting = new Set<() => void>();
  #left = turnsPerIteration;
  #isRefilling = false;

  constructor(clock: Pick<Clock, "yield">) {
    this.#clock = clock;
  }

  get isUsedUp(): boolean {
    return this.#left <= 0;
  }

  /** Counts work that was done without asking. */
  spend(turns: number): void {
    this.#left -= turns;
    if (this.#isRefilling) return;
    this.#isRefilling = true;
    void this.#clock.yield().then(() => this.#refill());
  }

  /** @returns undefined if the step may run at once */
  take(): Promise<void> | undefined {
    if (this.isUsedUp) return new Promise((resolve) => this.#waiting.add(resolve));
    this.spend(1);
    return undefined;
  }

  #refill(): void {
    this.#isRefilling = false;
    this.#left = turnsPerIteration;
    for (const resume of this.#waiting) {
      if (this.isUsedUp) return;
      this.#waiting.delete(resume);
      this.spend(1);
      resume();
    }
  }
}
