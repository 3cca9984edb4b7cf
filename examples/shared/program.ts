// The start of every example program.
import { setTimeout as after } from "node:timers/promises";
import { Client, EtcdError } from "etcd-appliance/client";

export interface Program {
  readonly args: readonly string[];
  /** It notices dead connections, and replaces them. */
  readonly client: Client;
  /** Aborts when the program is asked to stop. */
  readonly stop: AbortSignal;
}

export function start(usage: string): Program {
  const args = process.argv.slice(2);
  if (args.length !== usage.split(" ").length - 1) fail(`usage: ${usage}`);
  const endpoints = process.env.ETCD_ENDPOINTS;
  if (!endpoints) {
    fail("ETCD_ENDPOINTS is not set; expected host:port of each member, separated by commas");
  }
  const stopping = new AbortController();
  for (const signal of ["SIGTERM", "SIGINT"]) process.once(signal, () => stopping.abort());
  return { args, client: new Client({ endpoints: endpoints.split(",") }), stop: stopping.signal };
}

function fail(message: string): never {
  console.error(message);
  process.exit(1);
}

/** Waits, but not longer than until the signal aborts. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await after(ms, undefined, { signal }).catch(() => undefined);
}

/** Retries after errors, such as a lost lease, until the program stops. */
export async function forever(what: string, stop: AbortSignal, once: () => Promise<void>): Promise<void> {
  while (!stop.aborted) {
    try {
      await once();
    } catch (error) {
      if (stop.aborted) return;
      if (!(error instanceof EtcdError)) throw error;
      console.error(`${what}: ${error.message}; trying again`);
    }
    await pause(1000, stop);
  }
}
