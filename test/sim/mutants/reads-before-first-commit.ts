import type { Mutant } from "./mutant.ts";

export const readsBeforeFirstCommit: Mutant = {
  name: "a new leader answers reads before its first commit",
  file: "src/raft/reads.ts",
  find: "if (!core.log.matches(core.log.committed, core.term)) {",
  replace: "if (core.log.committed === 0) {",
  seeds: 400,
};
