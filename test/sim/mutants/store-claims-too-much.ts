import type { Mutant } from "./mutant.ts";

export const storeClaimsTooMuch: Mutant = {
  name: "the store records an index that is too high",
  file: "src/server/core/consensus/entry-applier.ts",
  find: "backend.setConsistentIndex({ index: this.#applied, term: this.#appliedTerm });",
  replace: "backend.setConsistentIndex({ index: this.#applied + 1, term: this.#appliedTerm });",
  seeds: 20,
};
