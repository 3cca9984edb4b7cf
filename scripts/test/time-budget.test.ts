import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { Steps } from "./steps.ts";
import { runWithin, type Search } from "./time-budget.ts";

/** Searches whose rounds take a minute each. */
function setUp(t: TestContext) {
  t.mock.method(console, "log", () => {});
  const [ran, steps] = [[] as string[], new Steps()];
  const search = (name: string, { share = 1, rounds = 100, isPassed = true, minutesMin = 0 }): [string, Search] => {
    const round = async () => {
      ran.push(name);
      return isPassed;
    };
    return [name, { share, minutesMin, rounds: () => Array(rounds).fill(round) }];
  };
  const run = (minutes: number, searches: [string, Search][]) =>
    runWithin(new Map(searches), { minutes, steps, nowMs: () => ran.length * 60_000 });
  return { ran, steps, search, run };
}

test("searches get their shares, and the time that an earlier one has left", async (t) => {
  const { ran, steps, search, run } = setUp(t);
  await run(10, [search("a", { share: 2, rounds: 1 }), search("b", {}), search("c", { share: 2 })]);
  assert.equal(ran.join(""), "abbbcccccc");
  assert.ok(steps.report());
});

test("a failure ends its search, but not the others", async (t) => {
  const { ran, steps, search, run } = setUp(t);
  await run(4, [search("a", { isPassed: false }), search("b", {})]);
  assert.equal(ran.join(""), "abbb");
  assert.ok(!steps.report());
});

test("a budget that is too small for one search is rejected before any runs", async (t) => {
  const { ran, search, run } = setUp(t);
  await assert.rejects(run(100, [search("a", {}), search("b", { minutesMin: 60 })]), /expected at least 120/);
  assert.deepEqual(ran, []);
});
