// Service discovery through a proxy on each host: the appliance with `--proxy`, and upstream with its gRPC proxy.
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { readMetrics } from "../../src/admin/server-metrics.ts";
import { eventually } from "../../test/support/cluster/eventually.ts";
import { Cluster } from "../cluster/cluster.ts";
import { quantile } from "../load/closed-loop.ts";
import { pace } from "../load/pace.ts";
import type { Measured } from "../measured.ts";
import { ProxyProcess } from "../proxy.ts";
import { type Row, sharedRun } from "../row.ts";
import type { ServerKind } from "../servers.ts";
import { sumUsage, usageSince } from "../usage.ts";
import { Application } from "./application.ts";

const hosts = 10;
const applicationsPerHost = 20;
const keys = 2_000;
const valueBytes = 500;
const perSecond = 20;
const seconds = 20;
const settleMs = 15_000;

async function runFleet(kind: ServerKind) {
  await using cleanup = new AsyncDisposableStack();
  const cluster = cleanup.adopt(await Cluster.start(kind, { flags: [] }), (one) => one.remove());
  const proxies: ProxyProcess[] = [];
  while (proxies.length < hosts) {
    proxies.push(cleanup.adopt(await ProxyProcess.start(kind, cluster), (one) => one.remove()));
  }
  const open = (port: number) =>
    cleanup.adopt(new Application(connect({ host: "127.0.0.1", port, noDelay: true })), (one) => one.close());
  const writer = open(cluster.ports[0]!);
  const change = (n: number) => writer.put(`/services/${n % keys}`, String(performance.now()).padEnd(valueBytes));
  const measure = async (work: () => Promise<unknown>) => {
    const readProxies = () => sumUsage(proxies.map((proxy) => proxy.usage()));
    const before = { sentBytes: await readSentBytes(cluster), members: cluster.usage(), proxies: readProxies() };
    await work();
    return {
      members: usageSince(before.members, cluster.usage()),
      proxies: usageSince(before.proxies, readProxies()),
      sentBytes: (await readSentBytes(cluster)) - before.sentBytes,
    };
  };
  for (let n = 0; n < keys; n++) await change(n);
  await sleep(settleMs);
  const idle = await measure(() => sleep(1_000 * seconds));
  const applications = Array.from({ length: hosts * applicationsPerHost }, (_, n) => open(proxies[n % hosts]!.port));
  for (const application of applications) await application.start({ ttlSeconds: 10 });
  const steady = await measure(async () => {
    await pace({ perSecond, seconds }, change);
    await eventually("all events arrive", async () =>
      applications.every(({ delaysMs }) => delaysMs.length === perSecond * seconds),
    );
  });
  const delaysMs = Float64Array.from(applications.flatMap((one) => one.delaysMs)).sort();
  return { idle, steady, delay: { p50Ms: quantile(delaysMs, 0.5), p99Ms: quantile(delaysMs, 0.99) } };
}

async function readSentBytes({ ports }: Cluster): Promise<number> {
  const all = await Promise.all(ports.map((port) => readMetrics({ endpoints: [`http://127.0.0.1:${port}`] }, 5_000)));
  return all.reduce((sum, metrics) => sum + metrics.get("etcd_network_client_grpc_sent_bytes_total")!, 0);
}

const fromRun = sharedRun(runFleet);

function createRow(
  row: Pick<Row, "name" | "unit" | "target" | "targetOf">,
  pick: (figures: Awaited<ReturnType<typeof runFleet>>) => Measured,
): Row {
  return { ...row, name: `fleet: ${row.name}`, better: "less", rounds: 1, run: fromRun(pick) };
}

export const rows: readonly Row[] = [
  createRow({ name: "members' CPU time, steady", unit: "ms/s", target: 1.5 }, ({ steady: { members } }) => ({
    ...members,
    value: (1_000 * members.cpuSeconds) / seconds,
  })),
  createRow({ name: "members' CPU time, idle", unit: "ms/s", target: 1.5 }, ({ idle: { members } }) => ({
    ...members,
    value: (1_000 * members.cpuSeconds) / seconds,
  })),
  createRow({ name: "gRPC bytes that members send", unit: "MB", target: 1 }, ({ steady }) => ({
    ...steady.members,
    value: steady.sentBytes / 1e6,
  })),
  createRow({ name: "p99 from a put to its event", unit: "ms", target: 1.5 }, ({ steady, delay }) => ({
    ...steady.proxies,
    ...delay,
    value: delay.p99Ms,
  })),
  createRow(
    { name: "an idle proxy's CPU time", unit: "ms/s", target: 2, targetOf: "appliance" },
    ({ idle: { proxies } }) => ({ ...proxies, value: (1_000 * proxies.cpuSeconds) / seconds / hosts }),
  ),
  createRow(
    { name: "an idle proxy's anonymous memory", unit: "MiB", target: 25, targetOf: "appliance" },
    ({ idle: { proxies } }) => ({ ...proxies, value: proxies.anonymousBytes / 2 ** 20 / hosts }),
  ),
];
