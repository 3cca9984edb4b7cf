import type { Clock, Timer } from "../../platform/base/index.ts";
import type { Http2Limits } from "./limits.ts";

const intervalMs = 1_000;

/**
 * Limits the rate at which a client resets unfinished requests to half of what a `FloodGuard` allows. A server closes a
 * connection that has too many resets, so on a shared connection one client could otherwise fail the requests of all.
 * The queue is bounded by the number of streams that are open at the server.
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

  /** The number of delayed resets. The server still counts their streams as open. */
  get waitingCount(): number {
    return this.#waiting.length;
  }

  /** Calls `reset` now or later. */
  add(reset: () => void): void {
    if (this.#recent === 0) this.#leakLater();
    this.#waiting.push(reset);
    this.#sendDue();
  }

  /** Drops the delayed resets after the connection has closed. */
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
