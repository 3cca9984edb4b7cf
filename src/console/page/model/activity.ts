// Turns successive member lists into the points of the charts.
import type { ConsoleHistogram, ConsoleMember } from "../../contract.ts";

export const windowMs = 5 * 60_000;
/** The number of samples needs its own limit, because manual reloads add samples too. */
const samplesMax = 300;

export interface Sample {
  readonly atMs: number;
  readonly members: readonly ConsoleMember[];
}

export const measures = ["requests", "latency", "walFsync", "size", "lag"] as const;
export type Measure = (typeof measures)[number];

export function addSample(samples: readonly Sample[], sample: Sample): readonly Sample[] {
  const kept = samples.filter(({ atMs }) => atMs >= sample.atMs - windowMs && atMs < sample.atMs);
  return [...kept, sample].slice(-samplesMax);
}

/** One value for each sample; null where the member did not respond, has restarted or had nothing to measure. */
export function listValues(samples: readonly Sample[], id: string, measure: Measure): (number | null)[] {
  const states = samples.map(({ members }) => members.find((member) => member.id === id));
  return states.map((state, at) => {
    if (measure === "size") return state?.status?.storeBytes ?? null;
    if (measure === "lag") return state?.status?.lagEntries ?? null;
    const [before, now] = [states[at - 1]?.counters, state?.counters];
    if (before === undefined || now === undefined || now.requests < before.requests || now.atMs <= before.atMs)
      return null;
    if (measure === "requests") return ((now.requests - before.requests) * 1_000) / (now.atMs - before.atMs);
    return estimateP99Ms(before[measure], now[measure]);
  });
}

/**
 * Estimates the p99 of the observations between two samples. Like Prometheus, it interpolates within a bucket, and
 * returns the last finite bound if the p99 lies above it.
 */
function estimateP99Ms(before: ConsoleHistogram, now: ConsoleHistogram): number | null {
  const counts = now.map(([, count], at) => count - (before[at]?.[1] ?? 0));
  const rank = 0.99 * (counts.at(-1) ?? 0);
  if (rank <= 0 || counts.some((count) => count < 0)) return null;
  const at = counts.findIndex((count) => count >= rank);
  const low = now[at - 1]?.[0] ?? 0;
  const high = now[at]![0] ?? low;
  const below = counts[at - 1] ?? 0;
  return 1_000 * (low + ((high - low) * (rank - below)) / (counts[at]! - below));
}
