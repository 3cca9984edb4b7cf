import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import type { Backend, BucketRange } from "../backend/index.ts";
import { createMemoryBackend } from "../backend/testing/memory-backend.ts";
import { CompactionQueue, compactionJobsMax, SpaceReclaimer } from "./compaction.ts";
import { History } from "./history.ts";
import { openStore } from "./mvcc-store.ts";
import type { PageLease } from "./page.ts";
import { PageCache } from "./page-cache.ts";
import { neverCompacted } from "./revision.ts";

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

/** Pages with one record of 64 KiB each. */
async function openTarget(pages: number) {
  const backend = await createMemoryBackend();
  const history = new History(backend, new PageCache(backend, 1 << 30));
  const value = Buffer.alloc(64 << 10);
  const pair = { key: "k", createRevision: 1, version: 1, value, lease: 0n };
  for (let main = 1; main <= pages; main++) {
    history.appendPut({ main, sub: 0 }, { ...pair, modRevision: main });
  }
  const ranges: BucketRange[] = [];
  let isClosed = false;
  const counted: Backend = Object.create(backend, {
    commit: { value: () => backend.commit() },
    reclaim: {
      value: async (_bucket: string, range: BucketRange) => {
        ranges.push(range);
      },
    },
  });
  const space = new SpaceReclaimer({ backend: counted, history, isClosed: () => isClosed });
  const close = (): void => {
    isClosed = true;
  };
  return { space, ranges, close };
}

test("space is reclaimed in adjacent ranges once removed data equals live data", async () => {
  const { space, ranges } = await openTarget(600);
  space.removed(20 * mib);
  await turn();
  assert.equal(ranges.length, 0);
  space.removed(20 * mib);
  await turn();
  assert.equal(ranges.length, 3, "256, 256 and 88 pages");
  assert.deepEqual(ranges[0]!.from, Buffer.alloc(0));
  for (const [at, { to }] of ranges.entries()) assert.deepEqual(to, ranges[at + 1]?.from);
  space.removed(20 * mib);
  await turn();
  assert.equal(ranges.length, 3, "reclaimed space does not count again");
});

test("small amounts are not reclaimed, and an empty store reclaims everything", async () => {
  const { space, ranges } = await openTarget(0);
  space.removed(10 * mib);
  await turn();
  assert.equal(ranges.length, 0);
  space.removed(10 * mib);
  await turn();
  assert.deepEqual(ranges, [{ from: Buffer.alloc(0) }]);
});

test("a closed store reclaims nothing", async () => {
  const { space, ranges, close } = await openTarget(1);
  space.removed(20 * mib);
  close();
  await turn();
  assert.equal(ranges.length, 0);
});

test("a watcher may pin a page during any pause of a compaction", async () => {
  for (let pinnedAt = 0, isOver = false; !isOver; pinnedAt++) {
    const backend = await createMemoryBackend();
    let pauses = 0;
    let onPause = (): void => undefined;
    const clock = Object.assign(new ManualClock(), {
      preempts: () => true,
      yield: () => turn().then(() => onPause()),
    });
    const store = await openStore({ backend, clock, pageCacheBytesMax: 0, compactionPauseMs: 0 });
    for (let n = 0; n < 8; n++) {
      const txn = store.write();
      txn.put("k", Buffer.alloc(30_000), 0n);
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
