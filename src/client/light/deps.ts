import type { MonotonicMs, Timer } from "../../platform/base/index.ts";

/** The client's sources of time and randomness. */
export interface ClientDeps {
  monotonicMs(): MonotonicMs;
  /** Calls `run` once after `delayMs`. Keeps the process alive, as a waiting call is unfinished work. */
  after(delayMs: number, run: () => void): Timer;
  /** Uniformly distributed over 0 <= n < 1. */
  fraction(): number;
}

/** Longest delay of Node's timers; a longer one would fire at once. */
const delayMsMax = 2 ** 31 - 1;

export const systemDeps: ClientDeps = {
  // process.hrtime is used because the module behind performance.now takes two milliseconds to load.
  monotonicMs() {
    const [seconds, nanoseconds] = process.hrtime();
    return seconds * 1e3 + nanoseconds / 1e6;
  },
  after(delayMs, run) {
    const timer = setTimeout(run, Math.min(delayMs, delayMsMax));
    return { cancel: () => clearTimeout(timer) };
  },
  fraction: () => Math.random(),
};
