// A database of five times the member's memory: steady traffic, a new member, a backup and a restore. Upstream is not
// measured, as it advises at most 8 GiB.

import { execFile } from "node:child_process";
import { statfsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { explainNoMemoryCgroup, MemoryCgroup } from "../../test/support/memory-cgroup.ts";
import { fetchStatus, waitForCatchUp } from "../cluster/cluster.ts";
import { quantile } from "../load/closed-loop.ts";
import { keyOrder } from "../load/key-order.ts";
import { options } from "../options.ts";
import { type Row, sharedRun } from "../row.ts";
import { programOf, Server } from "../servers.ts";
import { kubernetesTraffic } from "./kubernetes.ts";
import { runTraffic, type SteadyFigures } from "./run-traffic.ts";

const databaseBytes = 20 * 2 ** 30 * options.scale;
const memoryBytes = 4 * 2 ** 30;
const podBytes = 8 << 10;
/** A database and its backup, in which values are padded to whole pages. */
const diskBytes = 2.6 * databaseBytes;

interface Figures extends SteadyFigures {
  readonly joinSeconds: number;
  readonly backupSeconds: number;
  readonly restoreSeconds: number;
}

/** Runs one of the appliance's tools under the memory limit, and returns its output. */
async function runTool(limit: MemoryCgroup, tool: "etcdctl" | "etcdutl", args: readonly string[]): Promise<string> {
  const [program, ...words] = [...limit.launcher, join(dirname(programOf("appliance")), tool), ...args];
  return (await promisify(execFile)(program!, words)).stdout;
}

async function measureSeconds(work: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now();
  await work();
  return (performance.now() - startedMs) / 1000;
}

async function measure(first: Server, second: Server, { limit, backup }: Surroundings): Promise<Figures> {
  const ctl = (server: Server, ...args: string[]): Promise<string> =>
    runTool(limit, "etcdctl", [`--endpoints=127.0.0.1:${server.port}`, "--command-timeout=10m", ...args]);
  const fetchHash = async (server: Server): Promise<number> =>
    JSON.parse(await ctl(server, "endpoint", "hashkv", "--write-out=json"))[0].HashKV.hash;
  const clusterOfFirst = `--initial-cluster=${first.name}=${first.peerUrl}`;

  await first.run([clusterOfFirst]);
  const traffic = kubernetesTraffic(Math.ceil(databaseBytes / podBytes), keyOrder);
  const steady = await runTraffic(first, { traffic, seconds: options.seconds });
  const hash = await fetchHash(first);

  const joinSeconds = await measureSeconds(async () => {
    await ctl(first, "member", "add", second.name, "--learner", `--peer-urls=${second.peerUrl}`);
    await second.run(["--initial-cluster-state=existing"]);
    await waitForCatchUp(second, first);
  });
  const secondId = (await fetchStatus(second)).header!.memberId.toString(16);
  await ctl(first, "member", "promote", secondId);
  if ((await fetchHash(second)) !== hash) throw new Error("The new member has other data");
  await ctl(first, "member", "remove", secondId);
  await second.remove();

  const backupSeconds = await measureSeconds(() => ctl(first, "snapshot", "save", backup));
  await first.stop();
  await rm(first.dataDir, { recursive: true });
  const restoreSeconds = await measureSeconds(async () => {
    const member = [`--name=${first.name}`, `--initial-advertise-peer-urls=${first.peerUrl}`, clusterOfFirst];
    await runTool(limit, "etcdutl", ["snapshot", "restore", backup, `--data-dir=${first.dataDir}`, ...member]);
    await first.run([clusterOfFirst]);
  });
  if ((await fetchHash(first)) !== hash) throw new Error("The restored member has other data");
  return { ...steady, joinSeconds, backupSeconds, restoreSeconds };
}

interface Surroundings {
  /** Of the first member, whose machine also runs the tools. */
  readonly limit: MemoryCgroup;
  readonly backup: string;
}

const ofRun = sharedRun(async (kind) => {
  const limits = [new MemoryCgroup(memoryBytes), new MemoryCgroup(memoryBytes)];
  const directory = await mkdtemp(join(tmpdir(), "etcd-bench-backup-"));
  const servers = await Server.prepareCluster(kind, {
    members: 2,
    flags: [`--quota-backend-bytes=${Math.ceil(2 * databaseBytes)}`],
    launcher: (member) => limits[member]!.launcher,
  });
  try {
    return await measure(servers[0]!, servers[1]!, { limit: limits[0]!, backup: join(directory, "backup.db") });
  } finally {
    for (const server of servers) await server.remove();
    for (const limit of limits) limit.remove();
    await rm(directory, { recursive: true });
  }
});

function findObstacle(): string | undefined {
  const { bavail, bsize } = statfsSync(tmpdir());
  if (bavail * bsize < diskBytes) return `${tmpdir()} has less than ${Math.ceil(diskBytes / 2 ** 30)} GiB free`;
  return explainNoMemoryCgroup();
}

const figures: readonly (readonly [name: string, unit: string, target: number, (figures: Figures) => number])[] = [
  ["write p99", "ms", 100, (f) => quantile(f.latenciesMs.write, 0.99)],
  ["read p99", "ms", 100, (f) => quantile(f.latenciesMs.read, 0.99)],
  ["most anonymous memory", "MB", 1_000, (f) => f.usage.anonymousBytes / 1e6],
  ["start after kill -9", "s", 60, (f) => f.restartSeconds],
  ["a new member has caught up", "s", 600, (f) => f.joinSeconds],
  ["backup", "s", 600, (f) => f.backupSeconds],
  ["restore and start", "s", 600, (f) => f.restoreSeconds],
];

export const rows: readonly Row[] = figures.map(([name, unit, target, value]) => ({
  name: `large database: ${databaseBytes / 2 ** 30} GiB in a member with 4 GiB: ${name}`,
  unit,
  better: "less",
  target,
  targetOf: "appliance",
  rounds: 1,
  isAlone: true,
  isLeftOut: !options.large,
  unavailable: findObstacle,
  run: ofRun((found) => ({ ...found.usage, value: value(found) })),
}));
