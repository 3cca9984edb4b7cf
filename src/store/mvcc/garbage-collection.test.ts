// The store while the backend moves its records.
import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../platform/base/testing/seeded-random.ts";
import { byTier, testSeed } from "../../platform/base/testing/test-run.ts";
import { createMemoryDisk } from "../backend/testing/memory-backend.ts";
import {
  findInFiles,
  listSegmentFiles,
  listSegmentNames,
  stallSegment,
  whenCollected,
} from "../backend/testing/store-files.ts";
import { decodeKeyValue } from "./key-value.ts";
import { openStore } from "./mvcc-store.ts";
import type { Store } from "./store-contract.ts";
import { EagerClock } from "./testing/eager-clock.ts";
import { compactAll, readKeys, writeKeys } from "./testing/stored-keys.ts";

async function open({ stores = createMemoryDisk(), segmentBytes = 1 << 20, pageCacheBytesMax = 0 } = {}) {
  const backend = await stores.open({ segmentBytes });
  const store = await openStore({ backend, clock: new EagerClock(), pageCacheBytesMax, compactionPauseMs: 0 });
  return { stores, disk: stores.files, backend, store };
}

const pad = (text: string): string => text.padEnd(6_000);
const current = { a: pad("a2"), b: pad("b2"), c: pad("c1") };

/** One segment with too little garbage for the background. Revision 5 is compacted, and revision 6 is the newest. */
async function openCompacted() {
  const opened = await open();
  const { store, backend } = opened;
  writeKeys(store, { a: pad("a1"), b: pad("b1"), c: current.c });
  writeKeys(store, { a: current.a, b: current.b });
  store.compact(5);
  await store.runCompaction();
  await backend.commit();
  await whenCollected(backend);
  return opened;
}

async function listChanges(store: Store, from: number): Promise<string[]> {
  const listed: string[] = [];
  for (let next = from; next <= store.currentRevision;) {
    const found = await store.whenLoaded(() => store.changesFrom(next, { revisionsMax: 100, bytesMax: 1 << 20 }));
    listed.push(...found.changes.map(({ main, payload }) => `${main} ${decodeKeyValue(payload).value}`.trim()));
    next = found.next;
  }
  return listed;
}

test("under steady overwrites the files stay below twice the live data, and each byte is written few times", async () => {
  const { disk, backend, store } = await open({ segmentBytes: 50_000 });
  const random = new SeededRandom(testSeed);
  const expected: Record<string, string> = {};
  let putBytes = 0;
  let copiedBytes = 0;
  const known = new Set<object>();
  for (let round = 0; round < byTier({ gate: 40, full: 100, explore: 400 }); round++) {
    const { sizeBytes } = store;
    for (let n = 0; n < 100; n++) {
      // Some keys change much more often than others.
      const key = `k${round < 4 ? 100 * round + n : random.below(1 + random.below(400))}`;
      expected[key] = `${round}`.padEnd(1_000);
      writeKeys(store, { [key]: expected[key] });
    }
    putBytes += store.sizeBytes - sizeBytes;
    await backend.commit();
    for (const segment of backend.history.segments) known.add(segment);
    await compactAll(store);
    await whenCollected(backend);
    for (const segment of backend.history.segments) if (!known.has(segment)) copiedBytes += segment.liveBytes;
    const names = await listSegmentFiles(disk);
    const fileBytes = (await Promise.all(names.map((name) => disk.sizeOf(`/store/${name}`)))).reduce((a, b) => a + b);
    assert.ok(fileBytes < 2 * store.sizeBytes, `round ${round}: ${fileBytes} bytes for ${store.sizeBytes}`);
    assert.ok(names.length <= 40, `round ${round}: ${names.length} files`);
    assert.equal(disk.openFiles, names.length);
  }
  assert.ok(copiedBytes > 0 && copiedBytes < 2 * putBytes, `${copiedBytes} bytes copied for ${putBytes}`);
  assert.deepEqual(await readKeys(store), expected);
});

test("reads, watches and writes work while the index does not know the new places yet", async () => {
  const { disk, backend, store } = await openCompacted();
  // The index is updated from the keys in the new file.
  const stall = stallSegment(disk, "read", "000002.seg");
  const defragmenting = backend.defragment();
  await stall.reached;
  assert.deepEqual(listSegmentNames(backend), ["000002.seg"]);
  assert.deepEqual(await readKeys(store), current);
  assert.deepEqual(await readKeys(store, 5), { ...current, b: pad("b1") });
  writeKeys(store, { a: "a3", c: undefined });
  assert.deepEqual(await listChanges(store, 5), ["5 a2", "6 b2", "7 a3", "8"]);
  await compactAll(store);
  stall.resume();
  await defragmenting;
  const more = { d: pad("d"), e: pad("e"), f: pad("f"), g: pad("g"), h: pad("h"), i: pad("i") };
  writeKeys(store, more);
  assert.deepEqual(await readKeys(store), { a: "a3", b: current.b, ...more });
});

