import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { FirstElection } from "./first-election.ts";

function start() {
  const clock = new ManualClock();
  const deps = { leader: 0n, activePeers: 0, ticks: 0 };
  const first = new FirstElection({
    clock,
    electionTicks: 10,
    leader: () => deps.leader,
    activePeers: () => deps.activePeers,
    tick: () => void deps.ticks++,
  });
  return { clock, deps, first };
}

test("once two others are reached the election timeout is shortened, but not over", async () => {
  const { clock, deps } = start();
  deps.activePeers = 1;
  await clock.advance(1_000);
  assert.equal(deps.ticks, 0);
  deps.activePeers = 2;
  await clock.advance(50);
  assert.equal(deps.ticks, 8);
  await clock.advance(5_000);
  assert.equal(deps.ticks, 8);
});

test("a member that already has a leader does not shorten its timeout", async () => {
  const { clock, deps } = start();
  deps.leader = 7n;
  deps.activePeers = 2;
  await clock.advance(1_000);
  assert.equal(deps.ticks, 0);
  assert.equal(clock.pendingTimers, 0);
});

test("the search ends after five seconds without others, or when it is stopped", async () => {
  const { clock, deps } = start();
  await clock.advance(5_000);
  assert.equal(clock.pendingTimers, 0);
  deps.activePeers = 2;
  await clock.advance(1_000);
  assert.equal(deps.ticks, 0);
  const { clock: other, first } = start();
  first.stop();
  assert.equal(other.pendingTimers, 0);
});
