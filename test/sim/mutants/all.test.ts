// Checking that the simulation finds these mutants takes minutes: `npm run sim:mutants`. This only checks that they
// can be applied.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { allMutants } from "./all.ts";
import { listMutations, mutate } from "./mutant.ts";

for (const mutant of allMutants) {
  test(`this mutant can be applied: ${mutant.name}`, () => {
    const pieces = listMutations(mutant);
    assert.equal(new Set(pieces.map(({ file }) => file)).size, pieces.length, "one replacement per file");
    for (const piece of pieces) {
      const source = readFileSync(new URL(`../../../${piece.file}`, import.meta.url), "utf8");
      assert.notEqual(mutate(piece, source), source);
    }
  });
}

test("a mutant whose source text no longer exists is an error", () => {
  const piece = { file: "f.ts", find: "old", replace: "new" };
  assert.throws(() => mutate(piece, "other"), /0 times; expected once/);
  assert.throws(() => mutate(piece, "old old"), /2 times; expected once/);
});
