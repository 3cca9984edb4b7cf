import assert from "node:assert/strict";
import { test } from "node:test";
import { durationMs } from "./duration.ts";

test("a negative duration is treated as zero", () => {
  assert.equal(durationMs.parse("-1s"), 0);
});
