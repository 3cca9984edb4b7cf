import type { Mutant } from "./mutant.ts";

export const halfADeleteWatched: Mutant = {
  name: "watchers that catch up see a half-finished delete",
  file: "src/store/mvcc/changes.ts",
  find: "if (main > this.#currentRevision) return",
  replace: "if (main > this.#currentRevision + 1) return",
  seeds: 40,
};
