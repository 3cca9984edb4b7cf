// The CPU time of three members under the load of a small service discovery cluster.
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { Cluster } from "../cluster/cluster.ts";
import { pace } from "../load/pace.ts";
import type { Measured } from "../measured.ts";
import { options } from "../options.ts";
import { type Row, sharedRun } from "../row.ts";
import type { ServerKind } from "../servers.ts";
import { usageSince } from "../usage.ts";
import { Application } from "./application.ts";

/** Each renews its lease once a second. */
const applicationCount = 57;
const putsPerSecond = 20;
/** All applications watch every sixth key. */
const keyOf = (n: number): string => `/${n % 6 === 0 ? "services" : "state"}/${n}`;
const value = "v".repeat(500);

async function measureCpu(cluster: Cluster, work: Promise<unknown>): Promise<Measured> {
  const [before, startMs] = [cluster.usage(), performance.now()];
  await work;
  const used = usageSince(before, cluster.usage());
  return { ...used, value: (1e6 * used.cpuSeconds) / (performance.now() - startMs) };
}

async function run(kind: ServerKind): Promise<Measured[]> {
  await using cleanup = new AsyncDisposableStack();
  const cluster = cleanup.adopt(await Cluster.start(kind, { flags: [] }), (one) => one.remove());
  const clients = cleanup.use(new DisposableStack());
  const applications = Array.from({ length: applicationCount }, (_, n) => {
    const socket = connect({ host: "127.0.0.1", port: cluster.ports[n % cluster.ports.length]!, noDelay: true });
    return clients.adopt(new Application(socket), (one) => one.close());
  });
  await pace({ perSecond: applicationCount, seconds: 1 }, (n) => applications[n]!.start({ ttlSeconds: 3 }));
  const put = (seconds: number) =>
    pace({ perSecond: putsPerSecond, seconds }, (n) => applications[n % applicationCount]!.put(keyOf(n), value));
  // With the default of 240 s, these are the first 20 s and the fourth minute.
  const { seconds } = options;
  const cold = await measureCpu(cluster, put(seconds / 12));
  await put((seconds * 2) / 3);
  const warm = await measureCpu(cluster, put(seconds / 4));
  clients.dispose();
  return [cold, warm, await measureCpu(cluster, sleep((1_000 * seconds) / 8))];
}

const fromRun = sharedRun(run);

export const rows: readonly Row[] = [
  { name: "light load: CPU, cold", target: 1.7 },
  { name: "light load: CPU, warm", target: 1 },
  { name: "light load: CPU when idle afterwards", target: 0.75 },
].map((row, n) => ({ ...row, unit: "ms/s", better: "less", rounds: 1, run: fromRun((figures) => figures[n]!) }));
