import type { Mutant } from "./mutant.ts";

export const halfADeleteOnDisk: Mutant = {
  name: "a commit contains half of a delete",
  file: "src/server/core/consensus/entry-applier.ts",
  find: "const release = state.backend.hold();",
  replace: "const release = () => undefined;",
  seeds: 80,
};
