// Loaded before a simulation (`node --import`): plants the mistake named by MISTAKE into the source as it is loaded.
import { readFileSync } from "node:fs";
import { registerHooks } from "node:module";
import { allMutants } from "./all.ts";
import { mutate, piecesOf } from "./mutant.ts";

const mutant = allMutants.find(({ name }) => name === process.env.MISTAKE);
if (mutant === undefined) throw new Error(`There is no mistake "${process.env.MISTAKE}"`);
const planted = new Map(
  piecesOf(mutant).map((piece) => {
    const url = new URL(`../../../${piece.file}`, import.meta.url);
    return [url.href, mutate(piece, readFileSync(url, "utf8"))];
  }),
);

registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context);
    const source = planted.get(url);
    return source === undefined ? loaded : { ...loaded, source };
  },
});
