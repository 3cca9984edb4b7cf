// Does a job on one machine at a time, and continues where the last one stopped.
import { compare, type EtcdError, type Lock, op } from "etcd-appliance/client";
import { leaseSeconds } from "../shared/announce.ts";
import { forever, pause, start } from "../shared/program.ts";

const { args, client, stop } = start("lock JOB WORKER");
const [job, worker] = args;

/** The signal aborts when the lock is lost, and when the program stops. */
async function work(signal: AbortSignal, lock: Lock): Promise<void> {
  console.log(`${worker} has the lock`);
  while (!signal.aborted) {
    try {
      const step = await nextStep(signal, lock);
      if (step === undefined) break;
      console.log(`${worker} did step ${step}`);
    } catch (error) {
      // The step may or may not have been applied. The next iteration finds out.
      if (!signal.aborted) console.error(`a step of ${job}: ${(error as EtcdError).message}`);
    }
    await pause(1000, signal);
  }
  if (!stop.aborted) console.log(`${worker} lost the lock`);
}

/**
 * Writes only if the lock is still held. A worker that was suspended for a minute may believe that it is.
 * @returns undefined if somebody else has the lock, or if an earlier write has arrived late: either way, the worker
 * stops and releases the lock
 */
async function nextStep(signal: AbortSignal, lock: Lock): Promise<number | undefined> {
  const key = `/jobs/${job}`;
  const known = await client.get(key, { signal });
  const step = Number(known?.value ?? 0) + 1;
  const { succeeded } = await client.transaction(
    { if: [lock.isOwned, compare(key).modRevision("=", known?.modRevision ?? 0)], do: [op.put(key, String(step))] },
    { signal },
  );
  return succeeded ? step : undefined;
}

await forever(`working on ${job}`, stop, async () => {
  console.log(`${worker} waits for the lock`);
  await client.lock(`/locks/${job}`, work, { ttlSeconds: leaseSeconds, signal: stop });
});
await client.close();
console.log(`${worker} stopped`);
