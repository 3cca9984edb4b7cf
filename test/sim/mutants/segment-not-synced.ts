import type { Mutant } from "./mutant.ts";

export const segmentNotSynced: Mutant = {
  name: "a batch describes a segment that is not synced",
  file: "src/store/backend/segments/segment-file.ts",
  find: "await this.#file.sync();",
  replace: "",
  seeds: 40,
};
