// Checking that the simulation finds these mutants takes minutes: `npm run sim:mutants`. This only checks that they
// can be applied.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { allMutants } from "./all.ts";
import { mutate, mutateFiles } from "./mutant.ts";

for (const mutant of allMutants) {
  test(`this mutant can be applied: ${mutant.name}`, () => {
    for (const [url, source] of mutateFiles(mutant)) assert.notEqual(source, readFileSync(new URL(url), "utf8"));
  });
}

test("a mutant whose source text no longer exists is an error", () => {
  const piece = { file: "f.ts", find: "old", replace: "new" };
  assert.throws(() => mutate(piece, "other"), /0 times; expected once/);
  assert.throws(() => mutate(piece, "old old"), /2 times; expected once/);
});

test("a second mutation of a file applies to the result of the first", () => {
  const file = "package.json";
  const also = [{ file, find: '"first":', replace: '"second":' }];
  const sources = mutateFiles({ name: "two changes", seeds: 1, file, find: '"scripts":', replace: '"first":', also });
  assert.deepEqual(
    [...sources.values()].map((source) => "second" in JSON.parse(source)),
    [true],
  );
});
