import assert from "node:assert/strict";
import { test } from "node:test";
import { withLimits } from "./limits.ts";
import { defaultKeepalive } from "./ping-policy.ts";
import { Patience } from "./timeouts.ts";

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
  const patience = new Patience(limits, keepalive);
  const heard = Array.from({ length: 7 }, () => patience.checkInput(fine));
  const bearable = ["ok", "ok", "ok"];
  // The first sweep sees the bytes that the connection began with.
  assert.deepEqual(heard, [...bearable, "ping", "ok", "dead", "dead"]);
});

test("a peer that sends data is not pinged", () => {
  const patience = new Patience(limits, keepalive);
  for (let sweep = 0; sweep < 20; sweep++) {
    patience.heard();
    assert.equal(patience.checkInput(fine), "ok");
  }
});

test("an interval of 0 disables pings, and a timeout of 0 considers no peer dead", () => {
  const never = new Patience(limits, { ...keepalive, intervalMs: 0 });
  const asked = new Patience(limits, { ...keepalive, timeoutMs: 0 });
  for (let sweep = 0; sweep < 20; sweep++) {
    assert.equal(never.checkInput(fine), "ok");
    assert.equal(asked.checkInput(fine), sweep === 3 ? "ping" : "ok");
  }
});

test("the timeout for SETTINGS starts with the connection", () => {
  const patience = new Patience(limits, keepalive);
  const check = () => {
    patience.sweep();
    patience.heard();
    patience.checkInput({ hasSettings: false, unfinished: undefined });
  };
  check();
  check();
  assert.throws(check, /^ConnectionError: timed out waiting for SETTINGS$/);
});

test("the timeout for a frame restarts with each completed one", () => {
  const patience = new Patience(limits, keepalive);
  const partial = { hasSettings: true, unfinished: 1 };
  patience.checkInput(partial);
  patience.checkInput(fine);
  // On a slow line each check sees another frame.
  for (let frame = 2; frame < 20; frame++) {
    patience.heard();
    patience.checkInput({ hasSettings: true, unfinished: frame });
  }
  patience.checkInput(partial);
  assert.throws(() => patience.checkInput(partial), /^ConnectionError: timed out reading a frame$/);
});

test("the timeout for output restarts whenever some of it is accepted", () => {
  const patience = new Patience(limits, keepalive);
  for (let sentFrames = 1; sentFrames < 10; sentFrames++) {
    patience.checkOutput({ isCongested: true, sentFrames });
  }
  patience.checkOutput({ isCongested: true, sentFrames: 9 });
  const stuck = () => patience.checkOutput({ isCongested: true, sentFrames: 9 });
  assert.throws(stuck, /^ConnectionError: timed out writing output$/);
  assert.doesNotThrow(() => patience.checkOutput({ isCongested: false, sentFrames: 9 }));
});

test("the timeout for a state starts when it is entered", () => {
  const patience = new Patience(limits, keepalive);
  patience.sweep();
  patience.enter();
  patience.sweep();
  assert.equal(patience.hasLingered, false);
  patience.sweep();
  assert.equal(patience.hasLingered, true);
});
