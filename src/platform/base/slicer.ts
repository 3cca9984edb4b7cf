import type { Clock } from "./ports.ts";

/** How long background work may hold the event loop. */
const sliceMs = 5;

/**
 * Splits long-running work into time slices: call `pause` wherever the work can be interrupted. Any other code may run
 * during a pause, so conditions must be checked after it.
 */
export class Slicer {
  readonly #clock: Clock;
  readonly #sliceMs: number;
  #startedMs: number;
  #wake: (() => void) | undefined;
  #skipsSleeps = false;

  constructor(clock: Clock, heldMs: number = sliceMs) {
    this.#clock = clock;
    this.#sliceMs = heldMs;
    this.#startedMs = clock.monotonicMs();
  }

  /** Check this before awaiting `pause`, which costs a microtask even if there is time left. */
  get isDue(): boolean {
    return this.#clock.monotonicMs() - this.#startedMs >= this.#sliceMs || this.#clock.preempts?.() === true;
  }

  async pause(): Promise<void> {
    await this.#clock.yield();
    this.#startedMs = this.#clock.monotonicMs();
  }

  /** Sleeps for `restMs` before the next slice, so that background work leaves time for other work. */
  async rest(restMs: number): Promise<void> {
    if (restMs <= 0 || this.#skipsSleeps) return this.pause();
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = this.#clock.after(restMs, resolve);
    this.#wake = resolve;
    await promise;
    timer.cancel();
    this.#startedMs = this.#clock.monotonicMs();
  }

  /** Ends the current sleep, and skips all later ones. */
  skipSleeps(): void {
    this.#skipsSleeps = true;
    this.#wake?.();
  }
}
