import type { Mutant } from "./mutant.ts";

export const acknowledgesBeforeSync: Mutant = {
  name: "a follower acknowledges entries before they are durable",
  file: "src/server/core/consensus/raft-loop.ts",
  find: "      this.#writing = this.#write(ready);",
  replace: "      outputs.send(ready.messages);\n      this.#writing = this.#write(ready);",
  seeds: 100,
};
