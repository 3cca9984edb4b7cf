import type { Mutant } from "./mutant.ts";

export const deposedLeaderRevokes: Mutant = {
  name: "a deposed leader revokes leases that it considers expired",
  file: "src/server/core/leases/member-leases.ts",
  find: "await proposer.requestAsLeader({ leaseRevoke }, state.auth.itself);",
  replace: "await proposer.request({ leaseRevoke }, state.auth.itself);",
  seeds: 400,
};
