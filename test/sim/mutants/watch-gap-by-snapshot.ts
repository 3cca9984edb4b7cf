import type { Mutant } from "./mutant.ts";

export const watchGapBySnapshot: Mutant = {
  name: "watchers miss the events of a snapshot from the leader",
  file: "src/store/watch/hub.ts",
  find: "if (fromRevision <= this.#revision) this.#registry.lag(watcher, fromRevision);",
  replace: "",
  seeds: 100,
};
