// Whether a measurement grows over a long run. Medians ignore the peaks of a kill, a backup or a garbage collection.

/** Growth up to this share of the earlier value, plus this amount, is noise. */
export interface Tolerance {
  readonly share: number;
  readonly amount: number;
}

export interface Trend {
  /** The median of each quarter of the run. */
  readonly quarters: readonly number[];
  readonly isRising: boolean;
}

/** Compares the last quarter with the second. Caches and the WAL fill during the first. */
export function findTrend(samples: readonly number[], { share, amount }: Tolerance): Trend {
  const quarters = [0, 1, 2, 3].map((n) =>
    findQuantile(samples.slice((n * samples.length) >> 2, ((n + 1) * samples.length) >> 2), 0.5),
  );
  // A missing measurement is NaN, and counts as rising.
  return { quarters, isRising: !(quarters[3]! <= quarters[1]! * (1 + share) + amount) };
}

export function findQuantile(values: readonly number[], share: number): number {
  return Float64Array.from(values).sort()[Math.floor(values.length * share)] ?? Number.NaN;
}
