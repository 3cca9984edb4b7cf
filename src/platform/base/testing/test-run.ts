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

/** The size of a test that runs in both tiers, such as its number of rounds. TEST_TIER=full selects the larger one. */
export function byTier<T>(sizes: { readonly gate: T; readonly full: T }): T {
  return process.env.TEST_TIER === "full" ? sizes.full : sizes.gate;
}
