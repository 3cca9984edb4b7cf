import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../base/testing/manual-clock.ts";
import { LogRateLimiter } from "./log-rate-limiter.ts";

test("a repeated subject is admitted once per interval, with the number of suppressed ones", async () => {
  const clock = new ManualClock();
  const guard = new LogRateLimiter(clock, 1_000);
  assert.equal(guard.admit("peer"), 0);
  for (let i = 0; i < 5; i++) assert.equal(guard.admit("peer"), undefined);
  assert.equal(guard.admit("another peer"), 0);
  await clock.advance(1_000);
  assert.equal(guard.admit("peer"), 5);
});

test("a rate limiter forgets the oldest of too many subjects", () => {
  const guard = new LogRateLimiter(new ManualClock(), 1_000);
  for (let i = 0; i <= 256; i++) assert.equal(guard.admit(String(i)), 0);
  assert.equal(guard.admit("256"), undefined);
  assert.equal(guard.admit("0"), 0);
});
