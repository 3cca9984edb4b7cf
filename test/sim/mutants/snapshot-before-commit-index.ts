import type { Mutant } from "./mutant.ts";

export const snapshotBeforeCommitIndex: Mutant = {
  name: "a received snapshot is used before the commit index is durable",
  file: "src/server/core/consensus/raft-loop.ts",
  find: "await wal.sync();",
  replace: "",
  also: [
    {
      file: "src/server/core/open/log-and-store.ts",
      find: "const confState = toConfiguration(store.members());",
      replace: "const confState = lastConfState(persisted, () => true);",
    },
  ],
  // Random runs rarely lose power at that moment after a snapshot that changes the members.
  script: "src/server/core/consensus/raft-loop.test.ts",
  seeds: 1,
};
