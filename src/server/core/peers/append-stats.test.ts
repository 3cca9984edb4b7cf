import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { type Message, MessageType } from "../../../raft/index.ts";
import { AppendStats } from "./append-stats.ts";

const append = { type: MessageType.app, to: 2n, entries: [{ data: Buffer.alloc(100) }] } as unknown as Message;
const response = { type: MessageType.appResp, from: 2n, entries: [] };

test("a follower's latency leaves out the appends that were lost with its connection", async () => {
  const clock = new ManualClock();
  const stats = new AppendStats(clock);
  stats.begin();
  stats.send([append]);
  stats.unreachable(2n);
  await clock.advance(1_000);
  for (const latencyMs of [30, 10]) {
    stats.send([append]);
    await clock.advance(latencyMs);
    stats.receive(response);
  }
  const follower = stats.follower(2n);
  assert.deepEqual(
    { ...follower },
    { failures: 1, successes: 2, currentMs: 10, averageMs: 20, maximumMs: 30, minimumMs: 10 },
  );
  assert.equal(follower.standardDeviationMs, 10);
});

test("rates count appends after `begin`, and are zero after a second without one", async () => {
  const clock = new ManualClock();
  const stats = new AppendStats(clock);
  stats.send([append]);
  stats.begin();
  stats.send([append]);
  await clock.advance(500);
  stats.send([append]);
  assert.deepEqual(stats.rates().sent, { requestsPerSecond: 4, bytesPerSecond: 400 });
  await clock.advance(1_001);
  assert.deepEqual(stats.rates().sent, { requestsPerSecond: 0, bytesPerSecond: 0 });
});
