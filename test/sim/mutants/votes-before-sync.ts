import type { Mutant } from "./mutant.ts";

export const votesBeforeSync: Mutant = {
  name: "votes and acknowledgements are sent before the log is synced",
  file: "src/raft/outbox.ts",
  find: "(free ? this.#beforeSync : this.#afterSync).push(message);",
  replace: "(free || message.type > 0 ? this.#beforeSync : this.#afterSync).push(message);",
  seeds: 100,
};
