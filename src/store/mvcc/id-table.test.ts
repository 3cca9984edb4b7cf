import assert from "node:assert/strict";
import { test } from "node:test";
import { IdTable } from "./id-table.ts";

test("an item is found by its number until removed, and numbers are reused", () => {
  const names = new IdTable<string>();
  const a = names.add("a");
  const b = names.add("b");
  assert.deepEqual([a, b], [0, 1]);
  names.remove(a);
  assert.throws(() => names.get(a));
  assert.throws(() => names.remove(a));
  assert.equal(names.add("c"), a);
  assert.equal(names.get(a), "c");
  assert.equal(names.get(b), "b");
});
