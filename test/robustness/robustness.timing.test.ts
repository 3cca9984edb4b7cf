// A timing test, because a run counts only above the suite's minimum request rate.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { skipOutsideCi } from "../support/skip.ts";

test("upstream's robustness suite passes with each kind of traffic", (t) => {
  if (spawnSync("go", ["version"]).status !== 0) return skipOutsideCi(t, "Go is missing: apt-get install golang-go");
  const args = [join(import.meta.dirname, "run.ts"), "--runs", "8"];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  assert.equal(status, 0, stdout + stderr);
  t.diagnostic(stdout);
});
