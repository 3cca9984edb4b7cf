// To replay a failed seed: `npm run sim -- --admin --scenario undo --seed N --trace`.
import assert from "node:assert/strict";
import { test } from "node:test";
import { describeFailure } from "../cluster/report.ts";
import { AdminRun } from "./admin-run.ts";

test("an undo restores what it promises, at every size, beside a writer and despite interruptions", async () => {
  const missing = new Set(
    ["a delete", "a whole state"].flatMap((kind) => [`undo of ${kind}`, `undo of ${kind}, beyond the largest page`]),
  );
  for (let seed = 1; seed <= 12 || missing.size > 0; seed++) {
    assert.ok(seed <= 100, `no run has reached: ${[...missing].join("; ")}`);
    const report = await new AdminRun({ seed, scenario: "undo" }).run();
    assert.equal(report.failure, undefined, describeFailure(report));
    for (const state of report.faults.keys()) missing.delete(state);
  }
});
