import { performance } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";

interface Pace {
  readonly perSecond: number;
  readonly seconds: number;
  /** Ends the load early. Running operations still complete. */
  readonly signal?: AbortSignal;
}

/**
 * Begins operations at a fixed rate, without waiting for earlier ones. Latency counts from the time at which one was
 * due, so a stalled server cannot hide behind requests that were not sent.
 * @returns the latencies in milliseconds
 * @throws The error of the first operation that failed
 */
export async function pace(
  { perSecond, seconds, signal }: Pace,
  run: (n: number, dueMs: number) => Promise<unknown>,
): Promise<number[]> {
  const latencies: number[] = [];
  const failures: unknown[] = [];
  const running = new Set<Promise<unknown>>();
  const startMs = performance.now();
  for (let n = 0; n < perSecond * seconds && failures.length === 0 && !signal?.aborted; n++) {
    const dueMs = startMs + (n * 1000) / perSecond;
    // A timer may fire up to a millisecond early.
    while (performance.now() < dueMs) await sleep(Math.max(1, Math.ceil(dueMs - performance.now())));
    const operation: Promise<unknown> = run(n, dueMs)
      .then(
        () => latencies.push(performance.now() - dueMs),
        (error: unknown) => failures.push(error),
      )
      .finally(() => running.delete(operation));
    running.add(operation);
  }
  await Promise.all(running);
  if (failures.length > 0) throw failures[0];
  return latencies;
}
