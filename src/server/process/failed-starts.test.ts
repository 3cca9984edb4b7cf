import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { FailedStarts } from "./failed-starts.ts";

/** How long the next start waits, in milliseconds. */
async function pauseOf(env: Readonly<Record<string, string>>): Promise<number> {
  const clock = new ManualClock();
  let isOver = false;
  const waiting = new FailedStarts({ clock, env }).pause().then(() => {
    isOver = true;
  });
  let waitedMs = 0;
  for (; ; waitedMs += 1_000) {
    await new Promise((resolve) => setImmediate(resolve));
    if (isOver) break;
    await clock.advance(1_000);
  }
  await waiting;
  return waitedMs;
}

test("the backoff grows with each failure up to a minute, and a success resets it", async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "failed-starts-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const env = { RUNTIME_DIRECTORY: directory };
  const starts = new FailedStarts({ clock: new ManualClock(), env });
  const pauses: number[] = [];
  for (let n = 0; n < 9; n++) {
    pauses.push(await pauseOf(env));
    starts.add("address 10.0.0.5 is not there\nyet");
  }
  assert.deepEqual(pauses, [0, 0, 5_000, 10_000, 20_000, 40_000, 60_000, 60_000, 60_000]);
  starts.forget();
  assert.equal(await pauseOf(env), 0);
  assert.deepEqual(readdirSync(directory), []);
});

test("without a runtime directory from the service manager, nothing is remembered", async () => {
  const starts = new FailedStarts({ clock: new ManualClock(), env: {} });
  for (let n = 0; n < 5; n++) starts.add("disk full");
  assert.equal(await pauseOf({}), 0);
});
