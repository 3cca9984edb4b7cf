// The latency of a moderate load on three members that are far apart, or whose host is busy with other programs.
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { availableParallelism } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { PacedLoad } from "../load/paced-load.ts";
import type { Measured } from "../measured.ts";
import { paths, putMessage, rangeMessage } from "../messages.ts";
import { options } from "../options.ts";
import { type Row, sharedRun } from "../row.ts";
import type { ServerKind } from "../servers.ts";
import { usageSince } from "../usage.ts";
import { Cluster } from "./cluster.ts";

const oneWayMs = 25;
const spinnersPerCore = 2;
const perSecond = 300 * Math.min(1, options.scale);
const keys = 1_000;
const measuredMs = 1_000 * Math.min(30, options.seconds);
const warmUpMs = measuredMs / 3;
/** A change of leader fails some requests. More than 1% would leave the p99 without meaning. */
const failedMax = (0.01 * perSecond * measuredMs) / 1_000;

const requests = [
  { name: "puts", path: paths.put, encode: putMessage },
  { name: "linearizable reads", path: paths.range, encode: rangeMessage },
];

/** Sends all kinds of requests concurrently, and returns the p99 of each. */
function measure(cluster: Cluster): Promise<Measured[]> {
  const loads = requests.map(async ({ name, path, encode }) => {
    const message = (n: number) => encode(n % keys);
    const load = await PacedLoad.start({ ports: cluster.ports, connections: 6, perSecond, path, message });
    await sleep(warmUpMs);
    const before = cluster.usage();
    const { p50Ms, p99Ms } = await load.during(sleep(measuredMs));
    await load.stop();
    if (load.failed > failedMax) throw new Error(`${load.failed} ${name} of the ${cluster.kind} cluster failed`);
    return { ...usageSince(before, cluster.usage()), p50Ms, p99Ms, value: p99Ms };
  });
  return Promise.all(loads);
}

/** Timers of the same length fire in the order in which they were set. */
function forwardWithDelay(from: Socket, to: Socket): void {
  from.on("data", (chunk) => setTimeout(() => to.write(chunk), oneWayMs));
  from.on("close", () => setTimeout(() => to.destroy(), oneWayMs));
  from.on("error", () => from.destroy());
}

async function runDistant(kind: ServerKind): Promise<Measured[]> {
  await using cleanup = new AsyncDisposableStack();
  const routePeer = async (port: number): Promise<number> => {
    const relay = createServer({ noDelay: true }, (caller) => {
      const member = connect({ host: "127.0.0.1", port, noDelay: true });
      forwardWithDelay(caller, member);
      forwardWithDelay(member, caller);
    });
    await once(cleanup.use(relay).listen(0, "127.0.0.1"), "listening");
    return (relay.address() as AddressInfo).port;
  };
  return await measure(cleanup.adopt(await Cluster.start(kind, { flags: [], routePeer }), (one) => one.remove()));
}

async function runBusy(kind: ServerKind): Promise<Measured[]> {
  await using cleanup = new AsyncDisposableStack();
  const cluster = cleanup.adopt(await Cluster.start(kind, { flags: [] }), (one) => one.remove());
  const spinners = spinnersPerCore * availableParallelism();
  for (let n = 0; n < spinners; n++) cleanup.use(new Worker("for (;;);", { eval: true }));
  return await measure(cluster);
}

function createRows(title: string, run: typeof runBusy): Row[] {
  const fromRun = sharedRun(run);
  return requests.map(({ name }, n) => ({
    name: `${title}: p99 of ${name}`,
    unit: "ms",
    better: "less",
    target: 1.5,
    rounds: 1,
    run: fromRun((figures) => figures[n]!),
  }));
}

export const rows: readonly Row[] = [...createRows("distant", runDistant), ...createRows("busy host", runBusy)];
