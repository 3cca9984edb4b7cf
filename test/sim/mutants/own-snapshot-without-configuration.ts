import type { Mutant } from "./mutant.ts";

export const ownSnapshotWithoutConfiguration: Mutant = {
  name: "a member's own snapshot lacks the configuration",
  file: "src/server/core/snapshots/raft-snapshots.ts",
  find: "const snapshot = { data, metadata: { index, term, confState } };",
  replace: "const snapshot = { data, metadata: { index, term, confState: { ...confState, voters: [] } } };",
  seeds: 50,
};
