// Measurements of a single member.
import { runH2load } from "./h2load.ts";
import { runLoad } from "./load/closed-loop.ts";
import { ordered, scatteredPuts } from "./load/key-order.ts";
import { watchFanOut } from "./load/watch-fan-out.ts";
import { type Measured, measureUsage } from "./measured.ts";
import { listMessage, paths, putMessage, rangeMessage, txnMessage } from "./messages.ts";
import { type Row, sharedRun } from "./row.ts";
import { onServer, type Server } from "./servers.ts";
import { takeSnapshot } from "./snapshot.ts";

async function fill(server: Server, keys: number): Promise<void> {
  await runLoad({
    ports: [server.port],
    path: paths.put,
    message: ordered(keys, putMessage),
    requests: keys,
    connections: 10,
    concurrency: 500,
  });
}

/** Warms up a new server: its first requests are not measured. */
async function warmUp(server: Server): Promise<void> {
  const warm = { ports: [server.port], requests: 20_000, connections: 10, concurrency: 100 };
  await runLoad({ ...warm, path: paths.put, message: (n) => putMessage(n % 1000) });
  await runLoad({ ...warm, path: paths.range, message: (n) => rangeMessage(n % 1000) });
}

async function h2loadRow(
  server: Server,
  load: { path: string; message: Buffer; requests: number; concurrency: number },
): Promise<Measured> {
  await warmUp(server);
  const connections = load.concurrency === 1 ? 1 : 10;
  return measureUsage(server, () => runH2load({ ports: [server.port], connections, ...load }));
}

async function loopRow(
  server: Server,
  load: { path: string; message: (n: number) => Buffer; requests: number; concurrency: number },
): Promise<Measured> {
  await warmUp(server);
  const connections = load.concurrency === 1 ? 1 : 10;
  return measureUsage(server, () => runLoad({ ports: [server.port], connections, ...load }));
}

const unit = "req/s";
const better = "more";

const ofSnapshot = sharedRun(onServer((server) => takeSnapshot(server, { withPuts: false })));
const ofMillion = sharedRun(
  onServer(async (server) => {
    await fill(server, 1_000_000);
    const filled = server.usage();
    await server.stop();
    return { filled, restart: { value: await server.run(), ...server.usage() } };
  }),
);

export const rows: readonly Row[] = [
  {
    name: "puts 256 B, 100 concurrent, 100,000 keys",
    unit,
    better,
    target: 2,
    run: onServer((server) => loopRow(server, { ...scatteredPuts, requests: 200_000, concurrency: 100 })),
  },
  {
    name: "puts 256 B, 1 client in sequence",
    unit,
    better,
    target: 1.2,
    run: onServer((server) =>
      loopRow(server, { path: paths.put, message: putMessage, requests: 5_000, concurrency: 1 }),
    ),
  },
  {
    name: "linearizable ranges, 1 key, 100 concurrent (h2load)",
    unit,
    better,
    target: 4,
    run: onServer((server) =>
      h2loadRow(server, { path: paths.range, message: rangeMessage(1), requests: 200_000, concurrency: 100 }),
    ),
  },
  {
    name: "txn (1 compare, 2 ops), 100 concurrent",
    unit,
    better,
    target: 2,
    run: onServer((server) =>
      loopRow(server, { path: paths.txn, message: txnMessage, requests: 100_000, concurrency: 100 }),
    ),
  },
  {
    name: "range of 10,000 keys x 256 B",
    unit,
    better,
    target: 1,
    run: onServer(async (server) => {
      await fill(server, 10_000);
      const load = { path: paths.range, message: () => listMessage, requests: 100, connections: 1, concurrency: 1 };
      await runLoad({ ports: [server.port], ...load });
      return measureUsage(server, () => runLoad({ ports: [server.port], ...load }));
    }),
  },
  {
    name: "1 put seen by 1,000 watchers: last delivery",
    unit: "ms",
    better: "less",
    target: 1,
    run: onServer((server) => watchFanOut(server, { watchers: 1_000, puts: 50, put: putMessage })),
  },
  {
    name: "RSS after 1,000,000 keys x 256 B",
    unit: "MB",
    better: "less",
    target: 1,
    rounds: 1,
    run: ofMillion(({ filled }) => ({ ...filled, value: filled.rssBytes / 1e6 })),
  },
  {
    name: "snapshot of 1 GB, by upstream etcdctl",
    unit: "s",
    better: "less",
    target: 1,
    rounds: 1,
    run: ofSnapshot((taken) => taken.seconds),
  },
  {
    name: "snapshot of 1 GB: by how much the server's own memory grows",
    unit: "MB",
    better: "less",
    target: 64,
    targetOf: "appliance",
    rounds: 1,
    run: ofSnapshot((taken) => taken.growth),
  },
  {
    name: "four snapshots of 1 GB at once: by how much the server's own memory grows",
    unit: "MB",
    better: "less",
    target: 64,
    targetOf: "appliance",
    rounds: 1,
    run: onServer(async (server) => (await takeSnapshot(server, { withPuts: false, atOnce: 4 })).growth),
  },
  {
    name: "snapshot of 1 GB: p99 of 1,000 puts a second, of that before",
    unit: "x",
    better: "less",
    target: 1.5,
    targetOf: "appliance",
    rounds: 1,
    run: onServer(async (server) => (await takeSnapshot(server, { withPuts: true })).p99Ratio),
  },
  {
    name: "restart with 1,000,000 keys until /health is true",
    unit: "s",
    better: "less",
    target: 0.5,
    rounds: 1,
    run: ofMillion(({ restart }) => restart),
  },
];
