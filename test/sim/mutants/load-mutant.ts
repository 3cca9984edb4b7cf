// Loaded before a simulation (`node --import`): applies the mutant named by MUTANT to the source as it is loaded.
import { readFileSync } from "node:fs";
import { registerHooks } from "node:module";
import { allMutants } from "./all.ts";
import { listMutations, mutate } from "./mutant.ts";

const mutant = allMutants.find(({ name }) => name === process.env.MUTANT);
if (mutant === undefined) throw new Error(`Unknown mutant "${process.env.MUTANT}"`);
const mutated = new Map<string, string>();
for (const piece of listMutations(mutant)) {
  const url = new URL(`../../../${piece.file}`, import.meta.url);
  mutated.set(url.href, mutate(piece, mutated.get(url.href) ?? readFileSync(url, "utf8")));
}

registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context);
    const source = mutated.get(url);
    return source === undefined ? loaded : { ...loaded, source };
  },
});
