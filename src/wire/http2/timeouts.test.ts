import assert from "node:assert/strict";
import { test } from "node:test";
import { withLimits } from "./limits.ts";
import { defaultKeepalive } from "./ping-policy.ts";
import { ConnectionTimeouts } from "./timeouts.ts";

const limits = withLimits({
  sweepMs: 1_000,
  prefaceSeconds: 3,
  partialFrameSeconds: 2,
  lingerSeconds: 2,
  sendStallSeconds: 2,
});
const keepalive = { ...defaultKeepalive, intervalMs: 3_000, timeoutMs: 2_000 };
const fine = { hasSettings: true, unfinished: undefined };

test("a silent peer is pinged once, and considered dead if it does not respond", () => {
  const timeouts = new ConnectionTimeouts(limits, keepalive);
  const heard = Array.from({ length: 7 }, () => timeouts.checkInput(fine));
  const quiet = ["ok", "ok", "ok"];
  // The first sweep sees the bytes that the connection began with.
  assert.deepEqual(heard, [...quiet, "ping", "ok", "dead", "dead"]);
});

test("a peer that sends data is not pinged", () => {
  const timeouts = new ConnectionTimeouts(limits, keepalive);
  for (let sweep = 0; sweep < 20; sweep++) {
    timeouts.heard();
    assert.equal(timeouts.checkInput(fine), "ok");
  }
});

test("an interval of 0 disables pings, and a timeout of 0 considers no peer dead", () => {
  const never = new ConnectionTimeouts(limits, { ...keepalive, intervalMs: 0 });
  const asked = new ConnectionTimeouts(limits, { ...keepalive, timeoutMs: 0 });
  for (let sweep = 0; sweep < 20; sweep++) {
    assert.equal(never.checkInput(fine), "ok");
    assert.equal(asked.checkInput(fine), sweep === 3 ? "ping" : "ok");
  }
});

test("the timeout for SETTINGS starts with the connection", () => {
  const timeouts = new ConnectionTimeouts(limits, keepalive);
  const check = () => {
    timeouts.sweep();
    timeouts.heard();
    timeouts.checkInput({ hasSettings: false, unfinished: undefined });
  };
  check();
  check();
  assert.throws(check, /^ConnectionError: timed out waiting for SETTINGS$/);
});

test("the timeout for a frame restarts with each completed one", () => {
  const timeouts = new ConnectionTimeouts(limits, keepalive);
  const partial = { hasSettings: true, unfinished: 1 };
  timeouts.checkInput(partial);
  timeouts.checkInput(fine);
  // On a slow line each check sees another frame.
  for (let frame = 2; frame < 20; frame++) {
    timeouts.heard();
    timeouts.checkInput({ hasSettings: true, unfinished: frame });
  }
  timeouts.checkInput(partial);
  assert.throws(() => timeouts.checkInput(partial), /^ConnectionError: timed out reading a frame$/);
});

test("the timeout for output restarts whenever some of it is accepted", () => {
  const timeouts = new ConnectionTimeouts(limits, keepalive);
  for (let sentFrames = 1; sentFrames < 10; sentFrames++) {
    timeouts.checkOutput({ hasBacklog: true, sentFrames });
  }
  timeouts.checkOutput({ hasBacklog: true, sentFrames: 9 });
  const stuck = () => timeouts.checkOutput({ hasBacklog: true, sentFrames: 9 });
  assert.throws(stuck, /^ConnectionError: timed out writing output$/);
  assert.doesNotThrow(() => timeouts.checkOutput({ hasBacklog: false, sentFrames: 9 }));
});

test("the timeout for a state starts when it is entered", () => {
  const timeouts = new ConnectionTimeouts(limits, keepalive);
  timeouts.sweep();
  timeouts.enter();
  timeouts.sweep();
  assert.equal(timeouts.hasLingered, false);
  timeouts.sweep();
  assert.equal(timeouts.hasLingered, true);
});
