import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { heldCallBytesMax, heldCallsMax } from "../options/limits.ts";
import { EarlyElection } from "./early-election.ts";

function begin() {
  const clock = new ManualClock();
  const election = new EarlyElection({ clock, electionTimeoutMs: 1_000 });
  election.begin();
  return { clock, election };
}

test("calls are held until a leader is elected", async () => {
  const { clock, election } = begin();
  const held = election.hold(10);
  await clock.advance(1_999);
  election.end({ hasLeader: true });
  assert.equal(await held, true);
  assert.equal(clock.pendingTimers, 0);
});

test("after two election timeouts held calls fail, and no more are held", async () => {
  const { clock, election } = begin();
  const held = election.hold(10);
  await clock.advance(2_000);
  assert.deepEqual([election.isRunning, await held, await election.hold(10)], [false, false, false]);
});

test("calls beyond the limits are not held, and the next election has room again", async () => {
  const { election } = begin();
  const large = election.hold(heldCallBytesMax);
  assert.equal(await election.hold(1), false);
  for (let n = 1; n < heldCallsMax; n++) void election.hold(0);
  assert.equal(await election.hold(0), false);
  election.end({ hasLeader: true });
  election.begin();
  const next = election.hold(1);
  election.end({ hasLeader: true });
  assert.deepEqual([await large, await next], [true, true]);
});
