import { startTimer } from "../../platform/base/long-timer.ts";
import type { ClientDeps } from "../policy/index.ts";

export const systemDeps: ClientDeps = {
  // process.hrtime is used because the module behind performance.now takes two milliseconds to load.
  monotonicMs() {
    const [seconds, nanoseconds] = process.hrtime();
    return seconds * 1e3 + nanoseconds / 1e6;
  },
  after: (delayMs, run) => startTimer(delayMs, run, "ref"),
  fraction: () => Math.random(),
};
