import type { Mutant } from "./mutant.ts";

export const rangesWithoutLimit: Mutant = {
  name: "the ranges of a transaction collect any number of key-values",
  file: "src/store/apply/key-txn.ts",
  find: "    this.#respond(result.payloads);",
  replace: "",
  simulation: "replicas",
  seeds: 20,
};

export const rangesWithoutClient: Mutant = {
  name: "the ranges of a transaction run on every member, and during replay",
  file: "src/server/core/consensus/entry-applier.ts",
  find: "hasClient: proposal !== undefined",
  replace: "hasClient: true",
  simulation: "replicas",
  seeds: 20,
};
