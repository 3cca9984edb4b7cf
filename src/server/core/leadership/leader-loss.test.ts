import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { LeaderLoss } from "./leader-loss.ts";

function startWatch() {
  const clock = new ManualClock();
  const deps = { leader: 1n };
  const loss = new LeaderLoss({ clock, electionTimeoutMs: 1_000, leader: () => deps.leader });
  let losses = 0;
  const listen = () => loss.onLoss(() => void losses++);
  return { clock, deps, loss, listen, losses: () => losses };
}

test("a loss is reported after three election timeouts without a leader, and once", async () => {
  const { clock, deps, listen, losses } = startWatch();
  listen();
  deps.leader = 0n;
  await clock.advance(2_999);
  assert.equal(losses(), 0);
  await clock.advance(1);
  assert.equal(losses(), 1);
  await clock.advance(5_000);
  assert.equal(losses(), 1);
  listen();
  await clock.advance(1_000);
  assert.equal(losses(), 2, "a listener added while there is no leader is called soon");
});

test("a leader that is back in time does not count as lost", async () => {
  const { clock, deps, listen, losses } = startWatch();
  listen();
  deps.leader = 0n;
  await clock.advance(2_500);
  deps.leader = 2n;
  await clock.advance(1_000);
  deps.leader = 0n;
  await clock.advance(2_400);
  assert.equal(losses(), 0);
});

test("a removed listener is not called, and a stopped watch leaves no timer", async () => {
  const { clock, deps, loss, listen, losses } = startWatch();
  const stopListening = listen();
  deps.leader = 0n;
  stopListening();
  await clock.advance(4_000);
  assert.equal(losses(), 0);
  loss.stop();
  assert.equal(clock.pendingTimers, 0);
});
