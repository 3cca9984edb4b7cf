import type { Mutant } from "./mutant.ts";

export const watchGap: Mutant = {
  name: "a watcher that reconnects does not get the events it missed",
  file: "src/store/watch/hub.ts",
  find: "else this.#registry.lag(watcher, state.fromRevision, lookUpFirst);",
  replace: "else this.#registry.sync(watcher, this.#revision + 1);",
  seeds: 20,
};
