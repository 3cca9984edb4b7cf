// Fills one member, sends it steady traffic with compactions, and kills it.
import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { LightClient } from "../../src/client/light/index.ts";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { fetchStatus } from "../cluster/cluster.ts";
import { pace } from "../load/pace.ts";
import type { Server } from "../servers.ts";
import { readWrittenBytes, type Usage, usageSince } from "../usage.ts";
import type { Call, Flow, Traffic } from "./traffic.ts";
import { Watcher } from "./watcher.ts";

const { Compact } = services["etcdserverpb.KV"];
const { Status } = services["etcdserverpb.Maintenance"];

const fillConcurrency = 64;
const requestTimeoutMs = 60_000;
const compactionSecondsMax = 20;
const memorySampleMs = 100;

export interface SteadyFigures {
  /** In ascending order. */
  readonly latenciesMs: Readonly<Record<Flow["kind"], Float64Array>>;
  /** The CPU time of the steady phase, and the most memory during it. */
  readonly usage: Usage;
  readonly writtenBytes: number;
  /** Of the data directory at the end. */
  readonly diskBytes: number;
  readonly walBytes: number;
  /** The size of the data that is not compacted, as the member reports it. */
  readonly inUseBytes: number;
  readonly restartSeconds: number;
  /** How many segments the appliance had after it was filled, and how many of those garbage collection replaced. */
  readonly segments: { readonly filled: number; readonly replaced: number };
}

interface Run {
  readonly traffic: Traffic;
  readonly seconds: number;
}

export async function runTraffic(server: Server, run: Run): Promise<SteadyFigures> {
  const client = new LightClient({ endpoints: [`127.0.0.1:${server.port}`] });
  const call: Call = (method, request) => client.unary(method, request, { timeoutMs: requestTimeoutMs });
  const watchers: Watcher[] = [];
  try {
    await fill(call, run.traffic);
    const filled = listSegments(server);
    const start = { prefix: run.traffic.prefix, revision: await fetchRevision(call) };
    while (watchers.length < run.traffic.watchers) watchers.push(await Watcher.start(server.port, start));
    const { result: latenciesMs, ...cost } = await measureCost(server, () => runFlows(call, run));
    const revision = await fetchRevision(call);
    for (const watcher of watchers) await watcher.waitFor(revision);
    const inUseBytes = Number((await fetchStatus(server)).dbSizeInUse);
    await server.kill();
    const diskBytes = measureDirectory(server.dataDir);
    const walBytes = measureDirectory(join(server.dataDir, "member/wal"));
    const segments = { filled: filled.length, replaced: filled.filter((path) => !existsSync(path)).length };
    client.close();
    return { ...cost, segments, latenciesMs, diskBytes, walBytes, inUseBytes, restartSeconds: await server.run() };
  } finally {
    for (const watcher of watchers) watcher.close();
    client.close();
  }
}

function listSegments({ dataDir }: Server): string[] {
  const names = readdirSync(dataDir, { recursive: true, encoding: "utf8" });
  return names.filter((name) => name.endsWith(".seg")).map((name) => join(dataDir, name));
}

async function fill(call: Call, { keys, create }: Traffic): Promise<void> {
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < keys) await create(call, next++);
  };
  await Promise.all(Array.from({ length: fillConcurrency }, lane));
}

async function fetchRevision(call: Call): Promise<number> {
  return (await call(Status, etcdserverpb.StatusRequest.create())).header!.revision;
}

async function runFlows(call: Call, { traffic: { flows }, seconds }: Run): Promise<SteadyFigures["latenciesMs"]> {
  let previous: number | undefined;
  // As in Kubernetes, each compaction keeps the history since the one before. A short run has compactions too.
  const compactions = pace({ perSecond: 1 / Math.min(compactionSecondsMax, seconds / 3), seconds }, async () => {
    const revision = previous;
    previous = await fetchRevision(call);
    if (revision === undefined) return;
    await call(Compact, etcdserverpb.CompactionRequest.create({ revision: BigInt(revision) }));
  });
  const paced = flows.map(({ perSecond, run }) => pace({ perSecond, seconds }, (n) => run(call, n)));
  const latencies = await Promise.all([...paced, compactions]);
  const sorted = (wanted: Flow["kind"]): Float64Array =>
    Float64Array.from(flows.flatMap(({ kind }, place) => (kind === wanted ? latencies[place]! : []))).sort();
  return { write: sorted("write"), read: sorted("read") };
}

async function measureCost<Result>(
  server: Server,
  work: () => Promise<Result>,
): Promise<Pick<SteadyFigures, "usage" | "writtenBytes"> & { readonly result: Result }> {
  const before = server.usage();
  const writtenBefore = readWrittenBytes(server.pid);
  let { rssBytes, anonymousBytes } = before;
  const sampler = setInterval(() => {
    const usage = server.usage();
    rssBytes = Math.max(rssBytes, usage.rssBytes);
    anonymousBytes = Math.max(anonymousBytes, usage.anonymousBytes);
  }, memorySampleMs);
  const result = await work().finally(() => clearInterval(sampler));
  const usage = { ...usageSince(before, server.usage()), rssBytes, anonymousBytes };
  return { result, usage, writtenBytes: readWrittenBytes(server.pid) - writtenBefore };
}

/** The space that its files take, which for a sparse file is less than its length. */
function measureDirectory(path: string): number {
  const names = readdirSync(path, { recursive: true, encoding: "utf8" });
  return names.reduce((sum, name) => sum + statSync(join(path, name)).blocks * 512, 0);
}
