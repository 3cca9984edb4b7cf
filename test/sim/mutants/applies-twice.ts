import type { Mutant } from "./mutant.ts";

export const appliesTwice: Mutant = {
  name: "after a crash entries are applied that are already in the store",
  file: "src/server/core/consensus/entry-applier.ts",
  find: "this.#skipUntil = deps.consistentIndex;",
  replace: "this.#skipUntil = 0;",
  seeds: 20,
};
