import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import type { Backend } from "../../backend/index.ts";
import { createMemoryBackend } from "../../backend/testing/memory-backend.ts";
import type { Store } from "../../mvcc/index.ts";
import { openStore } from "../../mvcc/index.ts";
import { createWatchHub, type WatchHub } from "../hub.ts";
import { WatchClient } from "./client.ts";

export interface WatchFixture {
  readonly backend: Backend;
  readonly store: Store;
  readonly hub: WatchHub;
  /** How often the hub requested `catchUp`. */
  readonly lags: () => number;
  readonly client: (options?: ConstructorParameters<typeof WatchClient>[1]) => WatchClient;
  put(key: string, value: string): void;
  delete(key: string, end?: string): void;
  /** One transaction: a value is put, undefined deletes. */
  txn(writes: Readonly<Record<string, string | undefined>>): void;
  /** Runs catch-up steps until there is nothing to do, loading pages as needed. Returns the number of steps. */
  settle(): Promise<number>;
  close(): Promise<void>;
}

/** A store with a hub attached. */
export async function createWatchFixture(
  options: { requestBytesMax?: number; pageCacheBytesMax?: number; syncNotifyWatchersMax?: number } = {},
): Promise<WatchFixture> {
  const backend = await createMemoryBackend();
  const { pageCacheBytesMax, syncNotifyWatchersMax } = options;
  const clock = new ManualClock();
  const store = await openStore({
    backend,
    clock,
    compactionPauseMs: 0,
    ...(pageCacheBytesMax === undefined ? {} : { pageCacheBytesMax }),
  });
  let lags = 0;
  const clients: WatchClient[] = [];
  const hub = createWatchHub({
    store,
    identity: () => ({ clusterId: 1n, memberId: 2n, raftTerm: 3 }),
    requestBytesMax: options.requestBytesMax ?? 1_572_864,
    onLag: () => lags++,
    ...(syncNotifyWatchersMax === undefined ? {} : { syncNotifyWatchersMax }),
  });
  store.onChanges((written) => hub.notify(written));
  const txn = (writes: Readonly<Record<string, string | undefined>>): void => {
    const write = store.write();
    for (const [key, value] of Object.entries(writes)) {
      if (value === undefined) write.deleteRange(key, "");
      else write.put(key, Buffer.from(value, "latin1"), 0n);
    }
    write.end();
  };
  return {
    backend,
    store,
    hub,
    lags: () => lags,
    client: (clientOptions) => {
      clients.push(new WatchClient(hub, clientOptions));
      return clients.at(-1)!;
    },
    txn,
    put: (key, value) => txn({ [key]: value }),
    delete: (key, end = "") => {
      const write = store.write();
      write.deleteRange(key, end);
      write.end();
    },
    settle: () => settle(hub, { store, clients }),
    close: async () => {
      await store.close();
      await backend.close();
    },
  };
}

async function settle(
  hub: WatchHub,
  { store, clients }: { store: Store; clients: readonly WatchClient[] },
): Promise<number> {
  for (let steps = 0; ; steps++) {
    const result = await store.whenLoaded(() => hub.catchUp());
    if (result.kind !== "idle") continue;
    const reading = clients.filter(({ large }) => large !== undefined);
    if (reading.length === 0) return steps;
    for (const client of reading) await client.takeLarge();
  }
}
