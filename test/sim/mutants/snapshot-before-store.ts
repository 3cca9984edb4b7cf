import type { Mutant } from "./mutant.ts";

export const snapshotBeforeStore: Mutant = {
  name: "the log is shortened before the store is durable",
  file: "src/server/core/snapshots/raft-snapshots.ts",
  find: "await state.backend.commit({ sync: true });",
  replace: "",
  seeds: 100,
};
