import type { Mutant } from "./mutant.ts";

export const leaderCountsItselfEarly: Mutant = {
  name: "a leader counts its own log before it is durable",
  file: "src/raft/raft-node.ts",
  find: "?.maybeUpdate(log.durable);",
  replace: "?.maybeUpdate(log.lastIndex);",
  seeds: 400,
};
