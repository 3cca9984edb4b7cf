import assert from "node:assert/strict";
import { test } from "node:test";
import type { Logger } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { applyStallMaxMs, walWriteMaxMs } from "../options/limits.ts";
import { Liveness } from "./liveness.ts";

function watched() {
  const clock = new ManualClock();
  const complaints: string[] = [];
  const nobody = (): void => undefined;
  const logger: Logger = {
    debug: nobody,
    info: nobody,
    warn: nobody,
    error: (message) => void complaints.push(message),
  };
  const work = {
    committedIndex: 10,
    appliedIndex: 10,
    appliedSteps: 0,
    writingSinceMs: undefined as number | undefined,
  };
  return { clock, work, complaints, liveness: new Liveness(work, { clock, logger }) };
}

test("an idle member counts as alive", async () => {
  const { clock, liveness, complaints } = watched();
  await clock.advance(10 * applyStallMaxMs);
  assert.equal(liveness.isAlive(), true);
  assert.deepEqual(complaints, []);
});

test("entries that are committed but not applied for too long are detected", async () => {
  const { clock, work, liveness, complaints } = watched();
  assert.equal(liveness.isAlive(), true);
  work.committedIndex = 20;
  await clock.advance(applyStallMaxMs);
  assert.equal(liveness.isAlive(), true);
  await clock.advance(1);
  assert.equal(liveness.isAlive(), false);
  assert.deepEqual(complaints, ["the member is stalled"]);
});

test("a member that makes progress within one long entry counts as alive", async () => {
  const { clock, work, liveness } = watched();
  work.committedIndex = 11;
  for (let n = 0; n < 3; n++) {
    await clock.advance(applyStallMaxMs);
    work.appliedSteps++;
    assert.equal(liveness.isAlive(), true);
  }
});

test("a member that applies slowly, or continues after a stall, counts as alive", async () => {
  const { clock, work, liveness } = watched();
  work.committedIndex = 1_000;
  for (let n = 0; n < 5; n++) {
    await clock.advance(applyStallMaxMs);
    work.appliedIndex++;
    assert.equal(liveness.isAlive(), true);
  }
  await clock.advance(applyStallMaxMs + 1);
  assert.equal(liveness.isAlive(), false);
  work.appliedIndex++;
  assert.equal(liveness.isAlive(), true);
});

test("a WAL write that never completes is detected", async () => {
  const { clock, work, liveness } = watched();
  work.writingSinceMs = clock.monotonicMs();
  await clock.advance(walWriteMaxMs);
  assert.equal(liveness.isAlive(), true);
  await clock.advance(1);
  assert.equal(liveness.isAlive(), false);
  work.writingSinceMs = undefined;
  assert.equal(liveness.isAlive(), true);
});
