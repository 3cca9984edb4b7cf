import type { Mutant } from "./mutant.ts";

export const readsBeforeApplied: Mutant = {
  name: "a read is answered before the member has applied the read index",
  file: "src/server/core/consensus/read-barrier.ts",
  find: "if (index > this.#applied) this.#confirmed.push({ index, waiters });",
  replace: "if (index > this.#applied + 1_000_000) this.#confirmed.push({ index, waiters });",
  seeds: 50,
};
