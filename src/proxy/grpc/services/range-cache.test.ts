import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { RangeCache } from "./range-cache.ts";

test("a cached response retains only its own bytes", () => {
  const cache = new RangeCache(new ManualClock(), 1);
  const response = Buffer.from("response");
  cache.add("id", response);
  assert.deepEqual(cache.get("id"), response);
  assert.equal(cache.get("id")!.buffer.byteLength, response.length);
});
