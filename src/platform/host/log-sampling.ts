import type { Clock } from "../base/index.ts";

/** Number of equal messages per second written before sampling begins (etcd: 100). */
const samplingInitial = 100;
/** Then one in this many is written (etcd: 100). */
const samplingThereafter = 100;
/** Different messages counted per second; more of them restart the count, which only lets more lines through. */
const messagesMax = 1_024;

/** Limits a flood of equal messages: per second and message it passes 100, then every hundredth. */
export class LogSampling {
  readonly #clock: Clock;
  #second = -1;
  readonly #counts = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether this occurrence is to be written. `key` is level and message. */
  admits(key: string): boolean {
    const second = Math.floor(this.#clock.monotonicMs() / 1_000);
    if (second !== this.#second || this.#counts.size >= messagesMax) {
      this.#second = second;
      this.#counts.clear();
    }
    const count = (this.#counts.get(key) ?? 0) + 1;
    this.#counts.set(key, count);
    return count <= samplingInitial || (count - samplingInitial) % samplingThereafter === 0;
  }
}
