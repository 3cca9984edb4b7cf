import type { LoadResult } from "./load/closed-loop.ts";
import type { ServerKind } from "./servers.ts";
import { type Usage, usageSince } from "./usage.ts";

/**
 * The result of one row of the benchmark for one kind of servers, with the resources that they used for this row's
 * load only; for a cluster, all members together.
 */
export interface Measured extends Partial<Usage> {
  /** Infinity if the servers did not survive the load. */
  readonly value: number;
  /** The lowest and the highest value, if `value` is the median of several runs. */
  readonly range?: readonly [number, number];
  readonly p50Ms?: number;
  readonly p99Ms?: number;
  readonly cpuSeconds: number;
  readonly rssBytes: number;
  /** How many were served in that CPU time. */
  readonly requests?: number;
}

/** Runs `load` and adds the resources used by the server or cluster meanwhile. */
export async function measureUsage(
  subject: { readonly kind: ServerKind; usage(): Usage },
  load: () => Promise<LoadResult>,
): Promise<Measured & { readonly result: LoadResult }> {
  const before = subject.usage();
  const result = await load();
  const used = usageSince(before, subject.usage());
  const { failed, requestsPerSecond, seconds, p50Ms, p99Ms } = result;
  if (failed > 0) throw new Error(`${failed} requests to the ${subject.kind} servers failed`);
  return { ...used, result, value: requestsPerSecond, p50Ms, p99Ms, requests: Math.round(requestsPerSecond * seconds) };
}

/** The median of each figure on its own. */
export function medianOfRuns(runs: readonly Measured[]): Measured {
  const fields = Object.keys(runs[0]!) as Exclude<keyof Measured, "range">[];
  const medians = fields
    .filter((field) => typeof runs[0]![field] === "number")
    .map((field) => [field, Float64Array.from(runs, (run) => run[field]!).sort()[Math.floor(runs.length / 2)]]);
  const values = runs.map(({ value }) => value);
  const range = [Math.min(...values), Math.max(...values)];
  return { ...Object.fromEntries(medians), ...(runs.length > 1 && { range }) };
}
