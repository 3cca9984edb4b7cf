import type { Mutant } from "./mutant.ts";

export const snapshotLeavesUsers: Mutant = {
  name: "a snapshot from the leader leaves the old users and roles",
  file: "src/server/core/state-machine/live-state.ts",
  find: "    this.auth = loaded.auth;\n    loaded.v2.replace(this.v2);",
  replace: "    loaded.v2.replace(this.v2);",
  seeds: 60,
};
