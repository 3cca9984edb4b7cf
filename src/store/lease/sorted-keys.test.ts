import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../platform/base/testing/seeded-random.ts";
import { SortedKeys } from "./sorted-keys.ts";

test("the keys behave like a sorted set, inserted in random or ascending order", () => {
  for (const [seed, draw] of [
    [1, (random: SeededRandom) => random.below(5_000)],
    [2, (random: SeededRandom, n: number) => n - random.below(3)],
  ] as const) {
    const random = new SeededRandom(seed);
    const keys = new SortedKeys();
    const model = new Set<string>();
    const drawn = (n: number) => String(draw(random, n)).padStart(6, "0");
    for (let n = 0; n < 20_000; n++) {
      const key = drawn(n);
      // First mostly additions, then mostly removals.
      if (random.below(20_000) > n) {
        keys.add(key);
        model.add(key);
      } else assert.equal(keys.delete(key), model.delete(key));
      if (n % 1_000 > 0) continue;
      const sorted = [...model].sort();
      assert.deepEqual([...keys], sorted);
      for (const from of [drawn(n), "", "x"]) {
        assert.equal(
          keys.from(from),
          sorted.find((other) => other >= from),
        );
      }
    }
  }
});
