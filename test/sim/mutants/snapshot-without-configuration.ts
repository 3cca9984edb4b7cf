import type { Mutant } from "./mutant.ts";

export const snapshotWithoutConfiguration: Mutant = {
  name: "a snapshot lacks the configuration",
  file: "src/raft/follower.ts",
  find: "core.membership = membershipFrom(confState);",
  replace: "",
  seeds: 400,
};
