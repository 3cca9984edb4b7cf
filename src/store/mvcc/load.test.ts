import assert from "node:assert/strict";
import { test } from "node:test";
import type { Backend } from "../backend/index.ts";
import { createMemoryDisk, type MemoryStores } from "../backend/testing/memory-backend.ts";
import { changeFile, flipBit, stallSegment } from "../backend/testing/store-files.ts";
import { openStore } from "./mvcc-store.ts";
import type { Store, StoreOptions } from "./store-contract.ts";
import { EagerClock } from "./testing/eager-clock.ts";
import { compactAll, readKeys, writeKeys } from "./testing/stored-keys.ts";

/** Runs one process on the store, which ends with a clean stop. */
async function run(
  stores: MemoryStores,
  use: (store: Store, backend: Backend) => unknown,
  options: Partial<StoreOptions> = {},
): Promise<void> {
  const backend = await stores.open({ segmentBytes: 20_000 });
  try {
    const store = await openStore({ backend, clock: new EagerClock(), ...options });
    await use(store, backend);
    await store.close();
    await backend.commit({ sync: true });
  } finally {
    await backend.close();
  }
}

/** Two of these fill a segment. */
const large = "x".repeat(10_000);
const values = { a: large, b: large, c: large, d: large, e: "small" };

test("a start reports each live key with the lease of its newest record", async () => {
  const stores = createMemoryDisk();
  const listLeased = async (): Promise<string[]> => {
    const leased: string[] = [];
    await run(stores, () => undefined, { onLeasedKey: (key, lease) => leased.push(`${key} ${lease}`) });
    return leased.sort();
  };
  await run(stores, (store) => {
    writeKeys(store, { kept: large, moved: large, detached: large, deleted: large, recreated: "", empty: "" }, 7n);
    writeKeys(store, { plain: large, detached: "v", deleted: undefined, recreated: undefined, attached: "v" });
    writeKeys(store, { recreated: large });
    writeKeys(store, { moved: large, attached: "v" }, -1n);
  });
  const expected = ["attached -1", "empty 7", "kept 7", "moved -1"];
  assert.deepEqual(await listLeased(), expected);
  await run(stores, compactAll);
  assert.deepEqual(await listLeased(), expected);
});

test("a start needs no value of a sealed segment", async () => {
  const stores = createMemoryDisk();
  let sizeBytes = 0;
  await run(stores, (store) => {
    writeKeys(store, values, 7n);
    sizeBytes = store.sizeBytes;
  });
  for (const name of ["000001.seg", "000002.seg"]) {
    await changeFile(stores.files, name, (bytes) => bytes.fill(0, 0, 2 * large.length));
  }
  const leased: string[] = [];
  const check = (store: Store): void => {
    assert.deepEqual([store.keyCount, store.currentRevision, store.sizeBytes], [5, 6, sizeBytes]);
    assert.deepEqual(store.state("c"), { createRevision: 4, modRevision: 4, version: 1 });
  };
  await run(stores, check, { onLeasedKey: (key) => leased.push(key) });
  assert.deepEqual(leased.sort(), Object.keys(values));
});

test("a start rejects a damaged key of a sealed segment", async () => {
  const stores = createMemoryDisk();
  await run(stores, (store) => writeKeys(store, { "a key": large, ...values }));
  await changeFile(stores.files, "000001.seg", (bytes) => flipBit(bytes.lastIndexOf("a key"))(bytes));
  await assert.rejects(
    run(stores, () => undefined),
    { code: "corrupt", message: /checksum mismatch in its keys/ },
  );
});

test("after a read has found a damaged value, the first recheck of each process verifies all segments", async () => {
  const stores = createMemoryDisk();
  const disk = stores.files;
  await run(stores, (store) => writeKeys(store, values));
  await changeFile(disk, "000002.seg", flipBit(5_000));
  const damage = { code: "corrupt", message: /000002\.seg is damaged: checksum mismatch in the block at offset 0/ };
  await run(stores, (store) => assert.rejects(readKeys(store), damage));
  assert.equal(await disk.exists("/store/VERIFY"), true);
  await run(stores, async (_, backend) => {
    assert.ok(!backend.damage);
    await backend.recheck(disk);
    assert.match(String(backend.damage), damage.message);
  });
  assert.equal(await disk.exists("/store/VERIFY"), true);
  await changeFile(disk, "000002.seg", flipBit(5_000));
  await run(stores, (_, backend) => backend.recheck(disk));
  assert.equal(await disk.exists("/store/VERIFY"), false);
});

test("a read error is damage until a recheck passes during which no other read fails", async () => {
  const stores = createMemoryDisk();
  const disk = stores.files;
  await run(stores, (store) => writeKeys(store, values));
  await run(stores, async (store, backend) => {
    const failRead = async (): Promise<void> => {
      disk.configure({ onOperation: ({ kind }) => (kind === "read" ? "EIO" : undefined) });
      await assert.rejects(backend.history.segments[0]!.readBlocks(0, 1), { code: "corrupt" });
      disk.configure({});
    };
    await failRead();
    const stall = stallSegment(disk, "read");
    const rechecking = backend.recheck(disk);
    await stall.reached;
    await failRead();
    stall.resume();
    await rechecking;
    assert.match(String(backend.damage), /cannot be read/);
    await backend.recheck(disk);
    assert.equal(backend.damage, undefined);
    assert.deepEqual(await readKeys(store), values);
  });
  assert.equal(await disk.exists("/store/VERIFY"), false);
});

test("a compaction removes a damaged value, which then stops neither a scrub nor a transfer", async () => {
  const stores = createMemoryDisk();
  const disk = stores.files;
  await run(stores, async (store, backend) => {
    writeKeys(store, values);
    writeKeys(store, { a: "new" });
    await backend.commit();
    await changeFile(disk, "000001.seg", flipBit(5_000));
    await compactAll(store);
    await backend.recheck(disk);
    await backend.scrub(disk);
    const files = backend.sealedSegments();
    const file = await files.open("000001.seg");
    const stored = await disk.readFile("/store/000001.seg");
    let reads = 0;
    disk.configure({ onOperation: ({ kind }) => (kind === "read" && reads++ === 0 ? "EIO" : undefined) });
    const sent = Buffer.alloc(stored.length, 1);
    await file.read(sent, 0);
    assert.deepEqual(sent, stored.fill(0, 0, backend.history.segments[0]!.deadBytes));
    assert.equal(backend.damage, undefined);
  });
});
