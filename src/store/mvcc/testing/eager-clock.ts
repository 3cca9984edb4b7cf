import type { Clock, Timer } from "../../../platform/base/index.ts";

/**
 * A clock for background work in tests: it advances by a millisecond on every read, so that slices end after a few
 * steps, and timers run in the next event loop tick.
 */
export class EagerClock implements Clock {
  #nowMs = 0;

  monotonicMs(): number {
    return this.#nowMs++;
  }

  wallMs(): number {
    return 1_700_000_000_000 + this.#nowMs;
  }

  after(delayMs: number, run: () => void): Timer {
    this.#nowMs += delayMs;
    const immediate = setImmediate(run);
    return { cancel: () => clearImmediate(immediate) };
  }

  soon(run: () => void): void {
    setImmediate(run);
  }

  yield(): Promise<void> {
    return new Promise((resolve) => setImmediate(resolve));
  }
}
