import type { Mutant } from "./mutant.ts";

export const readsWithoutQuorum: Mutant = {
  name: "a leader answers reads without a quorum",
  file: "src/raft/reads.ts",
  find: "  if (isQuorumWith(core, request.from)) {",
  replace: '  if (core.role.kind === "leader") {',
  seeds: 100,
};
