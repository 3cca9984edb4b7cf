import { type Clock, Semaphore } from "../../../platform/base/index.ts";
import type { HeldHistory, PageRef } from "../../../store/mvcc/index.ts";

/** The number of steps that all large reads together may run in one event loop iteration. They take about 3 ms. */
export const turnsPerIteration = 16;
/** Steps with very large values take longer, so the turns also end after this time. */
const iterationMs = 10;
/** The maximum number of steps that load pages at the same time. It bounds the pages that large reads pin. */
const loadsMax = 8;

/**
 * Shares the event loop and the disk among large reads, in order of arrival. A turn is the right to run one step of a
 * read. When the turns of an event loop iteration are used up, reads wait for a later iteration.
 */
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

  /** Deducts turns from this iteration's budget, and schedules the refill. */
  spend(turns: number): void {
    this.#left -= turns;
    if (this.#isRefilling) return;
    this.#isRefilling = true;
    this.#beganMs = this.#clock.monotonicMs();
    void this.#clock.yield().then(() => this.#refill());
  }

  /**
   * Queues `job` for a later iteration. The job must call `spend` itself. Call this only while `isUsedUp` is true,
   * because otherwise no refill may be scheduled.
   */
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
