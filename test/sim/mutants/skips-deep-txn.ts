import type { Mutant } from "./mutant.ts";

export const skipsDeepTxn: Mutant = {
  name: "members skip a transaction that is nested too deeply for their decoder",
  file: "src/server/core/consensus/entry-applier.ts",
  find: "    return decodeEntry(entry.data);",
  replace: "try { return decodeEntry(entry.data); } catch {}",
  also: [
    {
      file: "src/wire/protobuf/reader.ts",
      find: 'if (this.#mode !== "committed") return codec.read(this);',
      replace: "return codec.read(this);",
    },
  ],
  simulation: "replicas",
  seeds: 20,
};
