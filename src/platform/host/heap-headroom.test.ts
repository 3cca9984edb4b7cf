import assert from "node:assert/strict";
import { test } from "node:test";
import { chooseGrowthPercent } from "./heap-headroom.ts";

test("only a small heap with frequent collections gets more headroom", () => {
  assert.equal(chooseGrowthPercent(400, 32 << 20), 200);
  assert.equal(chooseGrowthPercent(60_000, 32 << 20), 0);
  assert.equal(chooseGrowthPercent(400, 500 << 20), 0);
});
