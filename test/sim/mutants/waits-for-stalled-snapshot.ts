import type { Mutant } from "./mutant.ts";

export const waitsForStalledSnapshot: Mutant = {
  name: "a leader waits two minutes for the response to a stalled snapshot",
  file: "src/server/peer/limits.ts",
  find: "return snapshotSilenceMaxMs + bodyBytes",
  replace: "return 120_000 + bodyBytes",
  seeds: 40,
};
