import type { Clock } from "../../../platform/base/index.ts";

/** Cuts long work into slices, so that it does not block the event loop for long. */
export class Slices {
  readonly #clock: Clock;
  readonly #sliceMs: number;
  #startedMs: number;

  constructor(clock: Clock, sliceMs: number) {
    this.#clock = clock;
    this.#sliceMs = sliceMs;
    this.#startedMs = clock.monotonicMs();
  }

  /** Check this before awaiting `pause`, which costs a microtask even if there is time left. */
  get isOver(): boolean {
    return this.#clock.monotonicMs() - this.#startedMs >= this.#sliceMs;
  }

  async pause(): Promise<void> {
    await this.#clock.yield();
    this.#startedMs = this.#clock.monotonicMs();
  }
}
