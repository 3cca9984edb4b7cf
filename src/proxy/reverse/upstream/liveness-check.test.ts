import assert from "node:assert/strict";
import { test } from "node:test";
import { LivenessCheck } from "./liveness-check.ts";

test("a connection lives as long as the member sends something", () => {
  const connection = { receivedChunks: 1, acceptedBytes: undefined };
  const liveness = new LivenessCheck(connection, { readTimeoutMs: 0, writeTimeoutMs: 0 });
  assert.equal(liveness.check(0), undefined);
  assert.equal(liveness.check(5_000), undefined);
  connection.receivedChunks++;
  assert.equal(liveness.check(6_000), undefined);
  assert.equal(liveness.check(11_000), undefined);
  assert.equal(liveness.check(11_001), "it has sent nothing for 5001 ms");
  const patient = new LivenessCheck(connection, { readTimeoutMs: 9_000, writeTimeoutMs: 0 });
  assert.equal(patient.check(0), undefined);
  assert.equal(patient.check(9_000), undefined);
});

test("a busy connection is not a stuck one", () => {
  const connection = { receivedChunks: 0, acceptedBytes: 0 as number | undefined };
  const liveness = new LivenessCheck(connection, { readTimeoutMs: 0, writeTimeoutMs: 2_000 });
  for (let nowMs = 0; nowMs <= 10_000; nowMs += 1_000) {
    connection.receivedChunks++;
    connection.acceptedBytes = nowMs;
    assert.equal(liveness.check(nowMs), undefined);
  }
  connection.receivedChunks++;
  assert.equal(liveness.check(12_000), undefined);
  connection.receivedChunks++;
  assert.equal(liveness.check(12_001), "it has accepted nothing for 2001 ms");
  connection.acceptedBytes = undefined;
  assert.equal(liveness.check(99_000)?.startsWith("it has sent"), true);
});
