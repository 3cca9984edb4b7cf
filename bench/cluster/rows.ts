// Measurements of three members. Connections are distributed evenly over all of them, as upstream etcd's own benchmark
// does with several endpoints, except in rows that say that they go to the leader.
import { runH2load } from "../h2load.ts";
import { type Load, runLoad } from "../load/closed-loop.ts";
import { ordered, scatteredPuts } from "../load/key-order.ts";
import { type Measured, measureUsage } from "../measured.ts";
import { largePutMessage, paths, putMessage, rangeMessage } from "../messages.ts";
import { type Row, sharedRun } from "../row.ts";
import type { ServerKind } from "../servers.ts";
import { catchUp, catchUpAtPace, type Missed } from "./catch-up.ts";
import { Cluster, members } from "./cluster.ts";
import { CpuQuotas } from "./cpu-quotas.ts";
import { failover } from "./failover.ts";
import { followerReads } from "./follower-reads.ts";
import { largeDelete } from "./large-delete.ts";

interface Setup {
  readonly flags?: readonly string[];
  /** Each member and the load have their own CPU quota; otherwise all share everything. */
  readonly ownProcessors?: boolean;
}

/** Three members are started for the work, and removed after it. */
function onCluster<Figures>(
  work: (cluster: Cluster) => Promise<Figures>,
  { flags = [], ownProcessors = false }: Setup = {},
): (kind: ServerKind) => Promise<Figures> {
  return async (kind) => {
    const processors = ownProcessors ? CpuQuotas.make(members + 1) : undefined;
    try {
      processors?.move(process.pid, members);
      const started = (pid: number, member: number): void => processors?.move(pid, member);
      const cluster = await Cluster.start(kind, { flags, started });
      return await work(cluster).finally(() => cluster.remove());
    } finally {
      processors?.remove();
    }
  };
}

/** Puts of a single client before those that are measured. */
const warmUpInSequence = 10_000;

/** A member that is 50,000 entries behind needs a snapshot if the log is compacted after 5,000. */
const shortLogs = ["--snapshot-count=5000"];
/** 400,000 entries behind it does not, if it is compacted after a million. */
const longLogs = ["--snapshot-count=1000000"];

interface CatchUpKind {
  readonly behind: string;
  readonly how: "log" | "snapshot";
  readonly missed: Missed;
  readonly flags: readonly string[];
}

const megabytes500: Missed = { puts: 50_000, message: ordered(50_000, largePutMessage) };
const megabytes200: Missed = { puts: 20_000, message: ordered(20_000, largePutMessage) };
const manySmall: Missed = { puts: 400_000, message: ordered(100_000, putMessage) };

const catchUps: readonly CatchUpKind[] = [
  { behind: "500 MB", how: "log", missed: megabytes500, flags: [] },
  { behind: "500 MB", how: "snapshot", missed: megabytes500, flags: shortLogs },
  { behind: "200 MB", how: "log", missed: megabytes200, flags: [] },
  { behind: "400,000 puts of 256 B", how: "log", missed: manySmall, flags: longLogs },
];

/** Puts per second for a fixed rate: half of the maximum of three upstream members on two cores. */
const pace = 5_000;
const atPace = `at ${pace.toLocaleString("en")} puts a second`;

/** Prefix of rows whose members and load have their own CPU quota. */
const apart = `cluster, ${CpuQuotas.shareOf(members + 1).toFixed(2)} processors each`;

interface H2loadRow {
  readonly path: string;
  readonly message: Buffer;
  readonly requests: number;
  readonly connections: number;
  readonly concurrency: number;
}

async function warmUp(cluster: Cluster): Promise<void> {
  const warm = { ports: cluster.ports, requests: 15_000, connections: 12, concurrency: 96 };
  await runLoad({ ...warm, path: paths.put, message: (n) => putMessage(n % 1000) });
  await runLoad({ ...warm, path: paths.range, message: (n) => rangeMessage(n % 1000) });
}

async function h2loadRow(cluster: Cluster, load: H2loadRow): Promise<Measured> {
  await warmUp(cluster);
  return measureUsage(cluster, () => runH2load({ ports: cluster.ports, ...load }));
}

async function measurePuts(cluster: Cluster, load: Omit<Load, "path" | "message">): Promise<Measured> {
  await warmUp(cluster);
  return measureUsage(cluster, () => runLoad({ ...scatteredPuts, ...load }));
}

const unit = "req/s";
const better = "more";

const ofReads = sharedRun(onCluster(followerReads));
const ofDelete = sharedRun(onCluster(largeDelete));

