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
const perSecond = 300 * Math.min(1, options.scale);
const keys = 1_000;
const measuredMs = 1_000 * Math.min(30, options.seconds);
/** A change of leader fails some requests. More than 1% would leave the p99 without meaning. */
const failedMax = (0.01 * perSecond * measuredMs) / 1_000;

type Phases = Record<"cold" | "warm", Measured>;

const requests = [
  { name: "puts", path: paths.put, encode: putMessage },
  { name: "linearizable reads", path: paths.range, encode: rangeMessage },
];

/** Sends all kinds of requests concurrently. Returns the p99 of each kind during the warm-up, and after it. */
function measure(cluster: Cluster, warmUpMs = measuredMs / 3): Promise<Phases[]> {
  const loads = requests.map(async ({ name, path, encode }) => {
    const message = (n: number) => encode(n % keys);
    const load = await PacedLoad.start({ ports: cluster.ports, connections: 6, perSecond, path, message });
    const measureFor = async (ms: number): Promise<Measured> => {
      const before = cluster.usage();
      const { p50Ms, p99Ms } = await load.during(sleep(ms));
      return { ...usageSince(before, cluster.usage()), p50Ms, p99Ms, value: p99Ms };
    };
    const cold = await measureFor(Math.min(warmUpMs, measuredMs));
    await sleep(Math.max(0, warmUpMs - measuredMs));
    const warm = await measureFor(measuredMs);
    await load.stop();
    if (load.failed > failedMax) throw new Error(`${load.failed} ${name} of the ${cluster.kind} cluster failed`);
    return { cold, warm };
  });
  return Promise.all(loads);
}

/** Timers of the same length fire in the order in which they were set. */
function forwardWithDelay(from: Socket, to: Socket): void {
  from.on("data", (chunk) => setTimeout(() => to.write(chunk), oneWayMs));
  from.on("close", () => setTimeout(() => to.destroy(), oneWayMs));
  from.on("error", () => from.destroy());
}

async function runDistant(kind: ServerKind): Promise<Phases[]> {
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

async function runBusy(kind: ServerKind, spinnersPerCore: number, warmUpMs?: number): Promise<Phases[]> {
  await using cleanup = new AsyncDisposableStack();
  const cluster = cleanup.adopt(await Cluster.start(kind, { flags: [] }), (one) => one.remove());
  const spinners = spinnersPerCore * availableParallelism();
  for (let n = 0; n < spinners; n++) cleanup.use(new Worker("for (;;);", { eval: true }));
  return await measure(cluster, warmUpMs);
}

function createRows(titles: Record<string, keyof Phases>, run: typeof runDistant): Row[] {
  const fromRun = sharedRun(run);
  return Object.entries(titles).flatMap(([title, phase]) =>
    requests.map(({ name }, n) => ({
      name: `${title}: p99 of ${name}`,
      unit: "ms",
      better: "less",
      target: 1.5,
      rounds: 1,
      run: fromRun((figures) => figures[n]![phase]),
    })),
  );
}

export const rows: readonly Row[] = [
  ...createRows({ distant: "warm" }, runDistant),
  ...createRows({ "busy host": "warm" }, (kind) => runBusy(kind, 2)),
  ...createRows({ "overloaded host, cold": "cold", "overloaded host, warm": "warm" }, (kind) =>
    runBusy(kind, 5, 2 * measuredMs),
  ),
];
