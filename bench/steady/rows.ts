// One member under traffic at a fixed rate, with compactions.

import { existsSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { quantile } from "../load/closed-loop.ts";
import { keyOrder } from "../load/key-order.ts";
import { options } from "../options.ts";
import { type Row, sharedRun } from "../row.ts";
import { Server } from "../servers.ts";
import { kubernetesTraffic } from "./kubernetes.ts";
import { runTraffic, type SteadyFigures } from "./run-traffic.ts";
import { smallValuesTraffic } from "./small-values.ts";
import type { Traffic } from "./traffic.ts";

type Medium = "tmpfs" | "disk";

interface Figure extends Pick<Row, "name" | "unit" | "target" | "targetOf"> {
  value(figures: SteadyFigures): number;
}

const tmpfsMagic = 0x0102_1994;
const directories: Readonly<Record<Medium, string>> = { tmpfs: "/dev/shm", disk: tmpdir() };

const p99: Figure = { name: "write p99", unit: "ms", target: 1, value: (f) => quantile(f.latenciesMs.write, 0.99) };
const p999: Figure = { ...p99, name: "write p99.9", value: (f) => quantile(f.latenciesMs.write, 0.999) };
const slowest: Figure = {
  ...p99,
  name: "maximum latency",
  value: ({ latenciesMs: { write, read } }) => Math.max(write.at(-1)!, read.at(-1)!),
};
const megabytes = { unit: "MB", target: 1 } as const;

const figures: Readonly<Record<Medium, readonly Figure[]>> = {
  tmpfs: [p99, p999, { ...slowest, target: 100, targetOf: "appliance" }],
  disk: [
    p99,
    p999,
    slowest,
    { name: "CPU time", unit: "s", target: 1, value: (f) => f.usage.cpuSeconds },
    { ...megabytes, name: "bytes written", value: (f) => f.writtenBytes / 1e6 },
    {
      ...megabytes,
      name: "most anonymous memory",
      target: 250,
      targetOf: "appliance",
      value: (f) => f.usage.anonymousBytes / 1e6,
    },
    { ...megabytes, name: "most RSS", value: (f) => f.usage.rssBytes / 1e6 },
    { ...megabytes, name: "disk space", value: (f) => f.diskBytes / 1e6 },
    {
      name: "disk space without the WAL, of the data in use",
      unit: "x",
      target: 2,
      targetOf: "appliance",
      value: (f) => (f.diskBytes - f.walBytes) / f.inUseBytes,
    },
    { name: "start after kill -9", unit: "s", target: 0.5, value: (f) => f.restartSeconds },
  ],
};

function findObstacle(medium: Medium): string | undefined {
  const path = directories[medium];
  const isTmpfs = existsSync(path) && statfsSync(path).type === tmpfsMagic;
  if (medium === "tmpfs") return isTmpfs ? undefined : `${path} is not a tmpfs`;
  return isTmpfs ? `${path} is a tmpfs; set TMPDIR to a directory on a disk` : undefined;
}

/** A run without rewrites understates the bytes that the appliance writes, so it is not published. */
function reportRewrites(title: string, { segments: { filled, replaced } }: SteadyFigures): void {
  const text = `${title}: garbage collection replaced ${replaced} of the first ${filled} segments`;
  if (options.write && replaced === 0) throw new Error(text);
  console.error(text);
}

function rowsOf(title: string, createTraffic: () => Traffic): Row[] {
  return (["tmpfs", "disk"] as const).flatMap((medium) => {
    const ofRun = sharedRun(async (kind) => {
      const server = (await Server.startCluster(kind, { members: 1, flags: [], dataParent: directories[medium] }))[0]!;
      const run = { traffic: createTraffic(), seconds: options.seconds };
      const found = await runTraffic(server, run).finally(() => server.remove());
      if (kind === "appliance") reportRewrites(title, found);
      return found;
    });
    return figures[medium].map(
      ({ name, value, ...row }): Row => ({
        ...row,
        name: `steady: ${title}, on ${medium}: ${name}`,
        better: "less",
        rounds: 1,
        unavailable: () => findObstacle(medium),
        run: ofRun((found) => {
          const { write } = found.latenciesMs;
          return { ...found.usage, value: value(found), p50Ms: quantile(write, 0.5), p99Ms: quantile(write, 0.99) };
        }),
      }),
    );
  });
}

const pods = Math.ceil(50_000 * options.scale);
const keys = Math.ceil(200_000 * options.scale);

export const rows: readonly Row[] = [
  ...rowsOf(`Kubernetes with ${pods.toLocaleString("en")} pods`, () => kubernetesTraffic(pods, keyOrder)),
  ...rowsOf(`${keys.toLocaleString("en")} small values with leases and deletes`, () => smallValuesTraffic(keys)),
];
