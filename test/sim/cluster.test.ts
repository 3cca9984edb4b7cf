// Clusters of three to five members with failing network, disks and clocks, and clients whose histories are checked.
// To replay a failed seed: `npm run sim -- --seed N --minutes 0.5`, with `--trace` line by line.

import assert from "node:assert/strict";
import { test } from "node:test";
import { byTier } from "../../src/platform/base/testing/test-run.ts";
import { summary } from "./cluster/report.ts";
import type { RunReport } from "./cluster/simulated-cluster.ts";
import { passingRuns } from "./passing-runs.ts";

/** `few-seeds.quick.test.ts` has seed 1; docs/internals/testing/simulation.md says how to run more. */
const fixedSeeds = Array.from({ length: byTier({ gate: 13, full: 25 }) }, (_, place) => place + 2);
/** Each of these has failed once. */
const regressionSeeds = [26, 73, 300_579_293];

let fixedRuns: Promise<RunReport[]> | undefined;
const runFixed = (): Promise<RunReport[]> => (fixedRuns ??= passingRuns(fixedSeeds));

test("the same seed repeats a run exactly", async () => {
  const reports = await runFixed();
  const [first, other] = [11, 12].map((seed) => reports.find((report) => report.seed === seed));
  const [again] = await passingRuns([11]);
  assert.equal(first!.traceDigest, again!.traceDigest);
  assert.equal(first!.events, again!.events);
  assert.notEqual(first!.traceDigest, other!.traceDigest);
});

test("clusters with known seeds pass all checks", async (t) => {
  const reports = await runFixed();
  t.diagnostic(summary(reports));
  const seen = new Set(reports.flatMap(({ faults }) => [...faults.keys()]));
  for (const kind of ["partition", "crash", "process paused", "snapshot installed"]) {
    assert.ok(seen.has(kind), `no run has a "${kind}"`);
  }
});

test("clusters with seeds that have failed before pass all checks", async () => {
  await passingRuns(regressionSeeds);
});

test("clusters repair the damaged files of a minority", async () => {
  // All but the first two have failed before. Add `--damage` to replay one.
  const seeds = [1, 10, 29, 76, 95, 382, 1936219937, 221539719, 646687471, 838372843, 1069905154, 561037613];
  const reports = await passingRuns(seeds, { damagesData: true });
  const seen = new Set(reports.flatMap(({ faults }) => [...faults.keys()]));
  for (const kind of [
    "rebuilt the WAL",
    "rebuilt the backend from the WAL",
    "rebuilt the backend from another member",
  ]) {
    assert.ok(seen.has(kind), `no member has ${kind}`);
  }
});

test("clusters with damage on any number of members return, or print a remedy that works", async () => {
  // Add `--disaster` to replay one.
  const seeds = [1, 2, 6, 10, 11, 22, 63, 133, 166, 582683072, 700000114, 700000125, 107622063, 644264057, 395217700];
  const reports = await passingRuns(seeds, { isDisaster: true });
  const seen = new Set(reports.flatMap(({ faults }) => [...faults.keys()]));
  for (const kind of ["remedy: accept-loss", "remedy: salvage", "site-wide power cut"])
    assert.ok(seen.has(kind), `no run has "${kind}"`);
});

test("a cluster that has lost all its data is restored from a backup", async () => {
  const reports = await passingRuns([1, 2], { isDisaster: true, losesAllData: true });
  for (const { seed, faults } of reports) assert.ok(faults.has("remedy: restore a backup"), `seed ${seed}`);
});
