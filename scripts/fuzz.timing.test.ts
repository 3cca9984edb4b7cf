import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { testSeed as seed } from "../src/platform/base/testing/test-run.ts";
import { runTarget } from "./fuzz/run-target.ts";
import { fuzzTargets } from "./fuzz/targets.ts";

const budgetMs = 20;

test("no decoder takes long for an input", async (t) => {
  t.diagnostic(`TEST_SEED=${seed}`);
  for (const target of await fuzzTargets()) {
    const { failure } = await runTarget(target, { seed, budgetMs });
    assert.equal(failure, undefined, inspect(failure));
  }
});
