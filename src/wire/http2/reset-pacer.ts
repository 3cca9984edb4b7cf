import type { Clock, Timer } from "../../platform/base/index.ts";
import type { Http2Limits } from "./limits.ts";

const intervalMs = 1_000;

/**
 * Delays resets of unfinished requests to half of what a `FloodGuard` allows. A server closes a connection with too
 * many, and on a shared connection one client's resets would then fail the requests of all. The queue is no longer than
 * the streams that the server has open.
 */
export class ResetPacer {
  readonly #clock: Pick<Clock, "after">;
  readonly #limits: Pick<Http2Limits, "resetBurst" | "resetsPerSecond">;
  readonly #waiting: (() => void)[] = [];
  /** A leaky bucket, as at the server. */
  #recent = 0;
  #timer: Timer | undefined;

  constructor(clock: Pick<Clock, "after">, limits: Http2Limits) {
    this.#clock = clock;
    this.#limits = limits;
  }

  /** Streams that are still open at the server. */
  get waitingCount(): number {
    return this.#waiting.length;
  }

  /** Calls `reset` now or later. */
  add(reset: () => void): void {
    if (this.#recent === 0) this.#leakLater();
    this.#waiting.push(reset);
    this.#sendDue();
  }

  /** The connection is closed. */
  clear(): void {
    this.#waiting.length = 0;
    this.#timer?.cancel();
  }

  #sendDue(): void {
    const count = Math.ceil(this.#limits.resetBurst / 2 - this.#recent);
    if (count <= 0) return;
    const due = this.#waiting.splice(0, count);
    this.#recent += due.length;
    for (const reset of due) reset();
  }

  #leakLater(): void {
    this.#timer = this.#clock.after(intervalMs, () => {
      this.#recent = Math.max(0, this.#recent - this.#limits.resetsPerSecond / 2);
      this.#sendDue();
      if (this.#recent > 0) this.#leakLater();
    });
  }
}
