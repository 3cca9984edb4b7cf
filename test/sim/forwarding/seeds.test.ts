// To replay a failed seed: `npm run sim -- --forwarding --seed N`, with `--trace` line by line.
import assert from "node:assert/strict";
import { test } from "node:test";
import { byTier, testSeeds } from "../../../src/platform/base/testing/test-run.ts";
import { passingRuns } from "../passing-runs.ts";
import { rareStates } from "./forwarding-run.ts";

const options = { isForwarding: true };

test("the first seeds pass all checks, reach every rare state, and repeat exactly", async () => {
  const reports = await passingRuns([...Array.from({ length: 100 }, (_, n) => n + 1), 213], options);
  assert.deepEqual(
    rareStates.filter((state) => !reports.some(({ faults }) => faults.has(state))),
    [],
  );
  const { seed, traceDigest } = reports.at(-1)!;
  assert.equal((await passingRuns([seed], options))[0]!.traceDigest, traceDigest);
});

test("seeds that have failed before pass", async () => {
  await passingRuns(
    [
      1_126, 75_117_777, 157_890_012, 157_890_173, 157_890_286, 157_891_209, 157_891_373, 345_160_312, 389_295_766,
      410_183_637, 471_215_282, 600_896_313, 779_455_723, 786_408_399, 966_093_105,
    ],
    options,
  );
});

test("further seeds pass all checks", async () => {
  await passingRuns(testSeeds(byTier({ gate: 20, full: 100, explore: 1_000 })), options);
});
