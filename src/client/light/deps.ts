import type { ClientDeps } from "../policy/index.ts";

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
