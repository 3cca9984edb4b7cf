import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { RangeCache } from "./range-cache.ts";

test("a cached response retains only its own bytes", () => {
  const cache = new RangeCache(new ManualClock());
  const response = Buffer.from("response");
  cache.add("id", { key: Buffer.from("k"), rangeEnd: Buffer.alloc(0), response, changes: 0 });
  assert.deepEqual(cache.get("id"), response);
  assert.equal(cache.get("id")!.buffer.byteLength, response.length);
});
