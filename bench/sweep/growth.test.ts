import assert from "node:assert/strict";
import { test } from "node:test";
import { outgrowsResult } from "./growth.ts";

test("a cost may grow with its result, but not with the data alone", () => {
  const small = { ms: 100, resultSize: 10 };
  assert.equal(outgrowsResult(small, { ms: 1_500, resultSize: 100 }), false);
  assert.equal(outgrowsResult(small, { ms: 1_000, resultSize: 10 }), true);
  assert.equal(outgrowsResult(small, { ms: 10_000, resultSize: 100 }), true);
});

test("a few milliseconds are noise, and a timeout is flagged", () => {
  const [small, timeout] = [
    { ms: 2, resultSize: 1 },
    { ms: Number.POSITIVE_INFINITY, resultSize: 0 },
  ];
  assert.equal(outgrowsResult(small, { ms: 30, resultSize: 1 }), false);
  assert.equal(outgrowsResult(small, timeout), true);
  assert.equal(outgrowsResult(timeout, timeout), true);
});
