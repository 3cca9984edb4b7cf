import assert from "node:assert/strict";
import { test } from "node:test";
import { choose, classifyHealth, type Health } from "./classify-health.ts";

const report = { leader: 1n, memberId: 2n, isLearner: false, committed: 100, applied: 100 };

test("a member's health depends on its leader and its progress", () => {
  assert.equal(classifyHealth(report, 100), "fit");
  assert.equal(classifyHealth({ ...report, leader: 0n }, 100), "leaderless");
  assert.equal(classifyHealth({ ...report, isLearner: true }, 100), "unfit");
  assert.equal(classifyHealth({ ...report, committed: 5_200 }, 100), "behind");
  assert.equal(classifyHealth(report, 5_100), "fit");
  assert.equal(classifyHealth(report, 5_101), "behind");
});

const member = (health: Health, openStreams = 0) => ({ health, openStreams });

test("the healthiest member with the fewest streams is chosen", () => {
  const members = [member("leaderless"), member("fit", 3), member("fit", 2), member("behind")];
  assert.equal(choose(members, 0), members[2]);
  assert.equal(choose([member("unfit")], 0), undefined);
  assert.equal(choose([], 5), undefined);
  assert.deepEqual(choose([member("unfit"), member("leaderless", 9)], 1), member("leaderless", 9));
});

test("equal members are chosen round-robin", () => {
  const members = [member("fit"), member("fit"), member("fit")];
  const chosen = [0, 1, 2, 3].map((turn) => members.indexOf(choose(members, turn)!));
  assert.deepEqual(chosen, [0, 1, 2, 0]);
});

test("an impaired member is chosen only if no other with a leader is better", () => {
  const [full, slow] = [2, 1].map((impairment) => ({ ...member("fit"), impairment }));
  const busy = member("fit", 99);
  assert.equal(choose([full!, slow!, busy], 0), busy);
  assert.equal(choose([full!, slow!], 0), slow);
  assert.equal(choose([member("leaderless"), full!], 0), full);
});
