import { type Clock, type MonotonicMs, startTimer, type Timer, type WallMs } from "../base/index.ts";

/** The machine's clocks and timers. Timers do not keep the process alive: see keep-alive.ts. */
export class RealClock implements Clock {
  monotonicMs(): MonotonicMs {
    return performance.now();
  }

  wallMs(): WallMs {
    return Date.now();
  }

  cpuMs(): number {
    // This makes Linux account for the running thread. Otherwise its time advances only at ticks, up to 10 ms apart.
    process.cpuUsage();
    const { user, system } = process.threadCpuUsage();
    return (user + system) / 1_000;
  }

  after(delayMs: number, run: () => void): Timer {
    return startTimer(delayMs, run, "unref");
  }

  soon(run: () => void): void {
    setImmediate(run);
  }

  yield(): Promise<void> {
    return new Promise((resolve) => setImmediate(resolve));
  }
}
