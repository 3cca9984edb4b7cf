import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { LivenessCheck } from "./liveness-check.ts";

function setUp(timeouts = {}) {
  const clock = new ManualClock();
  const connection = { receivedChunks: 0, acceptedBytes: undefined as number | undefined };
  const reasons: string[] = [];
  const deps = { clock, readTimeoutMs: 0, writeTimeoutMs: 0, ...timeouts };
  new LivenessCheck(connection, deps, (reason) => reasons.push(reason)).expectResponse();
  return { clock, connection, reasons };
}

test("a connection is dead if an expected response stays away for the read timeout", async () => {
  for (const [readTimeoutMs, deadMs] of [
    [0, 5_000],
    [9_000, 9_000],
  ] as const) {
    const { clock, reasons } = setUp({ readTimeoutMs });
    await clock.advance(deadMs - 1);
    assert.equal(reasons.length, 0);
    await clock.advance(1);
    assert.deepEqual(reasons, [`it has sent nothing for ${deadMs} ms`]);
  }
});

test("no timer remains after the response", async () => {
  const { clock, connection, reasons } = setUp();
  connection.receivedChunks++;
  await clock.advance(1_000);
  assert.deepEqual([reasons, clock.pendingTimers], [[], 0]);
});

test("a busy connection is not a stuck one", async () => {
  const { clock, connection, reasons } = setUp({ writeTimeoutMs: 2_000 });
  connection.receivedChunks++;
  for (let bytes = 0; bytes < 10; bytes++) {
    connection.acceptedBytes = bytes;
    await clock.advance(1_000);
  }
  await clock.advance(2_000);
  assert.equal(reasons.length, 0);
  await clock.advance(1_000);
  assert.deepEqual(reasons, ["it has accepted nothing for 3000 ms"]);
});
