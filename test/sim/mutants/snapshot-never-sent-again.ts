import type { Mutant } from "./mutant.ts";

export const snapshotNeverSentAgain: Mutant = {
  name: "a lost snapshot is not sent again",
  file: "src/raft/leader.ts",
  find: "else progress.snapshotFailed();",
  replace: "else return;",
  seeds: 400,
};
