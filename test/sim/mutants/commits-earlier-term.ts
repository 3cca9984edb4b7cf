import type { Mutant } from "./mutant.ts";

export const commitsEarlierTerm: Mutant = {
  name: "an entry of an earlier term is committed by counting replicas",
  file: "src/raft/replication.ts",
  find: "if (!core.log.matches(index, core.term)) return false;",
  replace: "",
  seeds: 400,
};
