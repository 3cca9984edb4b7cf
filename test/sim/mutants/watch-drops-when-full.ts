import type { Mutant } from "./mutant.ts";

export const watchDropsWhenFull: Mutant = {
  name: "a watcher with a slow client loses events",
  file: "src/store/watch/hub.ts",
  find: "if (fields === undefined || stream.isFull) this.#registry.lag(watcher, this.#revision);",
  replace: "if (stream.isFull) continue;\n      if (fields === undefined) this.#registry.lag(watcher, this.#revision);",
  seeds: 20,
};
