import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { SeededRandom } from "../../platform/base/testing/seeded-random.ts";
import type { Backend } from "../backend/index.ts";
import { createMemoryDisk } from "../backend/testing/memory-backend.ts";
import { openStore } from "./mvcc-store.ts";
import { openEnd, type Store } from "./store-contract.ts";
import { EagerClock } from "./testing/eager-clock.ts";

const clock = new EagerClock();

function open(backend: Backend, savedIndex?: readonly Buffer[]): Promise<Store> {
  const onIndexImageRejected = (reason: Error) => assert.fail(reason);
  const pageCacheBytesMax = 300_000;
  const options = { backend, clock, compactionPauseMs: 0, pageCacheBytesMax };
  return openStore({ ...options, savedIndex, onIndexImageRejected });
}

/** Copies the blocks, as if read from a file. */
async function savedOf(store: Store, backend: Backend): Promise<readonly Buffer[]> {
  await store.close();
  await backend.commit({ sync: true });
  const blocks = await store.saveIndex();
  return blocks!.map((block) => {
    const copy = Buffer.allocUnsafeSlow(block.length);
    block.copy(copy);
    return copy;
  });
}

async function write(store: Store, random: SeededRandom, count: number): Promise<void> {
  for (let left = count; left > 0; left--) {
    const txn = store.write();
    for (let operations = 1 + random.below(4); operations > 0; operations--) {
      const long = random.below(40) === 0 ? "long".repeat(300) : "";
      const key = `key ${long}${random.below(700)}`;
      if (random.below(4) === 0) txn.deleteRange(key, "");
      else txn.put(key, random.bytes(random.below(30) === 0 ? 20_000 : 20), 0n);
    }
    txn.end();
    if (random.below(300) > 0) continue;
    const revision = store.currentRevision - random.below(50);
    if (revision > store.compactRevision) store.compact(revision);
    await store.runCompaction();
  }
}

/** Everything that clients can see. */
async function seen(store: Store) {
  const { currentRevision, compactRevision, keyCount, sizeBytes } = store;
  const pairs = async (revision: number) => {
    const query = { key: "\0", end: openEnd, revision, limit: 0, countOnly: false };
    const found = await store.whenLoaded(() => store.range(query));
    const digest = createHash("sha1");
    for (const { bytes, start, end } of found.payloads) digest.update(bytes.subarray(start, end));
    return { count: found.count, digest: digest.digest("hex") };
  };
  const middle = Math.max(compactRevision, Math.floor(currentRevision / 2), 1);
  const hash = await store.hashKv(0);
  return {
    currentRevision,
    compactRevision,
    keyCount,
    sizeBytes,
    hash,
    now: await pairs(0),
    before: await pairs(middle),
  };
}

test("a store opened with a saved index is the same as one that reads all its pages", async () => {
  for (let seed = 1; seed <= 25; seed++) {
    const random = new SeededRandom(seed);
    const backend = await createMemoryDisk().open();
    let store = await open(backend);
    for (let life = 0; life < 4; life++) {
      await write(store, random, random.below(3) * random.below(500));
      await store.runCompaction();
      const wanted = await seen(store);
      store = await open(backend, await savedOf(store, backend));
      assert.deepEqual(await seen(store), wanted, `seed ${seed}, life ${life}`);
    }
    await write(store, random, random.below(300));
    await store.runCompaction();
    const wanted = await seen(store);
    await store.close();
    await backend.commit();
    assert.deepEqual(await seen(await open(backend)), wanted, `seed ${seed}, all pages read`);
  }
});

test("no index is saved during a compaction, nor after a page was found corrupt", async () => {
  const random = new SeededRandom(3);
  const backend = await createMemoryDisk().open();
  const first = await open(backend);
  await write(first, random, 2_000);
  await first.runCompaction();
  const second = await open(backend, await savedOf(first, backend));
  second.compact(second.currentRevision);
  await second.close();
  assert.equal(await second.saveIndex(), undefined);

  const third = await open(backend);
  await third.runCompaction();
  const fourth = await open(backend, await savedOf(third, backend));
  const [chunk] = await Array.fromAsync(backend.entries("key"));
  const { key, value } = chunk![0]!;
  const damaged = Buffer.from(value);
  damaged[3]! ^= 1;
  backend.put("key", key, damaged);
  await backend.commit();
  await assert.rejects(fourth.hashKv(0), { code: "corrupt-page" });
  await fourth.close();
  assert.equal(await fourth.saveIndex(), undefined);
});

test("an index that is truncated or from another store is rejected, and all pages are read", async () => {
  const random = new SeededRandom(5);
  const backend = await createMemoryDisk().open();
  const store = await open(backend);
  await write(store, random, 500);
  await store.runCompaction();
  const older = await savedOf(store, backend);
  const next = await open(backend);
  await write(next, random, 10);
  await next.runCompaction();
  const wanted = await seen(next);
  const saved = await savedOf(next, backend);
  for (const wrong of [older, [], saved.slice(0, -1), [...saved, Buffer.alloc(8)]]) {
    const rejections: Error[] = [];
    const opened = await openStore({
      backend,
      clock,
      savedIndex: wrong,
      onIndexImageRejected: (reason) => rejections.push(reason),
    });
    assert.equal(rejections[0]?.name, "IndexImageError");
    assert.deepEqual(await seen(opened), wanted);
  }
});

test("the layout of a saved index is unchanged: a change must increment the layout version", async () => {
  const random = new SeededRandom(7);
  const backend = await createMemoryDisk().open();
  const store = await open(backend);
  await write(store, random, 300);
  await store.runCompaction();
  const digest = createHash("sha1");
  for (const block of await savedOf(store, backend)) digest.update(block);
  assert.equal(digest.digest("hex"), "3d1b267f223000e5416eb47e7414585285ed9a63");
});
