import type { Mutant } from "./mutant.ts";

export const configurationAtAppend: Mutant = {
  name: "a configuration change takes effect when it is appended",
  file: "src/raft/raft-node.ts",
  find: "    return proposeHere(this.#core, { type, data: encoded, isLeaveJoint });",
  replace:
    '    const result = proposeHere(this.#core, { type, data: encoded, isLeaveJoint });\n    if (result.kind === "accepted") this.applyConfChange(change);\n    return result;',
  seeds: 400,
};
