import type { Mutant } from "./mutant.ts";

export const appendsWithoutCheck: Mutant = {
  name: "entries are appended without checking the previous one",
  file: "src/raft/log.ts",
  find: "if (!this.matches(prev.index, prev.term)) return undefined;",
  replace: "if (prev.index > this.lastIndex) return undefined;",
  seeds: 50,
};
