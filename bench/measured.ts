import type { LoadResult } from "./load/closed-loop.ts";
import type { ServerKind, Usage } from "./servers.ts";

/** The result of one row of the benchmark for one kind of servers. */
export interface Measured {
  readonly value: number;
  readonly p50Ms?: number;
  readonly p99Ms?: number;
  /** Resources used by the server for this row's load only; for a cluster, by all members. */
  readonly cpuSeconds: number;
  readonly rssBytes: number;
}

/** Runs `load` and adds the resources used by the server or cluster meanwhile. */
export async function measureUsage(
  subject: { readonly kind: ServerKind; usage(): Usage },
  load: () => Promise<LoadResult>,
): Promise<Measured & { readonly result: LoadResult }> {
  const before = subject.usage();
  const result = await load();
  const after = subject.usage();
  if (result.failed > 0) throw new Error(`${result.failed} requests to the ${subject.kind} servers failed`);
  return {
    result,
    value: result.requestsPerSecond,
    p50Ms: result.p50Ms,
    p99Ms: result.p99Ms,
    cpuSeconds: after.cpuSeconds - before.cpuSeconds,
    rssBytes: after.rssBytes,
  };
}
