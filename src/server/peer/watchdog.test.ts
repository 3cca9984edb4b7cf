import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { Watchdog } from "./http/request-body.ts";

test("silence is reported once it has lasted as long as allowed", async () => {
  const clock = new ManualClock();
  let timeouts = 0;
  const watchdog = new Watchdog(clock, 100, () => timeouts++);
  for (let i = 0; i < 5; i++) {
    await clock.advance(60);
    watchdog.moved();
  }
  await clock.advance(99);
  assert.equal(timeouts, 0);
  await clock.advance(1);
  assert.equal(timeouts, 1);
  assert.equal(clock.pendingTimers, 0);
});

test("a new limit starts again, and a stop cancels the watchdog", async () => {
  const clock = new ManualClock();
  let timeouts = 0;
  const watchdog = new Watchdog(clock, 100, () => timeouts++);
  await clock.advance(90);
  watchdog.restart(1_000);
  await clock.advance(999);
  assert.equal(timeouts, 0);
  watchdog.stop();
  assert.equal(clock.pendingTimers, 0);
});
