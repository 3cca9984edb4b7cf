import type { Mutant } from "./mutant.ts";

export const leaseEndsWithLeader: Mutant = {
  name: "a new leader does not extend leases",
  file: "src/server/core/leadership/leadership.ts",
  find: "lessor.promote(this.#options.electionTimeoutMs);",
  replace: "lessor.promote(-3_600_000);",
  seeds: 20,
};
