import assert from "node:assert/strict";
import { test } from "node:test";
import { byTier, testSeeds } from "../../../src/platform/base/testing/test-run.ts";
import { AccessRun } from "./access-run.ts";

async function simulate(seeds: readonly number[]): Promise<Set<string>> {
  const states = new Set<string>();
  for (const seed of seeds) {
    const run = new AccessRun(seed);
    await run.run();
    assert.equal(run.world.error, undefined, `seed ${seed}: ${run.world.error}`);
    for (const state of run.world.counts.keys()) states.add(state);
  }
  return states;
}

test("access ends with its password or permission, and not before", async () => {
  const states = await simulate([1, 2, 3, 4]);
  for (const state of ["password changed amid logins", "snapshot installed", "stream kept through a proxy"]) {
    assert.ok(states.has(state), `no run has "${state}"`);
  }
});

test("further seeds pass all checks", async () => {
  await simulate(testSeeds(byTier({ gate: 1, full: 10, explore: 50 })));
});
