import { once } from "node:events";
import { forever, type Program } from "./program.ts";

/**
 * How long keys outlive a program that has crashed or is partitioned. Shorter leases could expire while etcd elects a
 * leader of its own.
 */
export const leaseSeconds = 10;

/** Keeps a key in etcd until the program stops, and puts it back after its lease was lost. */
export async function announce({ client, stop }: Program, key: string, value: string): Promise<void> {
  await forever(`announcing ${key}`, stop, async () => {
    const registration = await client.register(key, value, {
      ttlSeconds: leaseSeconds,
      signal: stop,
      onRegistered: () => console.log(`announced ${key}`),
      onLost: () => console.log(`lost ${key}`),
    });
    if (!stop.aborted) await once(stop, "abort");
    await registration.close();
  });
  console.log(`stopped announcing ${key}`);
}