export const clusterRows: readonly Row[] = [
  {
    name: "cluster: until another member shows a put",
    unit: "ms",
    better: "less",
    target: 1,
    run: ofReads((figures) => figures.visibleMs),
  },
  {
    name: "cluster: reads of another member that miss the put before them",
    unit: "%",
    better: "less",
    target: 1,
    run: ofReads((figures) => figures.stalePercent),
  },
  {
    name: "cluster: puts 256 B, 999 concurrent",
    unit,
    better,
    target: 1.5,
    run: onCluster((cluster) =>
      measurePuts(cluster, { ports: cluster.ports, requests: 149_850, connections: 27, concurrency: 999 }),
    ),
  },
  {
    name: "cluster: puts 256 B, 96 concurrent, 100,000 keys",
    unit,
    better,
    target: 1.5,
    run: onCluster((cluster) =>
      measurePuts(cluster, { ports: cluster.ports, requests: 100_000, connections: 12, concurrency: 96 }),
    ),
  },
  {
    name: "cluster: puts 256 B, 100 concurrent to the leader",
    unit,
    better,
    target: 1.5,
    run: onCluster(async (cluster) => {
      const ports = [(await cluster.leader()).port];
      const size = { requests: 100_000, connections: 10, concurrency: 100 };
      return measurePuts(cluster, { ports, ...size });
    }),
  },
  {
    name: "cluster: puts 256 B, 1 client in sequence to the leader",
    unit,
    better,
    target: 1.2,
    run: onCluster(async (cluster) => {
      await warmUp(cluster);
      const ports = [(await cluster.leader()).port];
      const load = { ports, path: paths.put, message: putMessage, connections: 1, concurrency: 1 };
      // With many clients at once, code that runs once per event loop iteration rather than per request is hardly
      // compiled.
      await runLoad({ ...load, requests: warmUpInSequence });
      return measureUsage(cluster, () => runLoad({ ...load, requests: 5_000 }));
    }),
  },
  {
    name: "cluster: linearizable ranges, 1 key, 99 concurrent (h2load)",
    unit,
    better,
    target: 3,
    run: onCluster((cluster) =>
      h2loadRow(cluster, {
        path: paths.range,
        message: rangeMessage(1),
        requests: 99_000,
        connections: 9,
        concurrency: 99,
      }),
    ),
  },
  {
    name: "cluster: leader killed until a put is acknowledged",
    unit: "ms",
    better: "less",
    target: 1,
    rounds: 1,
    run: onCluster(failover),
  },
  {
    name: "cluster: longest wait for a range while 1,000,000 keys are deleted",
    unit: "ms",
    better: "less",
    target: 1,
    rounds: 1,
    run: ofDelete((figures) => figures.longestRangeMs),
  },
  {
    name: "cluster: 1,000,000 keys deleted at once until none is left",
    unit: "s",
    better: "less",
    target: 1,
    rounds: 1,
    run: ofDelete((figures) => figures.seconds),
  },
  ...catchUps.flatMap(({ behind, how, missed, flags }): Row[] => {
    const seconds = { unit: "s", better: "less", target: 1, rounds: 1 } as const;
    const kept = { unit: "%", better: "more", target: 80, targetOf: "appliance", rounds: 1 } as const;
    const atFullLoad = (cluster: Cluster) => catchUp(cluster, missed);
    const ofFull = sharedRun(onCluster(atFullLoad, { flags }));
    const ofApart = sharedRun(onCluster(atFullLoad, { flags, ownProcessors: true }));
    const ofPaced = sharedRun(onCluster((cluster) => catchUpAtPace(cluster, missed, pace), { flags }));
    return [
      {
        ...seconds,
        name: `cluster: ${behind} behind until caught up, by ${how}`,
        run: ofFull((figures) => figures.seconds),
      },
      {
        ...kept,
        name: `cluster: puts kept while one catches up with ${behind}, by ${how}`,
        run: ofFull((figures) => figures.keptPercent),
      },
      {
        unit,
        better,
        target: 1,
        rounds: 1,
        name: `cluster: puts a second while one catches up with ${behind}, by ${how}`,
        run: ofFull((figures) => figures.perSecond),
      },
      {
        ...kept,
        name: `cluster: puts while one catches up with ${behind}, by ${how}, of those of three members`,
        run: ofFull((figures) => figures.ofThreePercent),
      },
      {
        ...seconds,
        name: `cluster: ${behind} behind until caught up, by ${how}, ${atPace}`,
        run: ofPaced((figures) => figures.seconds),
      },
      {
        ...kept,
        name: `cluster: puts kept while one catches up with ${behind}, by ${how}, ${atPace}`,
        run: ofPaced((figures) => figures.keptPercent),
      },
      {
        ...seconds,
        unavailable: CpuQuotas.unavailable,
        name: `${apart}: ${behind} behind until caught up, by ${how}`,
        run: ofApart((figures) => figures.seconds),
      },
      {
        ...kept,
        unavailable: CpuQuotas.unavailable,
        name: `${apart}: puts kept while one catches up with ${behind}, by ${how}`,
        run: ofApart((figures) => figures.keptPercent),
      },
    ];
  }),
];
