import type { Mutant } from "./mutant.ts";

export const losesVote: Mutant = {
  name: "the vote is lost at a restart",
  file: "src/raft/core.ts",
  find: "this.vote = from.hardState.vote;",
  replace: "this.vote = noMember;",
  seeds: 400,
};
