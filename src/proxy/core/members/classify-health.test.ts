import assert from "node:assert/strict";
import { test } from "node:test";
import { choose, classifyHealth, type Health } from "./classify-health.ts";

const report = { leader: 1n, memberId: 2n, isLearner: false, committed: 100, applied: 100 };

test("a member's health depends on its leader and its progress", () => {
  assert.equal(classifyHealth(report, 100), "fit");
  assert.equal(classifyHealth({ ...report, leader: 0n }, 100), "leaderless");
  assert.equal(classifyHealth({ ...report, isLearner: true }, 100), "learner");
  assert.equal(classifyHealth({ ...report, isStalled: true }, 100), "behind");
  assert.equal(classifyHealth({ ...report, committed: 5_200 }, 100), "behind");
  assert.equal(classifyHealth(report, 5_100), "fit");
  assert.equal(classifyHealth(report, 5_101), "behind");
});

const member = (health: Health, facts = {}) => ({
  health,
  impairment: 0,
  roundTripMs: 1,
  openStreams: 0,
  tieBreaker: 0.5,
  ...facts,
});

test("members are ranked by health, impairment, distance, a large surplus of streams and chance, in that order", () => {
  const ranked = [
    member("fit", { tieBreaker: 0.2, roundTripMs: 9, openStreams: 999 }),
    member("fit"),
    member("fit", { tieBreaker: 0.1, openStreams: 1_000 }),
    member("fit", { tieBreaker: 0, roundTripMs: 30 }),
    member("fit", { impairment: 1 }),
    member("fit", { impairment: 2 }),
    ...(["behind", "leaderless", "silent", "learner"] as const).map((health) => member(health)),
  ];
  for (const [at, best] of ranked.entries()) assert.equal(choose(ranked.slice(at).reverse()), best);
  assert.equal(choose([member("unfit")]), undefined);
});
