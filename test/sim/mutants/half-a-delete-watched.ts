import type { Mutant } from "./mutant.ts";

export const halfADeleteWatched: Mutant = {
  name: "watchers that catch up see a half-finished delete",
  file: "src/store/mvcc/changes.ts",
  find: "if (main > this.#currentRevision) return false",
  replace: "if (main > this.#currentRevision) return true",
  seeds: 40,
};
