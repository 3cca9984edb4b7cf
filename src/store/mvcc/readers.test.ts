import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { Readers, readerStallMs, readerWaitMsMax } from "./readers.ts";

test("compaction proceeds once no reader needs an older revision", async () => {
  const readers = new Readers(new ManualClock());
  const old = readers.open(3);
  const exact = readers.open(5);
  let hasPassed = false;
  const passed = readers.passed(5).then(() => {
    hasPassed = true;
  });
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(hasPassed, false);
  old.close();
  old.close();
  await passed;
  exact.close();
  await readers.passed(Number.MAX_SAFE_INTEGER);
});

test("a compaction closes a client's reader that stalls, and later one that is slow", async () => {
  const clock = new ManualClock();
  const readers = new Readers(clock);
  const [stalled, slow, newer] = [3, 3, 5].map((revision) => readers.open(revision, { isRevocable: true }));
  const own = readers.open(3);
  const states = () => [stalled, slow, newer, own].map((reader) => reader!.isOpen);
  await clock.advance(readerWaitMsMax);
  const passed = readers.passed(5);
  for (let waitedMs = 0; waitedMs < readerWaitMsMax; waitedMs += readerStallMs) {
    assert.deepEqual(states(), [waitedMs === 0, true, true, true]);
    slow!.wasUsed = true;
    await clock.advance(readerStallMs);
  }
  assert.deepEqual(states(), [false, false, true, true]);
  own.close();
  await passed;
});

test("a store that closes does not wait for its readers", async () => {
  const readers = new Readers(new ManualClock());
  readers.open(3, { isRevocable: true });
  const passed = readers.passed(5);
  readers.stop();
  await passed;
});
