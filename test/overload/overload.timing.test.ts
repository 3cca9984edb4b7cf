import assert from "node:assert/strict";
import { test } from "node:test";
import { testSeed } from "../../src/platform/base/testing/test-run.ts";
import { canLimitMemory } from "./cgroup.ts";
import { runOverload } from "./overload.ts";

const rounds = 6;
const skip = !canLimitMemory() && "needs a writable memory cgroup";

for (const [at, limitMib] of [256, 1024].entries()) {
  test(`with ${limitMib} MiB, heavy clients kill no process and do not disrupt light clients`, { skip }, async (t) => {
    const failures = await runOverload({
      limitMib,
      rounds,
      seed: testSeed + at * rounds,
      minutes: 5,
      isUpstream: false,
      electionTimeoutMs: 1_000,
      print: (line) => t.diagnostic(line),
    });
    assert.deepEqual(failures, []);
  });
}
