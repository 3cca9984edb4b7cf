import { type Clock, Semaphore } from "../../../platform/base/index.ts";
import type { HeldHistory, PageRef } from "../../../store/mvcc/index.ts";

/** Steps of large reads in one iteration of the event loop, over all clients: about 3 ms. */
export const turnsPerIteration = 16;
/** Steps with very large values take longer, so the turns also end after this time. */
const iterationMs = 10;
/** Steps whose pages are being loaded. That bounds the pages which all large reads pin. */
const loadsMax = 8;

/** Shares the event loop and the disk among large reads, in the order in which they ask. */
export class ReadTurns {
  readonly #clock: Pick<Clock, "yield" | "monotonicMs">;
  readonly #waiting = new Set<() => void>();
  readonly #loads = new Semaphore(loadsMax);
  #left = turnsPerIteration;
  #isRefilling = false;
  #beganMs = 0;

  constructor(clock: Pick<Clock, "yield" | "monotonicMs">) {
    this.#clock = clock;
  }

  get isUsedUp(): boolean {
    return this.#left <= 0 || (this.#isRefilling && this.#clock.monotonicMs() - this.#beganMs > iterationMs);
  }

  /** Counts work of this iteration. */
  spend(turns: number): void {
    this.#left -= turns;
    if (this.#isRefilling) return;
    this.#isRefilling = true;
    this.#beganMs = this.#clock.monotonicMs();
    void this.#clock.yield().then(() => this.#refill());
  }

  /** Runs `job`, which spends its own turns, in a later iteration. Only while the turns are used up. */
  later<Result>(job: () => Result | Promise<Result>): Promise<Result> {
    return new Promise((resolve) => this.#waiting.add(() => resolve(Promise.try(job))));
  }

  /** Runs `step` while the pages are in memory. */
  whenLoaded<Result>(
    { held, pages }: { readonly held: Pick<HeldHistory, "load">; readonly pages: readonly PageRef[] },
    step: () => Result,
  ): Promise<Result> {
    return this.#loads.run(async () => {
      const lease = await held.load(pages);
      try {
        return step();
      } finally {
        lease.release();
      }
    });
  }

  #refill(): void {
    this.#isRefilling = false;
    this.#left = turnsPerIteration;
    for (const job of this.#waiting) {
      if (this.isUsedUp) return;
      this.#waiting.delete(job);
      job();
    }
  }
}
