// The JSON gateway, /metrics, and the CPU time of large puts and resumed watches, on one member that has just started.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { etcdserverpb, services } from "../src/wire/protobuf/index.ts";
import { EtcdClient } from "../test/support/etcd-client.ts";
import { type H2load, runH2load } from "./h2load.ts";
import { runLoad } from "./load/closed-loop.ts";
import { ordered } from "./load/key-order.ts";
import { type Measured, measureUsage } from "./measured.ts";
import { keyOf, paths, putOfValue } from "./messages.ts";
import type { Row } from "./row.ts";
import { onServer, type Server } from "./servers.ts";
import { usageSince } from "./usage.ts";

const { WatchCreateRequest, WatchRequest } = etcdserverpb;
const listedKeys = 2_000;
const resumed = { ranges: 100, keysEach: 5_000, revisions: 500_000, events: 100_000 };

async function putAll(server: Server, requests: number, message: (n: number) => Buffer): Promise<void> {
  const load = { ports: [server.port], path: paths.put, connections: 10, concurrency: 500 };
  assert.equal((await runLoad({ ...load, requests, message })).failed, 0);
}

function httpRow(
  name: string,
  { target, body, ...load }: Pick<H2load, "path" | "requests" | "connections"> & { target: number; body?: object },
): Row {
  const run = onServer(async (server) => {
    await putAll(server, listedKeys, (n) => putOfValue(n, randomBytes(512)));
    const message = body && Buffer.from(JSON.stringify(body));
    const ports = [server.port];
    return measureUsage(server, () =>
      runH2load({ ...load, ports, message, isHttp1: true, concurrency: load.connections }),
    );
  });
  return { name: `interfaces: ${name}`, unit: "req/s", better: "more", target, run };
}

function putRow(kilobytes: number, { requests, concurrency }: Pick<H2load, "requests" | "concurrency">): Row {
  const run = onServer(async (server): Promise<Measured> => {
    const message = putOfValue(0, randomBytes(kilobytes * 1024));
    const load = { ports: [server.port], path: paths.put, message, requests, concurrency, connections: 10 };
    const measured = await measureUsage(server, () => runH2load(load));
    return { ...measured, value: (1e6 * measured.cpuSeconds) / requests };
  });
  return { name: `interfaces: CPU time of a put of ${kilobytes} KB`, unit: "µs", better: "less", target: 0.7, run };
}

/** Each watch has a hundredth of the history. The member is restarted first, so that its cache is cold. */
async function resumeWideWatches(server: Server): Promise<Measured> {
  const { ranges, keysEach, revisions, events } = resumed;
  const value = randomBytes(100);
  await putAll(
    server,
    revisions,
    ordered(ranges * keysEach, (n) => putOfValue(n, value)),
  );
  await server.stop();
  await server.run();
  const client = new EtcdClient(`127.0.0.1:${server.port}`);
  const before = server.usage();
  const stream = client.stream(services["etcdserverpb.Watch"].Watch);
  for (let n = 0; n < ranges; n++) {
    const range = { key: keyOf(n * keysEach), rangeEnd: keyOf((n + 1) * keysEach), startRevision: 2n };
    stream.write(WatchRequest.create({ createRequest: WatchCreateRequest.create(range) }));
  }
  let received = 0;
  const used = await new Promise<Omit<Measured, "value">>((resolve, reject) => {
    stream.on("error", reject).on("data", (response: etcdserverpb.WatchResponse) => {
      received += response.events.length;
      if (received >= events) resolve(usageSince(before, server.usage()));
    });
  });
  const measured = { ...used, value: (1e6 * used.cpuSeconds) / received };
  stream.cancel();
  client.close();
  return measured;
}

const [key, rangeEnd] = [keyOf(0), keyOf(listedKeys)].map((bytes) => bytes.toString("base64"));

export const rows: readonly Row[] = [
  httpRow("JSON get, 50 concurrent", {
    path: "/v3/kv/range",
    body: { key },
    requests: 30_000,
    connections: 50,
    target: 2,
  }),
  httpRow(`JSON list of ${listedKeys} keys, 4 concurrent`, {
    path: "/v3/kv/range",
    body: { key, range_end: rangeEnd },
    requests: 200,
    connections: 4,
    target: 1.7,
  }),
  httpRow("/metrics, 1 client in sequence", { path: "/metrics", requests: 500, connections: 1, target: 1.4 }),
  putRow(8, { requests: 30_000, concurrency: 100 }),
  putRow(64, { requests: 6_000, concurrency: 100 }),
  putRow(512, { requests: 800, concurrency: 20 }),
  {
    name: `interfaces: CPU time per event of ${resumed.ranges} resumed watches on ${resumed.keysEach} keys each`,
    unit: "µs",
    better: "less",
    target: 0.5,
    rounds: 1,
    run: onServer(resumeWideWatches),
  },
];
