// To replay a failed seed: `npm run sim -- --proxies --seed N --minutes 0.5`, with `--trace` line by line.
import assert from "node:assert/strict";
import { test } from "node:test";
import { byTier, testSeeds } from "../../../src/platform/base/testing/test-run.ts";
import { summary } from "../cluster/report.ts";
import { passingRuns } from "../passing-runs.ts";

const options = { hasProxies: true };
const rareStates = [
  "failover inside a large response",
  "failover with a cancellation pending",
  "failover with a creation pending",
  "failover with a progress request pending",
  "Lock or Campaign repeated",
  "moved a watch stream: changed watches",
  "moved a watch stream: identical watches",
  "exception: A resumed watch is rejected",
  "watch compacted",
  "watch ended by a restore",
  "watch rejected after a revocation",
];

test("known seeds pass all checks, reach every rare state, and repeat exactly", async (t) => {
  const reports = await passingRuns([1, 3, 7, 13, 58, 81, 32], options);
  t.diagnostic(summary(reports));
  assert.deepEqual(
    rareStates.filter((state) => !reports.some(({ faults }) => faults.has(state))),
    [],
  );
  const { seed, traceDigest } = reports.at(-1)!;
  assert.equal((await passingRuns([seed], options))[0]!.traceDigest, traceDigest);
});

test("further seeds pass all checks", async () => {
  await passingRuns(testSeeds(byTier({ gate: 1, full: 4, explore: 20 })), options);
});
