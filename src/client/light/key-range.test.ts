import assert from "node:assert/strict";
import { test } from "node:test";
import { prefixRange } from "./key-range.ts";

test("a prefix has the range of its keys, and an empty one that of all keys", () => {
  const texts = ["a", ""].map((prefix) => {
    const { key, rangeEnd } = prefixRange(Buffer.from(prefix));
    return [key.toString(), rangeEnd.toString()];
  });
  assert.deepEqual(texts, [
    ["a", "b"],
    ["\0", "\0"],
  ]);
});
