// Loaded before a simulation (`node --import`): applies the mutant named by MUTANT to the source as it is loaded.
import { registerHooks } from "node:module";
import { allMutants } from "./all.ts";
import { mutateFiles } from "./mutant.ts";

const mutant = allMutants.find(({ name }) => name === process.env.MUTANT);
if (mutant === undefined) throw new Error(`Unknown mutant "${process.env.MUTANT}"`);
const mutated = mutateFiles(mutant);

registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context);
    const source = mutated.get(url);
    return source === undefined ? loaded : { ...loaded, source };
  },
});
