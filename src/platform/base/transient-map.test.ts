import assert from "node:assert/strict";
import { test } from "node:test";
import { TransientMap } from "./transient-map.ts";

test("keys map to their values until they are removed", () => {
  const map = new TransientMap<number, string>();
  for (const key of [3, 1, 2]) map.add(key, `value ${key}`);
  assert.deepEqual([map.size, map.get(1), map.get(4)], [3, "value 1", undefined]);
  assert.deepEqual([map.delete(1), map.delete(1), map.get(1), map.size], [true, false, undefined, 2]);
  map.add(1, "again");
  assert.deepEqual([...map.values()], ["value 3", "value 2", "again"]);
});

test("values may be removed while they are iterated", () => {
  const map = new TransientMap<number, number>();
  for (let key = 0; key < 100; key++) map.add(key, key);
  const seen: number[] = [];
  for (const [key, value] of map) {
    seen.push(value);
    map.delete(key);
    map.delete(key + 1);
  }
  assert.deepEqual(
    seen,
    Array.from({ length: 50 }, (_, n) => 2 * n),
  );
  assert.equal(map.size, 0);
});
