import type { Mutant } from "./mutant.ts";

export const rotatesDuringSnapshot: Mutant = {
  name: "LevelDB is reopened while a snapshot is being read",
  file: "src/store/backend/level-upkeep.ts",
  find: "this.#users.add(snapshot);",
  replace: "",
  seeds: 200,
};
