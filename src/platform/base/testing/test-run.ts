// Settings of a test run, from the environment. CONTRIBUTING.md describes the tiers.
const seedMax = 2 ** 31 - 1;

function parseSeed(text: string): number {
  if (/^\d+$/.test(text) && Number(text) <= seedMax) return Number(text);
  throw new Error(`Cannot use TEST_SEED=${text}; expected a whole number from 0 to ${seedMax}`);
}

/** The seed of every random choice in tests. It is 1 unless set; the full tier sets another one and prints it. */
export const testSeed: number = parseSeed(process.env.TEST_SEED ?? "1");

/** Consecutive seeds that begin with `testSeed`, so that setting TEST_SEED to one that failed runs it first. */
export function testSeeds(count: number): number[] {
  return Array.from({ length: count }, (_, offset) => (testSeed + offset) % (seedMax + 1));
}

/**
 * The size of a test, such as its number of rounds, in the tier that TEST_TIER names. Large counts belong in `explore`,
 * because the full tier repeats the same seeds every time.
 */
export function byTier<T>(sizes: { readonly gate: T; readonly full: T; readonly explore?: T }): T {
  const tier = process.env.TEST_TIER;
  if (tier === "explore") return sizes.explore ?? sizes.full;
  return tier === "full" ? sizes.full : sizes.gate;
}
