import type { Mutant } from "./mutant.ts";

export const proposesAgain: Mutant = {
  name: "a forwarded request is proposed again after a leader change",
  file: "src/server/core/consensus/proposals.ts",
  find: "    this.#byId.add(proposal.id, proposal);\n    this.#add(proposal);",
  replace: "    this.#byId.add(proposal.id, proposal);\n    this.#leaderless.add(proposal);\n    this.#add(proposal);",
  seeds: 50,
};
