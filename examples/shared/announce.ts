import { forever, type Program, pause } from "./program.ts";

/**
 * How long keys outlive a program that has crashed or is partitioned. Shorter leases could expire while etcd elects a
 * leader of its own.
 */
export const leaseSeconds = 10;

/** Keeps a key in etcd until the program stops, and puts it back after its lease was lost. */
export async function announce({ client, stop }: Program, key: string, value: string): Promise<void> {
  await forever(`announcing ${key}`, stop, async () => {
    const lease = await client.lease({ ttlSeconds: leaseSeconds, signal: stop });
    try {
      await client.put(key, value, { lease, signal: stop });
      console.log(`announced ${key}`);
      while (!stop.aborted && !lease.lost.aborted) {
        await pause(60_000, AbortSignal.any([stop, lease.lost]));
      }
      if (lease.lost.aborted) console.log(`lost ${key}`);
    } finally {
      await lease.close();
    }
  });
  console.log(`stopped announcing ${key}`);
}
