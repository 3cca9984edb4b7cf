import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { heldCallsMax } from "../options/limits.ts";
import { EarlyElection } from "./early-election.ts";

function begin() {
  const clock = new ManualClock();
  const election = new EarlyElection({ clock, electionTimeoutMs: 1_000 });
  election.begin();
  return { clock, election };
}

test("calls are held until a leader is elected", async () => {
  const { clock, election } = begin();
  const held = election.hold();
  await clock.advance(1_999);
  election.end({ hasLeader: true });
  assert.equal(await held, true);
  assert.equal(clock.pendingTimers, 0);
});

test("after two election timeouts held calls fail, and no more are held", async () => {
  const { clock, election } = begin();
  const held = election.hold();
  await clock.advance(2_000);
  assert.deepEqual([election.isRunning, await held, await election.hold()], [false, false, false]);
});

test("calls beyond the limit are not held, and the next election has room again", async () => {
  const { election } = begin();
  const first = election.hold();
  for (let n = 1; n < heldCallsMax; n++) void election.hold();
  assert.equal(await election.hold(), false);
  election.end({ hasLeader: true });
  election.begin();
  const next = election.hold();
  election.end({ hasLeader: true });
  assert.deepEqual([await first, await next], [true, true]);
});
