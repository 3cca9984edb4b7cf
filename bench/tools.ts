// Duration of the runs of etcdctl and etcdutl from start to end. Each kind of server is used with its own tools.
import { spawnSync } from "node:child_process";
import { closeSync, existsSync, mkdtempSync, openSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { performance } from "node:perf_hooks";
import { runLoad } from "./load/closed-loop.ts";
import type { Measured } from "./measured.ts";
import { paths, putOfValue } from "./messages.ts";
import { type Row, sharedRun } from "./row.ts";
import { onServer, programOf, type Server } from "./servers.ts";

const shortRuns = 20;
const longRuns = 3;
/** The first runs warm the system's caches. */
const warmUpRuns = 3;
const keys = 200_000;
const valueBytes = 512;

type Command = readonly [program: string, ...args: string[]];

function etcdctl({ kind, port }: Server, ...args: readonly string[]): Command {
  return [join(dirname(programOf(kind)), "etcdctl"), `--endpoints=127.0.0.1:${port}`, ...args];
}

function etcdutl({ kind }: Server, ...args: readonly string[]): Command {
  return [join(dirname(programOf(kind)), "etcdutl"), ...args];
}

function timeMs([program, ...args]: Command, outputPath = "/dev/null"): number {
  const output = openSync(outputPath, "w");
  const startMs = performance.now();
  const { status, stderr, error } = spawnSync(program, args, { encoding: "utf8", stdio: ["ignore", output, "pipe"] });
  const tookMs = performance.now() - startMs;
  closeSync(output);
  if (status !== 0) throw new Error(`${program} ${args.join(" ")} failed: ${error?.message ?? stderr}`);
  return tookMs;
}

function median(values: readonly number[]): number {
  return Float64Array.from(values).sort()[values.length >> 1]!;
}

function repeat(runs: number, measure: () => number): number {
  return median(Array.from({ length: runs }, measure));
}

function shortRow(name: string, { target, args }: { readonly target: number; readonly args: string[] }): Row {
  return {
    name: `etcdctl ${name}, start to end`,
    unit: "ms",
    better: "less",
    target,
    run: onServer(async (server) => {
      const run = (): number => timeMs(etcdctl(server, ...args));
      repeat(warmUpRuns, run);
      return { value: repeat(shortRuns, run), ...server.usage() };
    }),
  };
}

/** An empty Node is the least that a command can take. The runs alternate, because the machine's speed drifts. */
function overheadRow(name: string, args: readonly string[]): Row {
  return {
    name: `etcdctl ${name}, of the time of an empty Node`,
    unit: "x",
    better: "less",
    target: 1.4,
    targetOf: "appliance",
    isAlone: true,
    run: onServer(async (server) => {
      const run = (): number => timeMs(etcdctl(server, ...args)) / timeMs([process.execPath, "/dev/null"]);
      repeat(warmUpRuns, run);
      return { value: repeat(shortRuns, run), ...server.usage() };
    }),
  };
}

type LongRuns = Readonly<Record<"keysOnly" | "save" | "status" | "restore", Measured>>;

async function measureLongRuns(server: Server, directory: string): Promise<LongRuns> {
  const value = Buffer.alloc(valueBytes, "value");
  // The order of the keys differs from that of their revisions, as in a database that has been in use.
  const message = (n: number): Buffer => putOfValue((n * 7_919) % keys, value);
  const load = { ports: [server.port], path: paths.put, connections: 10, concurrency: 500 };
  const { failed } = await runLoad({ ...load, requests: keys, message });
  if (failed > 0) throw new Error(`${failed} puts failed`);
  const [output, snapshot] = [join(directory, "output"), join(directory, "snapshot.db")];
  const measure = (command: Command): Measured => {
    const before = server.usage();
    const seconds = repeat(longRuns, () => timeMs(command, output)) / 1000;
    const { cpuSeconds, rssBytes } = server.usage();
    return { value: seconds, cpuSeconds: (cpuSeconds - before.cpuSeconds) / longRuns, rssBytes };
  };
  const keysOnly = measure(etcdctl(server, "get", "bench/", "--prefix", "--keys-only", "--command-timeout=60s"));
  if (statSync(output).size < keys * "bench/".length) throw new Error("the list is too short");
  const save = measure(etcdctl(server, "snapshot", "save", snapshot));
  const status = measure(etcdutl(server, "snapshot", "status", snapshot));
  return { keysOnly, save, status, restore: await measureRestore(server, snapshot) };
}

/** Upstream's restore only copies the file, so the start that follows is part of the figure. */
async function measureRestore(server: Server, snapshot: string): Promise<Measured> {
  const { name, peerUrl, dataDir } = server;
  const flags = [`--name=${name}`, `--initial-cluster=${name}=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`];
  const durations: number[] = [];
  for (let run = 0; run < longRuns; run++) {
    await server.stop();
    rmSync(dataDir, { recursive: true });
    const restoreMs = timeMs(etcdutl(server, "snapshot", "restore", snapshot, `--data-dir=${dataDir}`, ...flags));
    durations.push(restoreMs / 1000 + (await server.run()));
  }
  return { ...server.usage(), value: median(durations) };
}

const ofLongRuns = sharedRun(
  onServer((server) => {
    const directory = mkdtempSync(join(tmpdir(), "etcd-bench-tools-"));
    return measureLongRuns(server, directory).finally(() => rmSync(directory, { recursive: true }));
  }),
);

/** Debian's upstream 3.4 has no etcdutl. */
function findMissingTool(): string | undefined {
  const program = join(dirname(programOf("upstream")), "etcdutl");
  return existsSync(program) ? undefined : `${program} is missing; build it with npm run upstream`;
}

function longRow(name: string, { target, step }: { readonly target: number; readonly step: keyof LongRuns }): Row {
  const run = ofLongRuns((runs) => runs[step]);
  return {
    name: `${keys.toLocaleString("en")} keys, ${name}`,
    unit: "s",
    better: "less",
    target,
    rounds: 1,
    unavailable: findMissingTool,
    run,
  };
}

export const rows: readonly Row[] = [
  shortRow("version", { target: 4, args: ["version"] }),
  shortRow("get", { target: 6, args: ["get", "key"] }),
  overheadRow("get", ["get", "key"]),
  overheadRow("endpoint health", ["endpoint", "health"]),
  longRow("etcdctl get --keys-only", { target: 0.7, step: "keysOnly" }),
  longRow("etcdctl snapshot save", { target: 1, step: "save" }),
  longRow("etcdutl snapshot status", { target: 1, step: "status" }),
  longRow("etcdutl snapshot restore until /health is true", { target: 0.7, step: "restore" }),
];
