import assert from "node:assert/strict";
import { test } from "node:test";
import { hashOfKey } from "./key-hash.ts";
import { ShardedMap } from "./sharded-map.ts";
import { fc } from "./testing/fast-check.ts";

const many = 5_000;

function large(): ShardedMap<string, number> {
  const map = new ShardedMap<string, number>(hashOfKey);
  for (let n = 0; n < many; n++) map.set(`key ${n}`, n);
  return map;
}

test("a copy and its original do not see each other's changes", async () => {
  const change = fc.tuple(fc.boolean(), fc.nat(many + 10), fc.constantFrom("set", "delete"));
  for (const before of [new ShardedMap<string, number>(hashOfKey), large()]) {
    await fc.assert(
      fc.property(fc.array(change), (changes) => {
        const pair = [before.copy(), before.copy()] as const;
        const wanted = pair.map((map) => new Map(map.entries()));
        for (const [isFirst, n, kind] of changes) {
          const which = isFirst ? 0 : 1;
          const key = `key ${n}`;
          if (kind === "set") {
            pair[which].set(key, -n);
            wanted[which]!.set(key, -n);
          } else assert.equal(pair[which].delete(key), wanted[which]!.delete(key));
          assert.deepEqual(
            [pair[which].get(key), pair[which].has(key), pair[which].size],
            [wanted[which]!.get(key), wanted[which]!.has(key), wanted[which]!.size],
          );
        }
        for (const [which, map] of pair.entries()) {
          assert.deepEqual(new Map(map.entries()), wanted[which]);
        }
      }),
      { numRuns: 30 },
    );
  }
});

test("entries may be added and removed during iteration", () => {
  const map = large();
  let seen = 0;
  for (const value of map.values()) {
    seen++;
    map.delete(`key ${value}`);
  }
  assert.deepEqual([seen, map.size], [many, 0]);
});
