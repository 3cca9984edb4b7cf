export interface Cost {
  /** Infinity after a timeout. */
  readonly ms: number;
  readonly resultSize: number;
}

/** Larger data misses the CPU's caches more often, and a sort grows a little faster than its input. */
const toleranceFactor = 2.5;
/** A garbage collection can add this much to any pattern. */
const noiseMs = 50;

/** Whether the cost grows faster than the result. */
export function outgrowsResult(small: Cost, large: Cost): boolean {
  if (!Number.isFinite(small.ms + large.ms)) return true;
  return large.ms > (toleranceFactor * small.ms * large.resultSize) / small.resultSize + noiseMs;
}
