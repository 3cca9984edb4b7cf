// How soon a write is visible at another member: service discovery reads any member, without consensus.
import { performance } from "node:perf_hooks";
import { LightClient } from "../../src/client/light/index.ts";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import type { Measured } from "../measured.ts";
import type { Cluster } from "./cluster.ts";

const { PutRequest, RangeRequest } = etcdserverpb;
const KV = services["etcdserverpb.KV"];
const tries = 6_000;
/** Until V8 has compiled the path of a write. A cluster that serves discovery has been running for much longer. */
const warmUpTries = 6_000;

export interface FollowerReads {
  /** Time from the response to a put until another member has it; the median in milliseconds. */
  readonly visibleMs: Measured;
  /** Reads of another member right after a put that miss it, in per cent. */
  readonly stalePercent: Measured;
}

/** Each put goes to one member, and the read to the next one. */
export async function followerReads(cluster: Cluster): Promise<FollowerReads> {
  const clients = cluster.ports.map((port) => new LightClient({ endpoints: [`127.0.0.1:${port}`] }));
  const key = Buffer.from("service");
  const read = RangeRequest.create({ key, serializable: true });
  const visibleMs: number[] = [];
  let stale = 0;
  for (let n = 0; n < tries + warmUpTries; n++) {
    const value = Buffer.from(String(n));
    await clients[n % clients.length]!.unary(KV.Put, PutRequest.create({ key, value }));
    const startedMs = performance.now();
    let reads = 0;
    for (let seen = false; !seen; reads++) {
      const { kvs } = await clients[(n + 1) % clients.length]!.unary(KV.Range, read);
      seen = kvs[0]?.value.equals(value) ?? false;
    }
    if (n < warmUpTries) continue;
    visibleMs.push(performance.now() - startedMs);
    if (reads > 1) stale++;
  }
  for (const client of clients) client.close();
  visibleMs.sort((a, b) => a - b);
  const quantile = (share: number): number => visibleMs[Math.floor(tries * share)]!;
  const measured = { p50Ms: quantile(0.5), p99Ms: quantile(0.99), ...cluster.usage() };
  return {
    visibleMs: { ...measured, value: quantile(0.5) },
    stalePercent: { ...measured, value: (stale / tries) * 100 },
  };
}
