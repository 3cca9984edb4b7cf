import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { ReadBarrier, waitersMax } from "./read-barrier.ts";

function setUp({ leadsAlone = false, committed = 10, applied = 10 } = {}) {
  const clock = new ManualClock();
  const asked: Buffer[] = [];
  const source = {
    leadsAlone,
    committed,
    readIndex(context: Buffer) {
      asked.push(context);
      return "queued" as const;
    },
  };
  return {
    clock,
    asked,
    source,
    barrier: new ReadBarrier(source, { clock, timeoutMs: 7000, applied, nextId: () => BigInt(asked.length) }),
  };
}

async function assertPending(read: Promise<unknown> | undefined): Promise<void> {
  assert.equal(await Promise.race([read, setImmediate("pending")]), "pending");
}

test("a sole voter that has applied everything committed reads at once", () => {
  const { barrier, asked } = setUp({ leadsAlone: true });
  assert.equal(barrier.wait(), undefined);
  assert.equal(asked.length, 0);
});

test("a sole voter waits for entries that are committed but not applied", async () => {
  const { barrier } = setUp({ leadsAlone: true, committed: 12 });
  const read = barrier.wait();
  barrier.applied(11);
  await assertPending(read);
  barrier.applied(12);
  await read;
});

test("concurrent readers share a round, later ones use the next", async () => {
  const { barrier, asked } = setUp();
  const first = barrier.wait();
  const second = barrier.wait();
  assert.equal(asked.length, 1);
  barrier.confirmed(10, asked[0]!);
  await first;
  assert.equal(asked.length, 2, "the second arrived after the first round was requested");
  barrier.confirmed(10, asked[1]!);
  await second;
});

test("a confirmed read waits until its index is applied", async () => {
  const { barrier, asked } = setUp();
  const read = barrier.wait();
  barrier.confirmed(15, asked[0]!);
  barrier.applied(14);
  await assertPending(read);
  barrier.applied(15);
  await read;
});

test("a round without a response is retried, and readers time out", async () => {
  const { barrier, asked, clock } = setUp();
  const read = assert.rejects(barrier.wait()!, /request timed out/);
  await clock.advance(7500);
  await read;
  assert.ok(asked.length >= 14);
  assert.equal(new Set(asked.map((context) => context.toString("hex"))).size, asked.length);
  await clock.advance(1000);
  assert.equal(clock.pendingTimers, 0);
});

test("a late response to the first attempt confirms its round, and the response to the retry no other", async () => {
  const { barrier, asked, clock } = setUp();
  const first = barrier.wait();
  await clock.advance(500);
  const second = assert.rejects(barrier.wait()!, /server stopped/);
  barrier.confirmed(10, asked[0]!);
  await first;
  barrier.confirmed(10, asked[1]!);
  barrier.stop();
  await second;
});

test("responses of an old leader are ignored, and its readers retry with the new one", async () => {
  const { barrier, asked } = setUp();
  const read = barrier.wait();
  barrier.leaderChanged();
  assert.equal(asked.length, 2);
  barrier.confirmed(10, asked[0]!);
  barrier.confirmed(11, asked[1]!);
  barrier.applied(11);
  await read;
});

test("stopping fails all waiting readers", async () => {
  const { barrier, clock } = setUp();
  const read = assert.rejects(barrier.wait()!, /server stopped/);
  barrier.stop();
  await read;
  assert.equal(clock.pendingTimers, 0);
});

test("a flood of reads leaves room for the confirmation of a lease renewal", async () => {
  const { barrier, asked } = setUp();
  for (let n = 0; n < waitersMax; n++) void barrier.wait();
  await assert.rejects(barrier.wait()!, { kind: "RequestTooManyRequests" });
  const confirmation = barrier.confirm();
  barrier.confirmed(11, asked[0]!);
  barrier.confirmed(12, asked[1]!);
  assert.equal(await confirmation, 12);
});
