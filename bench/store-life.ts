// The life of a store with many keys, from its first write to a compaction: the server's cost of each step.
import { LightClient } from "../src/client/light/index.ts";
import { etcdserverpb, services } from "../src/wire/protobuf/index.ts";
import { type LoadResult, runLoad } from "./load/closed-loop.ts";
import { keyOrder } from "./load/key-order.ts";
import { everyPod, operationsPerTxn, podDeletes, podPuts } from "./load/pod-messages.ts";
import type { Measured } from "./measured.ts";
import { paths } from "./messages.ts";
import { options } from "./options.ts";
import { Server, type ServerKind } from "./servers.ts";

const { CompactionRequest, RangeRequest } = etcdserverpb;
const KV = services["etcdserverpb.KV"];

/** Upstream removes 1,000 records, pauses for 10 ms, and so on. */
const timeoutMs = 30 * 60_000;
const idleLookMs = 1_000;
/** Share of one CPU that a server without clients uses. */
const idleShare = 0.05;

export interface StoreLife {
  /** Each with the server's CPU time, including background work after the last response. */
  readonly writing: Measured;
  /** `value` is the time until `/health` is true. */
  readonly restart: Measured;
  /** For half of the keys; not with `--brief`. */
  readonly deleting?: Measured;
  readonly compacting?: Measured;
}

export async function storeLife(kind: ServerKind, keys: number): Promise<StoreLife> {
  const server = await Server.start(kind);
  try {
    const writing = await measureCost(server, () => send(server, keys, podPuts(keyOrder(keys))));
    await server.stop();
    const seconds = await server.run();
    // Measured from the start of the process.
    const restart = { ...(await whenIdle(server)), value: seconds };
    await expectKeys(server, keys);
    if (options.brief) return { writing, restart };
    const doomed = keyOrder(keys, 1).subarray(0, keys / 2);
    const deleting = await measureCost(server, () => send(server, doomed.length, podDeletes(doomed)));
    const revision = await expectKeys(server, keys - doomed.length);
    const compacting = await measureCost(server, () => compact(server, revision));
    return { writing, restart, deleting, compacting };
  } finally {
    await server.remove();
  }
}

async function send(server: Server, keys: number, message: (n: number) => Buffer): Promise<Partial<LoadResult>> {
  const requests = Math.ceil(keys / operationsPerTxn);
  const load = { ports: [server.port], path: paths.txn, connections: 4, concurrency: 16 };
  const result = await runLoad({ ...load, requests, message });
  if (result.failed > 0) throw new Error(`${result.failed} transactions failed`);
  return result;
}

async function measureCost(server: Server, work: () => Promise<Partial<LoadResult>>): Promise<Measured> {
  const before = server.usage();
  const { p50Ms, p99Ms } = await work();
  const { cpuSeconds, rssBytes } = await whenIdle(server);
  const latencies = p50Ms === undefined || p99Ms === undefined ? {} : { p50Ms, p99Ms };
  const used = cpuSeconds - before.cpuSeconds;
  return { value: used, cpuSeconds: used, rssBytes, ...latencies };
}

/** The server's usage after all its background work is done. */
async function whenIdle(server: Server): Promise<Omit<Measured, "value">> {
  for (let before = server.usage(); ;) {
    await new Promise((resolve) => setTimeout(resolve, idleLookMs));
    const now = server.usage();
    if (now.cpuSeconds - before.cpuSeconds < (idleShare * idleLookMs) / 1000) return now;
    before = now;
  }
}

/** @returns the revision of the store */
async function expectKeys(server: Server, keys: number): Promise<number> {
  const request = RangeRequest.create({ ...everyPod, countOnly: true });
  const { count, header } = await withClient(server, (client) => client.unary(KV.Range, request, { timeoutMs }));
  if (Number(count) !== keys) throw new Error(`the store has ${count} keys instead of ${keys}`);
  return Number(header!.revision);
}

async function compact(server: Server, revision: number): Promise<Partial<LoadResult>> {
  const request = CompactionRequest.create({ revision: BigInt(revision), physical: true });
  await withClient(server, (client) => client.unary(KV.Compact, request, { timeoutMs }));
  return {};
}

async function withClient<T>(server: Server, call: (client: LightClient) => Promise<T>): Promise<T> {
  const client = new LightClient({ endpoints: [`127.0.0.1:${server.port}`] });
  try {
    return await call(client);
  } finally {
    client.close();
  }
}
