// The counters behind the cluster page's charts, from a member's /metrics.
import { findRelease, type Metrics, readMetrics } from "../../admin/server-metrics.ts";
import type { ClientOptions } from "../../client/light/index.ts";
import type { ConsoleCounters, ConsoleHistogram } from "../contract.ts";

const metricsTimeoutMs = 3_000;

/** Returns a member's counters, or undefined if its metrics cannot be read at its client URL. */
export function fetchCounters(options: ClientOptions): Promise<ConsoleCounters | undefined> {
  return readMetrics(options, metricsTimeoutMs).then(
    (metrics) => toConsoleCounters(metrics, Date.now()),
    () => undefined,
  );
}

export function toConsoleCounters(metrics: Metrics, atMs: number): ConsoleCounters {
  let requests = 0;
  for (const [key, count] of metrics) if (key.startsWith("grpc_server_handled_total{")) requests += count;
  const durations = sumBuckets(metrics, "etcd_server_request_duration_seconds_bucket{");
  const release = findRelease(metrics);
  return {
    atMs,
    ...(release !== undefined && { release }),
    requests,
    // Older upstream members have only the gRPC histogram, and only with --metrics=extensive.
    latency: durations.length > 0 ? durations : sumBuckets(metrics, "grpc_server_handling_seconds_bucket{", '"unary"'),
    walFsync: sumBuckets(metrics, "etcd_disk_wal_fsync_duration_seconds_bucket{"),
  };
}

/** Adds up the series that contain `label`. */
function sumBuckets(metrics: Metrics, prefix: string, label = ""): ConsoleHistogram {
  const counts = new Map<number, number>();
  for (const [key, count] of metrics) {
    if (!key.startsWith(prefix) || !key.includes(label)) continue;
    const le = /[{,]le="([^"]+)"/.exec(key)?.[1];
    const bound = le === "+Inf" ? Number.POSITIVE_INFINITY : Number(le);
    counts.set(bound, (counts.get(bound) ?? 0) + count);
  }
  return [...counts].sort(([a], [b]) => a - b).map(([bound, count]) => [Number.isFinite(bound) ? bound : null, count]);
}
