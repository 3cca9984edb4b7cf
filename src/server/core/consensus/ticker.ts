import type { Clock, MonotonicMs, Timer } from "../../../platform/base/index.ts";

/**
 * Ticks at a steady rate. Ticks missed while the event loop or the machine was stalled are not replayed. A burst of
 * ticks would make a follower time out although its leader's messages are already waiting in a socket.
 */
export class Ticker {
  readonly #clock: Clock;
  readonly #intervalMs: number;
  readonly #tick: (lateMs: number) => void;
  #dueMs: MonotonicMs = 0;
  #timer: Timer | undefined;

  constructor(clock: Clock, options: { readonly intervalMs: number; tick(lateMs: number): void }) {
    this.#clock = clock;
    this.#intervalMs = options.intervalMs;
    this.#tick = (lateMs) => options.tick(lateMs);
  }

  start(): void {
    this.#dueMs = this.#clock.monotonicMs() + this.#intervalMs;
    this.#arm();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #arm(): void {
    const nowMs = this.#clock.monotonicMs();
    if (this.#dueMs <= nowMs) this.#dueMs = nowMs + this.#intervalMs;
    this.#timer = this.#clock.after(this.#dueMs - nowMs, () => {
      const lateMs = this.#clock.monotonicMs() - this.#dueMs;
      this.#dueMs += this.#intervalMs;
      this.#arm();
      this.#tick(lateMs);
    });
  }
}
