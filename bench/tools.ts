// Duration of an etcdctl run from start to end. Upstream's is that of Debian.
import { spawnSync } from "node:child_process";
import { performance } from "node:perf_hooks";
import { fileURLToPath } from "node:url";
import type { Row } from "./row.ts";
import { onServer, type ServerKind } from "./servers.ts";

const runs = 20;
/** The first runs warm the system's caches. */
const warmUpRuns = 3;
const etcdctl: Readonly<Record<ServerKind, string>> = {
  upstream: "/usr/bin/etcdctl",
  appliance: fileURLToPath(new URL("../dist/bin/etcdctl", import.meta.url)),
};

function timed(program: string, args: readonly string[]): number {
  const startMs = performance.now();
  const { status, stderr } = spawnSync(program, args, { encoding: "utf8" });
  if (status !== 0) throw new Error(`${program} ${args.join(" ")} failed: ${stderr}`);
  return performance.now() - startMs;
}

function measureMedianMs(kind: ServerKind, args: readonly string[]): number {
  const durations = Float64Array.from({ length: warmUpRuns + runs }, () => timed(etcdctl[kind], args));
  return durations.subarray(warmUpRuns).sort()[runs / 2]!;
}

interface ToolRow extends Omit<Row, "run" | "unit" | "better" | "targetOf"> {
  args(endpoint: string): readonly string[];
}

const toolRows: readonly ToolRow[] = [
  { name: "etcdctl version, start to end", target: 4, args: () => ["version"] },
  { name: "etcdctl get, start to end", target: 6, args: (endpoint) => ["get", "key", "--endpoints", endpoint] },
];

export const rows: readonly Row[] = toolRows.map(({ args, ...row }) => ({
  ...row,
  unit: "ms",
  better: "less",
  run: onServer(async (server) => {
    const value = measureMedianMs(server.kind, args(`127.0.0.1:${server.port}`));
    return { value, ...server.usage() };
  }),
}));
