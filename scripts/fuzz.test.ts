import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { testSeed as seed } from "../src/platform/base/testing/test-run.ts";
import { runTarget } from "./fuzz/run-target.ts";
import { fuzzTargets } from "./fuzz/targets.ts";

const inputs = 100;

test("every decoder accepts its input or rejects it", async (t) => {
  t.diagnostic(`TEST_SEED=${seed}`);
  for (const target of await fuzzTargets()) {
    const { failure } = await runTarget(target, { seed, inputs });
    assert.equal(failure, undefined, inspect(failure));
  }
});

test("a decoder with an unexpected error is reported, with the seed to replay it", async () => {
  const fragile = {
    name: "fragile",
    samples: [Buffer.from("sample")],
    refusals: [RangeError],
    decode(bytes: Buffer): void {
      if (bytes.length > 8) throw new TypeError("too long");
      if (bytes.length > 6) throw new RangeError("a little too long");
    },
  };
  const first = await runTarget(fragile, { seed: 1, inputs: 10_000 });
  assert.ok(first.failure?.error instanceof TypeError);
  const again = await runTarget(fragile, { seed: 1, inputs: 10_000 });
  assert.equal(again.failure?.inputHex, first.failure.inputHex);
});
