// Divides a time budget among searches that could go on for ever.

export interface Search {
  /** Its part of the budget, relative to the other searches. */
  readonly share: number;
  /** A shorter run has no meaningful result. */
  readonly minutesMin?: number;
  /** Each round returns whether it passed. A round that has begun runs to its end, so rounds should be short. */
  readonly rounds: (minutes: number) => Iterable<() => Promise<boolean>>;
}

interface Budget {
  readonly minutes: number;
  readonly steps: { run(name: string, step: () => Promise<boolean>): Promise<void> };
  readonly nowMs: () => number;
}

/**
 * Runs each search until it fails, has no more rounds, or has used its share. Time that one leaves or overdraws is
 * divided among the later ones.
 * @throws {Error} If the budget is too small for a search; then none has run.
 */
export async function runWithin(
  searches: ReadonlyMap<string, Search>,
  { minutes, steps, nowMs }: Budget,
): Promise<void> {
  let sharesLeft = searches.values().reduce((sum, { share }) => sum + share, 0);
  for (const [name, { share, minutesMin = 0 }] of searches) {
    const needed = Math.ceil((minutesMin * sharesLeft) / share);
    if (minutes >= needed) continue;
    throw new Error(`Cannot run ${name} with --minutes ${minutes}; expected at least ${needed}, or other steps`);
  }
  const endMs = nowMs() + minutes * 60_000;
  for (const [name, { share, minutesMin = 0, rounds }] of searches) {
    const ownMs = Math.max(((endMs - nowMs()) * share) / sharesLeft, minutesMin * 60_000);
    const untilMs = nowMs() + ownMs;
    sharesLeft -= share;
    await steps.run(name, async () => {
      for (const round of rounds(ownMs / 60_000)) {
        if (!(await round())) return false;
        if (nowMs() >= untilMs) break;
      }
      return true;
    });
  }
}
