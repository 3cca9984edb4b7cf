import type { Mutant } from "./mutant.ts";

export const segmentRemovedEarly: Mutant = {
  name: "a rewritten segment is removed before the new list is durable",
  file: "src/store/backend/segments/garbage-collector.ts",
  find: "    await this.#deps.commit();\n",
  replace: "",
  seeds: 80,
};
