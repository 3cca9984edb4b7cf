import assert from "node:assert/strict";
import { test } from "node:test";
import { testSeed } from "../../src/platform/base/testing/test-run.ts";
import { explainNoMemoryCgroup } from "../support/memory-cgroup.ts";
import { runOverload } from "./overload.ts";

const rounds = 6;
const skip = explainNoMemoryCgroup() ?? false;

const runs = [
  { limitMib: 256, rounds, seed: testSeed },
  { limitMib: 1024, rounds, seed: testSeed + rounds },
  // Requests in so many frames that a queue with a linear-time `shift` causes an election.
  { limitMib: 1024, rounds: 1, seed: 297791833 },
];

for (const run of runs) {
  const name = `${run.limitMib} MiB, seed ${run.seed}: heavy clients kill no process and do not disrupt light clients`;
  test(name, { skip }, async (t) => {
    const print = (line: string) => t.diagnostic(line);
    assert.deepEqual(await runOverload({ ...run, minutes: 5, isUpstream: false, electionTimeoutMs: 1_000, print }), []);
  });
}
