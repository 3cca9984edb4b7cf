import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { chooseGrowthPercent } from "./heap-headroom.ts";

test("only a small heap with frequent collections gets more headroom", () => {
  assert.equal(chooseGrowthPercent(400, 32 << 20), 200);
  assert.equal(chooseGrowthPercent(60_000, 32 << 20), 0);
  assert.equal(chooseGrowthPercent(400, 500 << 20), 0);
});

test("V8 has the flag that sets the headroom", () => {
  const script = 'require("node:v8").setFlagsFromString("--heap-growing-percent=200")';
  const { status, stderr } = spawnSync(process.execPath, ["-e", script], { encoding: "utf8" });
  assert.deepEqual({ status, stderr }, { status: 0, stderr: "" });
});
