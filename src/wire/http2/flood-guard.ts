import { ConnectionError, ErrorCode } from "./error-code.ts";
import type { Http2Limits } from "./limits.ts";

/**
 * Limits how often a client may send frames that cause work but achieve nothing. Every method except `leak` counts one
 * such frame.
 * @throws {ConnectionError} ENHANCE_YOUR_CALM when the limit is exceeded
 */
export class FloodGuard {
  readonly #limits: Http2Limits;
  // Leaky buckets: each holds a burst, and leaks at the sustained rate.
  #controls = 0;
  #resets = 0;
  #cancels = 0;
  #idleFrames = 0;

  constructor(limits: Http2Limits) {
    this.#limits = limits;
  }

  /** Call this every second. */
  leak(): void {
    const { controlsPerSecond, resetsPerSecond, cancelsPerSecond } = this.#limits;
    this.#controls = Math.max(0, this.#controls - controlsPerSecond);
    this.#resets = Math.max(0, this.#resets - resetsPerSecond);
    this.#cancels = Math.max(0, this.#cancels - cancelsPerSecond);
    this.#idleFrames = Math.max(0, this.#idleFrames - this.#limits.idleFramesPerSecond);
  }

  /** Counts a SETTINGS or PING frame. */
  control(): void {
    if (++this.#controls > this.#limits.controlBurst) throw tooMany("SETTINGS or PING frames");
  }

  /** Counts a stream that is reset because of a client error, or before its request was complete. */
  reset(): void {
    if (++this.#resets > this.#limits.resetBurst) throw tooMany("stream resets");
  }

  /** Counts a request that is cancelled before its response, for example after a timeout. */
  cancel(): void {
    if (++this.#cancels > this.#limits.cancelBurst) throw tooMany("cancelled requests");
  }

  /** Counts a frame that has no effect. */
  idleFrame(): void {
    if (++this.#idleFrames > this.#limits.idleFrameBurst) {
      throw tooMany("frames without effect");
    }
  }
}

function tooMany(what: string): ConnectionError {
  return new ConnectionError(ErrorCode.enhanceYourCalm, `too many ${what}`);
}
