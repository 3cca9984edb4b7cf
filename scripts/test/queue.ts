// One queue for all test files. A file starts when its weight fits into the cores. Most tests wait for timers and other
// programs much of the time, so a further file also starts whenever the running ones leave CPU time unused.
import { cpus } from "node:os";
import type { QueuedFile } from "./weight.ts";

/** The running files may all need the CPU at once, so their weights add up to at most this multiple of the cores. */
const overcommitMax = 2;
const idleCoresMin = 0.5;
const sampleMs = 1_000;

/** @param worker - no two files that run at the same time share it */
type Run = (file: string, worker: number) => Promise<void>;

interface QueueOptions {
  readonly cores: number;
  /** Reports the number of busy cores from time to time. @default from the kernel's counters, every second */
  readonly watchLoad?: (onSample: (busyCores: number) => void) => Disposable;
}

function watchCpus(onSample: (busyCores: number) => void): Disposable {
  const read = () => ({
    atMs: performance.now(),
    busyMs: cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0),
  });
  let last = read();
  return setInterval(() => {
    const now = read();
    onSample((now.busyMs - last.busyMs) / (now.atMs - last.atMs));
    last = now;
  }, sampleMs);
}

/** Starts the files in their order. @throws The first error of `run`; no file starts after it. */
export async function runQueue(
  files: readonly QueuedFile[],
  run: Run,
  { cores, watchLoad = watchCpus }: QueueOptions,
): Promise<void> {
  const waiting = [...files];
  /** The weight of each worker's file. */
  const running = new Map<number, number>();
  const { promise, resolve, reject } = Promise.withResolvers<void>();

  const startWithin = (capacity: number): boolean => {
    const next = waiting[0];
    const used = running.values().reduce((sum, weight) => sum + weight, 0);
    if (next === undefined || (running.size > 0 && used + next.cores > capacity)) return false;
    let worker = 0;
    while (running.has(worker)) worker++;
    waiting.shift();
    running.set(worker, next.cores);
    const finish = (): void => {
      running.delete(worker);
      fill();
    };
    const fail = (error: unknown): void => {
      waiting.length = 0;
      reject(error);
    };
    run(next.file, worker).then(finish, fail);
    return true;
  };
  const fill = (): void => {
    while (startWithin(cores));
    if (running.size === 0) resolve();
  };

  using _ = watchLoad((busyCores) => {
    if (cores - busyCores >= idleCoresMin) startWithin(cores * overcommitMax);
  });
  fill();
  await promise;
}
