// The guided commands with interruptions and faults.
// To replay a failed seed: `npm run sim -- --admin --seed N --trace`.
import assert from "node:assert/strict";
import { test } from "node:test";
import { describeFailure } from "../cluster/report.ts";
import { AdminRun } from "./admin-run.ts";
import { pinnedScenarios } from "./scenarios.ts";

const seeds = Array.from({ length: 52 }, (_, at) => at + 1);

test("commands complete, and keep the data and the quorum", async () => {
  const seen = new Set<string>();
  for (const seed of seeds) {
    const report = await new AdminRun({ seed }).run();
    assert.equal(report.failure, undefined, describeFailure(report));
    for (const state of report.faults.keys()) seen.add(state);
  }
  const kills = ["before", "during", "after"].map((when) => `killed ${when} an effect`);
  const breaks = ["before", "after"].map((when) => `connection broken ${when} an effect`);
  for (const state of [...kills, ...breaks, "lost response to a change", "crash", "an endpoint of another cluster"]) {
    assert.ok(seen.has(state), `no run has reached: ${state}`);
  }
});

for (const scenario of Object.keys(pinnedScenarios)) {
  test(`the scenario ${scenario} passes`, async () => {
    for (const seed of [1, 2]) {
      const report = await new AdminRun({ seed, scenario }).run();
      assert.equal(report.failure, undefined, describeFailure(report));
      if (scenario === "roll-back-move") assert.ok(report.faults.has("rollback"), `seed ${seed} rolls nothing back`);
    }
  });
}

test("seeds that have failed before pass", async () => {
  const runs = [
    ["replace", 62_580_202],
    ["restart", 62_580_316],
    ["replace", 126_197_970],
    ["grow", 350_131_481],
    ["remove", 1_035_255_728],
  ] as const;
  for (const [scenario, seed] of runs) {
    const report = await new AdminRun({ seed, scenario }).run();
    assert.equal(report.failure, undefined, describeFailure(report));
  }
});

test("the same seed repeats a run exactly, although the files are real", async () => {
  for (const seed of [1, 6]) {
    const [first, again] = [await new AdminRun({ seed }).run(), await new AdminRun({ seed }).run()];
    assert.deepEqual([again.traceDigest, again.events], [first.traceDigest, first.events]);
  }
});
