import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { createMemoryBackend } from "../backend/testing/memory-backend.ts";
import { CompactionQueue, compactionJobsMax } from "./compaction.ts";
import { EntryTable } from "./entry-table.ts";
import { openStore } from "./mvcc-store.ts";
import type { PageLease } from "./page.ts";
import { neverCompacted } from "./revision.ts";
import { readKeys, writeKeys } from "./testing/stored-keys.ts";

test("jobs run in order and record the previous compact revision", () => {
  const queue = new CompactionQueue(neverCompacted, neverCompacted);
  assert.equal(queue.isEmpty, true);
  queue.add(5);
  queue.add(9);
  assert.equal(queue.compactRevision, 9);
  assert.deepEqual(queue.first, { revision: 5, previous: -1, isWhole: true });
  queue.done();
  assert.deepEqual(queue.first, { revision: 9, previous: 5, isWhole: false });
  queue.done();
  queue.add(10);
  assert.deepEqual(queue.first, { revision: 10, previous: 9, isWhole: true });
});

test("an unfinished compaction is the first job after a restart", () => {
  const queue = new CompactionQueue(7, 4);
  assert.deepEqual(queue.first, { revision: 7, previous: 4, isWhole: false });
  assert.equal(new CompactionQueue(7, 7).isEmpty, true);
});

test("a full queue merges a new job into its last one instead of growing", () => {
  const queue = new CompactionQueue(neverCompacted, neverCompacted);
  for (let revision = 2; revision < 100; revision++) queue.add(revision);
  assert.equal(queue.compactRevision, 99);
  const jobs = [];
  for (; queue.first !== undefined; queue.done()) jobs.push(queue.first);
  assert.equal(jobs.length, compactionJobsMax);
  assert.deepEqual(jobs.at(-1), { revision: 99, previous: 8, isWhole: false });
});

const mib = 1 << 20;
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test("a watcher may pin a page during any pause of a compaction", async () => {
  for (let pinnedAt = 0, isOver = false; !isOver; pinnedAt++) {
    const backend = await createMemoryBackend();
    let pauses = 0;
    let onPause = (): void => undefined;
    const clock = Object.assign(new ManualClock(), {
      preempts: () => true,
      yield: () => turn().then(() => onPause()),
    });
    const store = await openStore({
      backend,
      clock,
      pageCacheBytesMax: 0,
      compactionPauseMs: 0,
      compactionBatchRecords: 1,
    });
    for (let n = 0; n < 8; n++) {
      const txn = store.write();
      txn.put("k", Buffer.alloc(7_000), 0n);
      txn.end();
    }
    // Revision 5 is the last of its page, so a watcher that starts there pins that page while it loads the next one.
    store.compact(5);
    let lease: Promise<PageLease> | undefined;
    onPause = () => {
      if (pauses++ !== pinnedAt) return void lease?.then(({ release }) => release());
      const found = store.changesFrom(5, { revisionsMax: 100, bytesMax: mib });
      if (found.kind === "missing") lease = store.load(found.pages);
    };
    assert.equal((await store.runCompaction()).removedRecords, 3);
    isOver = pauses <= pinnedAt;
  }
});

test("hot keys are compacted in bounded steps, while they are read and written", async (t) => {
  const clock = Object.assign(new ManualClock(), { preempts: () => true, yield: () => turn().then(() => onPause()) });
  let onPause = async (): Promise<void> => {};
  const store = await openStore({ backend: await createMemoryBackend(), clock, compactionPauseMs: 0 });
  const write = (count: number): void => {
    for (let n = 0; n < count; n++) writeKeys(store, { a: `${n}`, b: n % 2 === 0 ? "" : undefined, c: "" });
  };
  write(5_000);
  const revision = store.currentRevision;
  write(3_000);
  store.compact(revision);
  const { hash, hashRevision } = await store.hashKv(0);
  const { mock } = t.mock.method(EntryTable.prototype, "dropOlder");
  onPause = async () => {
    assert.ok(mock.calls.reduce((numbers, call) => numbers + call.arguments[1], 0) <= 2 * 1_000);
    mock.resetCalls();
    write(1);
    assert.deepEqual(await readKeys(store, revision), { a: "4999", c: "" });
  };
  assert.equal((await store.runCompaction()).removedRecords, 3 * 5_000 - 2);
  assert.equal((await store.hashKv(hashRevision)).hash, hash);
});
