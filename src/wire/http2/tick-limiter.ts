import type { Clock } from "../../platform/base/index.ts";

/**
 * Limits how many connections are served per event loop tick, in arrival order. Otherwise thousands of clients
 * that send or disconnect at once would all be served in one tick.
 */
export class TickLimiter {
  readonly #clock: Pick<Clock, "soon">;
  readonly #servedMax: number;
  readonly #waiting: (() => void)[] = [];
  #served = 0;
  #isNextDue = false;

  /** @param servedMax - how many are served in one tick */
  constructor(clock: Pick<Clock, "soon">, servedMax: number) {
    this.#clock = clock;
    this.#servedMax = servedMax;
  }

  /** Whether one more may be served now; otherwise it has to `wait`. */
  admits(): boolean {
    if (this.#waiting.length > 0 || this.#served >= this.#servedMax) return false;
    // Under light load the count carries over between ticks: resetting it in every tick would cost more than serving
    // the connections.
    if (++this.#served > this.#servedMax / 2) this.#beginNext();
    return true;
  }

  /** Calls `serve` in a later tick. */
  wait(serve: () => void): void {
    this.#waiting.push(serve);
    this.#beginNext();
  }

  #beginNext(): void {
    if (this.#isNextDue) return;
    this.#isNextDue = true;
    this.#clock.soon(() => {
      this.#isNextDue = false;
      const due = this.#waiting.splice(0, this.#servedMax);
      this.#served = due.length;
      if (due.length > 0) this.#beginNext();
      for (const serve of due) serve();
    });
  }
}
