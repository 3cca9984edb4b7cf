export interface Cost {
  /** Infinity after a timeout. */
  readonly cpuMs: number;
  readonly resultSize: number;
}

/** Larger data misses the CPU's caches more often, and a sort grows a little faster than its input. */
const toleranceFactor = 2.5;
/** A garbage collection can add this much to any pattern. */
const noiseMs = 50;

/** Whether the cost grows faster than the result. */
export function outgrowsResult(small: Cost, large: Cost): boolean {
  if (!Number.isFinite(small.cpuMs + large.cpuMs)) return true;
  return large.cpuMs > (toleranceFactor * small.cpuMs * large.resultSize) / small.resultSize + noiseMs;
}
