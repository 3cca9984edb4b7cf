import type { Mutant } from "./mutant.ts";

export const grantsVoteToShorterLog: Mutant = {
  name: "a vote is given without comparing logs",
  file: "src/raft/step.ts",
  find: "const granted = free && core.log.isUpToDate(message.index, message.logTerm);",
  replace: "const granted = free;",
  seeds: 50,
};
