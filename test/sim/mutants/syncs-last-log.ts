import type { Mutant } from "./mutant.ts";

export const syncsLastLog: Mutant = {
  name: "a durable commit syncs only LevelDB's current log",
  file: "src/store/backend/batch-writer.ts",
  find: "if (sync) await this.#makeDurable();",
  replace: "",
  seeds: 200,
};
