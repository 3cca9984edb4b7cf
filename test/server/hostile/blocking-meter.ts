// The duration of single event loop iterations, as CPU time of the main thread. Time in which the machine ran something
// else does not count, nor do V8's garbage collections and malloc_trim, which depend on the size of the heap and not on
// what is done in an iteration.
import { PerformanceObserver, performance } from "node:perf_hooks";
import { sampledCpuMs, samplePeriodMs } from "./sampled-cpu-time.ts";

/**
 * The goal is 10 ms. The largest requests take up to 31 ms, and the same work twice as long on a busy machine as on a
 * quiet one: CPU time increases under load, too.
 */
export const blockedMsMax = 60;

const microsecondsPerMs = 1000;
/** Shorter iterations are ignored. */
const longMs = 5;

interface Iteration {
  readonly fromMs: number;
  readonly toMs: number;
  readonly cpuMs: number;
}

function readClocks(countsKernel: boolean): {
  readonly ms: number;
  readonly cpuMs: number;
  readonly sampledMs: number;
} {
  const { user, system } = process.threadCpuUsage();
  const cpuMs = (countsKernel ? user + system : user) / microsecondsPerMs;
  return { ms: performance.now(), cpuMs, sampledMs: sampledCpuMs() };
}

type Pause = Pick<PerformanceEntry, "startTime" | "duration">;

export class BlockingMeter {
  readonly #observer = new PerformanceObserver((list) => this.#pauses.push(...list.getEntries()));
  #pauses: Pause[] = [];
  #iterations: Iteration[] = [];
  readonly #countsKernel: boolean;
  #last: ReturnType<typeof readClocks>;

  constructor({ countsKernel = true } = {}) {
    this.#countsKernel = countsKernel;
    this.#last = readClocks(countsKernel);
    this.#observer.observe({ entryTypes: ["gc"] });
  }

  /** To be called once in each iteration. */
  tick(): void {
    const now = readClocks(this.#countsKernel);
    // Continuous work exceeds its sampled time by less than one period. Anything more is a pause of the virtual CPU.
    const cpuMs = Math.min(now.cpuMs - this.#last.cpuMs, now.sampledMs - this.#last.sampledMs + samplePeriodMs);
    if (cpuMs > longMs) this.#iterations.push({ fromMs: this.#last.ms, toMs: now.ms, cpuMs });
    this.#last = now;
  }

  /** Runs `work` without counting its time. */
  exclude<T>(work: () => T): T {
    const startTime = performance.now();
    const result = work();
    this.#pauses.push({ startTime, duration: performance.now() - startTime });
    return result;
  }

  /** The longest iteration since the last call. */
  takeWorstMs(): number {
    this.#pauses.push(...this.#observer.takeRecords());
    const worstMs = Math.max(0, ...this.#iterations.map((turn) => this.#workMs(turn)));
    this.#iterations = [];
    this.#pauses = [];
    return worstMs;
  }

  #workMs({ fromMs, toMs, cpuMs }: Iteration): number {
    const within = this.#pauses.filter(({ startTime }) => startTime >= fromMs && startTime < toMs);
    return cpuMs - within.reduce((sum, { duration }) => sum + duration, 0);
  }
}
