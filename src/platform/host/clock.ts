import { type Clock, type MonotonicMs, startTimer, type Timer, timerGridMs, type WallMs } from "../base/index.ts";

/** The machine's clocks and timers. Timers do not keep the process alive: see keep-alive.ts. */
export class RealClock implements Clock {
  /** The callbacks for each multiple of `timerGridMs`. */
  readonly #slots = new Map<number, Set<{ run(): void }>>();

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

  onGrid(delayMs: number, run: () => void): Timer {
    const nowMs = performance.now();
    const slot = Math.max(Math.round((nowMs + delayMs) / timerGridMs), Math.floor(nowMs / timerGridMs) + 1);
    const timers = this.#slots.getOrInsertComputed(slot, () => {
      this.after(Math.ceil(slot * timerGridMs - nowMs), () => this.#fire(slot));
      return new Set();
    });
    const timer = { run, cancel: (): void => void timers.delete(timer) };
    timers.add(timer);
    return timer;
  }

  #fire(slot: number): void {
    const timers = this.#slots.get(slot)!;
    this.#slots.delete(slot);
    for (const { run } of timers) {
      try {
        run();
      } catch (error) {
        // A proxy survives an uncaught error, and its other timers must go on.
        queueMicrotask(() => {
          throw error;
        });
      }
    }
  }

  soon(run: () => void): void {
    setImmediate(run);
  }

  yield(): Promise<void> {
    return new Promise((resolve) => setImmediate(resolve));
  }
}
