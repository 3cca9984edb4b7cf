import type { Clock } from "../base/index.ts";

/** Number of equal messages per second written before sampling begins (etcd: 100). */
const samplingInitial = 100;
/** Once sampling has begun, one in this many messages is written (etcd: 100). */
const samplingThereafter = 100;
/**
 * The limit on distinct messages counted per second. Reaching it resets the counts, which only lets more lines through.
 */
const messagesMax = 1_024;

/** Limits a flood of equal messages: per second and message it passes 100, then every hundredth. */
export class LogSampling {
  readonly #clock: Clock;
  #second = -1;
  readonly #counts = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Reports whether this occurrence should be logged. `key` consists of the level and the message. */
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
