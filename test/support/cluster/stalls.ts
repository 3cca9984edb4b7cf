// Computes from the times of acknowledgements how long there was none.

export interface Stalls {
  readonly longestMs: number;
  /** Sum of all stalls that count. */
  readonly totalMs: number;
  readonly count: number;
}

/**
 * Gaps between consecutive times count if they are longer than `fromMs`. `times` need not be sorted. The gaps before
 * the first and after the last time are unknown and do not count.
 */
export function stallsOf(times: readonly number[], fromMs: number): Stalls {
  const sorted = [...times].sort((a, b) => a - b);
  const gaps = sorted
    .slice(1)
    .map((time, place) => time - sorted[place]!)
    .filter((gap) => gap > fromMs);
  return { longestMs: Math.max(0, ...gaps), totalMs: gaps.reduce((total, gap) => total + gap, 0), count: gaps.length };
}
