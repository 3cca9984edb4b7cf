import { type Clock, type MonotonicMs, type Timer, timerGridMs } from "../../../platform/base/index.ts";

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
    const clock = this.#clock;
    const isOnGrid = clock.onGrid !== undefined && this.#intervalMs % timerGridMs === 0;
    if (isOnGrid) this.#dueMs = Math.round(this.#dueMs / timerGridMs) * timerGridMs;
    const run = (): void => {
      const lateMs = this.#clock.monotonicMs() - this.#dueMs;
      this.#dueMs += this.#intervalMs;
      this.#arm();
      this.#tick(lateMs);
    };
    this.#timer = isOnGrid ? clock.onGrid!(this.#dueMs - nowMs, run) : clock.after(this.#dueMs - nowMs, run);
  }
}