test("a read whose page is replaced while it is loaded finds the new page", async () => {
  const { disk, backend, store } = await openCompacted();
  const stall = stallSegment(disk, "read");
  const reading = readKeys(store);
  await stall.reached;
  await backend.defragment();
  stall.resume();
  assert.deepEqual(await reading, current);
  assert.equal(disk.openFiles, 1);
});

test("if the index cannot be updated after a rewrite, reads still work and the old file is removed", async () => {
  const { disk, backend, store } = await openCompacted();
  disk.configure({ onOperation: ({ kind, path }) => (kind === "read" && /2\.seg/.test(path) ? "EIO" : undefined) });
  await assert.rejects(backend.defragment(), { code: "corrupt" });
  disk.configure({});
  assert.deepEqual([await listSegmentFiles(disk), disk.openFiles], [["000002.seg"], 1]);
  assert.deepEqual(await readKeys(store), current);
});

test("a compaction during a rewrite does not wait for it, and what it removes does not come back", async () => {
  const { stores, disk, backend, store } = await openCompacted();
  const stall = stallSegment(disk, "write", "000002.seg");
  const defragmenting = backend.defragment();
  await stall.reached;
  writeKeys(store, { c: undefined, a: "a3" });
  await compactAll(store);
  const state = async (of: Store) => [await readKeys(of), of.sizeBytes, await of.hashKv(0).then(() => of.hashAll())];
  const before = await state(store);
  assert.deepEqual(before[0], { a: "a3", b: current.b });
  stall.resume();
  await defragmenting;
  assert.deepEqual(await state(store), before);
  await store.close();
  await backend.close();
  assert.deepEqual(await state((await open({ stores })).store), before);
});

test("a rewrite in the middle of a transaction does not make half of it durable", async () => {
  const { stores, disk, backend, store } = await openCompacted();
  writeKeys(store, { a: pad("a3").repeat(30) });
  writeKeys(store, { a: current.a });
  await backend.commit({ sync: true });
  const release = backend.hold();
  const txn = store.write();
  txn.put("half", Buffer.from("v"), 0n);
  const stall = stallSegment(disk, "read", "000002.seg");
  await compactAll(store);
  await stall.reached;
  stall.resume();
  // The memory disk needs fewer ticks than this for a commit.
  for (let tick = 0; tick < 50; tick++) await new Promise((resolve) => setImmediate(resolve));
  await backend.close();
  release();
  assert.deepEqual(await readKeys((await open({ stores })).store), current);
});

test("after a defragmentation no file has a byte of a compacted key or value", async () => {
  const { disk, backend, store } = await open({ segmentBytes: 20_000 });
  for (let n = 0; n < 30; n++) {
    writeKeys(store, { [`k${n}`]: pad("kept"), password: `secret ${n}`, [`secret key ${n}`]: "v" });
    writeKeys(store, { [`secret key ${n}`]: undefined });
    if (n % 3 === 0) await backend.commit();
  }
  writeKeys(store, { password: "new" });
  await compactAll(store);
  await whenCollected(backend);
  assert.ok((await findInFiles(disk, "secret")).length > 3, "so little garbage is not collected in the background");
  const before = await readKeys(store);
  await backend.defragment();
  assert.deepEqual(await findInFiles(disk, "secret"), []);
  assert.deepEqual(await readKeys(store), before);
});

test("sizes and hashes do not depend on when garbage is collected", async () => {
  const never = await open({ segmentBytes: 1 << 30, pageCacheBytesMax: 1 << 30 });
  const background = await open({ segmentBytes: 5_000 });
  const eager = await open({ segmentBytes: 30_000 });
  const all = [never, background, eager];
  const random = new SeededRandom(testSeed);
  for (let round = 0; round < byTier({ gate: 20, full: 50, explore: 200 }); round++) {
    for (let n = 0; n < 20; n++) {
      const value = n > 0 && random.below(4) === 0 ? undefined : "v".repeat(random.below(3_000));
      const values = { [`k${random.below(30)}`]: value };
      for (const { store } of all) writeKeys(store, values);
    }
    const revision = Math.max(never.store.compactRevision + 1, never.store.currentRevision - random.below(10));
    const states = all.map(async ({ store, backend }) => {
      store.compact(revision);
      await store.runCompaction();
      const defragmenting = backend === eager.backend ? backend.defragment() : undefined;
      const hashes = [await store.hashKv(0), await store.hashAll(), store.compactionHashes];
      await defragmenting;
      return [hashes, store.sizeBytes, store.sizeInUseBytes];
    });
    const [expected, ...others] = await Promise.all(states);
    for (const state of others) assert.deepEqual(state, expected, `round ${round}`);
  }
  assert.deepEqual(listSegmentNames(never.backend), ["000001.seg"]);
  assert.ok(eager.disk.usedBytes < never.disk.usedBytes / 2);
});
