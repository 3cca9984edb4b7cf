import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { Worker } from "node:worker_threads";
import { SeededRandom } from "../base/testing/seeded-random.ts";
import { byTier, testSeed } from "../base/testing/test-run.ts";
import { Channel, createChannelEnds } from "./channel.ts";
import { recordsPerTick } from "./limits.ts";
import type { OnRecord } from "./ring.ts";
import { keepRunning, until } from "./testing/keep-running.ts";

/** A channel whose other end is in this thread. */
function openSender(t: TestContext, onMessage: OnRecord, bytes?: number): Channel {
  keepRunning(t);
  const [first, second] = createChannelEnds(bytes);
  const sender = new Channel(first, { onMessage: () => assert.fail("unexpected"), afterBatch: process.nextTick });
  const receiver = new Channel(second, { onMessage, afterBatch: process.nextTick });
  t.after(() => {
    sender.close();
    receiver.close();
  });
  return sender;
}

test("random bursts come back from another thread unchanged and in order, and no wakeup is lost", async (t) => {
  const random = new SeededRandom(testSeed);
  // So small that both rings are often full, and many messages take several records.
  const [own, other] = createChannelEnds(512);
  const worker = new Worker(new URL("./testing/echo-work.ts", import.meta.url), { workerData: other });
  t.after(() => worker.terminate());
  let onMessage: OnRecord = () => assert.fail("unexpected");
  const channel = new Channel(own, { onMessage: (...message) => onMessage(...message), afterBatch: process.nextTick });
  t.after(() => channel.close());
  for (let burst = 0; burst < byTier({ gate: 300, full: 2_000, explore: 10_000 }); burst++) {
    const sent = Array.from({ length: 1 + random.below(20) }, (): Parameters<OnRecord> => {
      return [1 + random.below(254), random.below(2 ** 31), random.bytes(random.below(2 ** random.below(11)))];
    });
    const received: unknown[] = [];
    await new Promise<void>((resolve) => {
      onMessage = (...message) => {
        if (received.push(message) === sent.length) resolve();
      };
      for (const message of sent) channel.send(...message);
    });
    assert.deepEqual(received, sent, `burst ${burst}`);
  }
});

test("a full channel copies what does not fit, and gives room to those who wait in their order", async (t) => {
  const received: string[] = [];
  const sender = openSender(t, (_kind, id, payload) => received.push(`${id} ${payload}`), 64);
  const payload = Buffer.alloc(100, "a");
  sender.send(1, 0, payload);
  assert.ok(sender.isFull);
  for (const id of [1, 2]) {
    sender.onceRoom(() => sender.send(1, id, payload.fill(sender.isFull ? "full" : "c")));
  }
  payload.fill("b");
  await until(() => received.length === 3);
  assert.deepEqual(received, [`0 ${"a".repeat(100)}`, `1 ${"c".repeat(100)}`, `2 ${"c".repeat(100)}`]);
});

test("many messages are received over several ticks", async (t) => {
  let received = 0;
  const sender = openSender(t, () => received++);
  for (let id = 0; id < 3 * recordsPerTick; id++) sender.send(1, id);
  const counts = new Set<number>();
  await until(() => counts.add(received).has(3 * recordsPerTick));
  counts.delete(0);
  assert.deepEqual([...counts], [recordsPerTick, 2 * recordsPerTick, 3 * recordsPerTick]);
});

test("an idle channel does not poll", async (t) => {
  let received = 0;
  const sender = openSender(t, () => received++);
  sender.send(1, 1);
  await until(() => received === 1);
  const waitAsync = t.mock.method(Atomics, "waitAsync");
  for (let tick = 0; tick < 20; tick++) await new Promise(setImmediate);
  assert.ok(waitAsync.mock.callCount() <= 1, "at most the wakeup that was under way");
});
