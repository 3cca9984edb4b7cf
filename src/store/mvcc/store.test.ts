import assert from "node:assert/strict";
import { test } from "node:test";
import { InvariantError } from "../../platform/base/index.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { SliceMeter } from "../../platform/base/testing/slice-meter.ts";
import type { Backend } from "../backend/index.ts";
import { encodePut } from "../backend/testing/history-records.ts";
import { createMemoryDisk, type MemoryStores } from "../backend/testing/memory-backend.ts";
import { CompactedError, CorruptPageError, FutureRevisionError } from "./errors.ts";
import { History } from "./history.ts";
import { KeyIndex } from "./key-index.ts";
import { decodeKeyValue } from "./key-value.ts";
import { openStore } from "./mvcc-store.ts";
import { encodeEtcdRevision } from "./revision.ts";
import type { Payload, RangeQuery, Store, StoreOptions } from "./store-contract.ts";
import { EagerClock } from "./testing/eager-clock.ts";

interface Deps {
  readonly disk: MemoryStores;
  readonly backend: Backend;
  readonly store: Store;
}

async function open(disk: MemoryStores = createMemoryDisk(), options: Partial<StoreOptions> = {}): Promise<Deps> {
  const backend = await disk.open();
  const clock = new EagerClock();
  const store = await openStore({ backend, clock, compactionPauseMs: 0, ...options });
  return { disk, backend, store };
}

async function reopen(deps: Deps, options: Partial<StoreOptions> = {}): Promise<Deps> {
  await deps.backend.commit({ sync: true });
  await deps.store.close();
  await deps.backend.close();
  return open(deps.disk, options);
}

function put(store: Store, key: string, value: string | Buffer = "v"): number {
  const txn = store.write();
  txn.put(key, Buffer.from(value), 0n);
  return txn.end().revision;
}

function remove(store: Store, key: string, end = ""): number {
  const txn = store.write();
  txn.deleteRange(key, end);
  return txn.end().revision;
}

function query(key: string, end = "", more: Partial<RangeQuery> = {}): RangeQuery {
  return { key, end, revision: 0, limit: 0, countOnly: false, ...more };
}

function show(payload: Payload): string {
  const { key, value, createRevision, modRevision, version } = decodeKeyValue(payload);
  return `${key}=${value} ${createRevision}/${modRevision}/${version}`;
}

function read(store: Store, asked: RangeQuery): string[] {
  const found = store.range(asked);
  assert.equal(found.kind, "found");
  return found.payloads.map(show);
}

test("an empty store is at revision 1 and its compact revision reads as -1", async () => {
  const { store } = await open();
  assert.equal(store.currentRevision, 1);
  assert.equal(store.compactRevision, -1);
  assert.equal((await store.hashKv(0)).compactRevision, -1);
  assert.equal(put(store, "a"), 2);
});

test("a transaction is one revision, and none when it wrote nothing", async () => {
  const { store } = await open();
  const txn = store.write();
  assert.equal(txn.revision, 1);
  txn.put("a", Buffer.from("1"), 0n);
  assert.equal(txn.revision, 2);
  txn.put("b", Buffer.from("2"), 0n);
  assert.deepEqual(txn.deleteRange("a", ""), { keys: ["a"], next: undefined });
  const { revision, changes } = txn.end();
  assert.equal(revision, 2);
  assert.deepEqual(
    changes.map(({ kind, key, main, sub, isCreate }) => [kind, key, main, sub, isCreate]),
    [
      ["put", "a", 2, 0, true],
      ["put", "b", 2, 1, true],
      ["delete", "a", 2, 2, false],
    ],
  );
  assert.equal(remove(store, "nothing"), 2);
  assert.deepEqual(read(store, query("a", "z")), ["b=2 2/2/1"]);
});

test("a put keeps create_revision of a live key and resets it for a deleted one", async () => {
  const { store } = await open();
  put(store, "a", "1");
  put(store, "a", "2");
  assert.deepEqual(read(store, query("a")), ["a=2 2/3/2"]);
  remove(store, "a");
  assert.deepEqual(read(store, query("a")), []);
  put(store, "a", "3");
  assert.deepEqual(read(store, query("a")), ["a=3 5/5/1"]);
  assert.deepEqual(read(store, query("a", "", { revision: 3 })), ["a=2 2/3/2"]);
  assert.deepEqual(read(store, query("a", "", { revision: 4 })), []);
});

test("a transaction reads its own writes, at its own revision", async () => {
  const { store } = await open();
  put(store, "a", "1");
  const txn = store.write();
  const read = (asked: RangeQuery) => {
    const found = txn.range(asked);
    assert.equal(found.kind, "found");
    return found;
  };
  assert.equal(read(query("a")).revision, 2);
  txn.put("a", Buffer.from("2"), 0n);
  const found = read(query("a"));
  assert.deepEqual([found.revision, found.payloads.map(show)], [3, ["a=2 2/3/2"]]);
  assert.deepEqual(read(query("a", "", { revision: 2 })).payloads.map(show), ["a=1 2/2/1"]);
  assert.throws(() => txn.range(query("a", "", { revision: 4 })), FutureRevisionError);
  assert.throws(() => store.write(), InvariantError);
  txn.end();
  assert.throws(() => txn.end(), InvariantError);
});

test("reads and compactions are rejected only below the compact and above the current revision", async () => {
  const { store } = await open();
  for (const value of ["1", "2", "3", "4"]) put(store, "a", value);
  store.compact(3);
  assert.throws(() => store.range(query("a", "", { revision: 2 })), CompactedError);
  assert.deepEqual(read(store, query("a", "", { revision: 3 })), ["a=2 2/3/2"]);
  assert.throws(() => store.range(query("a", "", { revision: 6 })), FutureRevisionError);
  assert.throws(() => store.compact(3), CompactedError);
  assert.throws(() => store.compact(6), FutureRevisionError);
  assert.throws(() => store.changesFrom(2, { revisionsMax: 1, bytesMax: 1 }), CompactedError);
  await assert.rejects(store.hashKv(2), CompactedError);
  assert.equal(store.at("a", 2), undefined);
  assert.deepEqual(store.missingFor([query("a", "", { revision: 2 })]), []);
});

test("count ignores the limit and sums whole leaves, also at an old revision", async () => {
  const { store } = await open();
  const txn = store.write();
  for (let at = 0; at < 3000; at++) txn.put(`k${at.toString().padStart(5, "0")}`, Buffer.of(1), 0n);
  txn.end();
  remove(store, "k00100", "k00200");
  const count = (asked: RangeQuery): number => {
    const found = store.range(asked);
    assert.equal(found.kind, "found");
    return found.count;
  };
  assert.equal(count(query("k", "\0", { limit: 3 })), 2900);
  assert.equal(count(query("k", "\0", { countOnly: true })), 2900);
  assert.equal(count(query("k", "\0", { revision: 2, limit: 3 })), 3000);
  assert.equal(count(query("k00050", "k02950", { countOnly: true })), 2800);
  assert.equal(count(query("k1", "k0")), 0);
});

test("a cursor reads at its revision to the end, and compaction waits for it to close", async () => {
  const { store } = await open(undefined, { pageCacheBytesMax: 0 });
  for (const key of ["a", "b", "c", "d"]) put(store, key, "old");
  const cursor = store.cursor(query("a", "\0"));
  const seen = (await cursor.next(1)).map(show);
  for (const key of ["a", "b", "c", "d"]) put(store, key, Buffer.alloc(70_000));
  store.compact(store.currentRevision);
  let isThrough = false;
  const compaction = store.runCompaction().then(() => {
    isThrough = true;
  });
  for (;;) {
    const slice = await cursor.next(1);
    if (slice.length === 0) break;
    seen.push(...slice.map(show));
    for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve));
  }
  assert.deepEqual(seen, ["a=old 2/2/1", "b=old 3/3/1", "c=old 4/4/1", "d=old 5/5/1"]);
  assert.equal(isThrough, false);
  cursor.close();
  await compaction;
  assert.equal(store.isCompactionPending, false);
});

test("key-values that are read through a small cache do not retain their pages", async () => {
  let deps = await open();
  for (let n = 0; n < 20; n++) {
    put(deps.store, `small${n}`);
    put(deps.store, `other${n}`, Buffer.alloc(60_000));
  }
  deps = await reopen(deps, { pageCacheBytesMax: 0 });
  const cursor = deps.store.cursor(query("small", "smalm"));
  const payloads = await cursor.next(100);
  cursor.close();
  assert.equal(payloads.length, 20);
  const buffers = new Set(payloads.map(({ bytes }) => bytes));
  assert.ok([...buffers].reduce((sum, { length }) => sum + length, 0) < 1_000);
});

test("a pinned page delays neither compaction nor garbage collection", async () => {
  let deps = await open();
  put(deps.store, "a", "1");
  put(deps.store, "a", Buffer.alloc(70_000));
  put(deps.store, "a", "3");
  deps = await reopen(deps, { pageCacheBytesMax: 0 });
  const { store, backend } = deps;
  const old = query("a", "", { revision: 2 });
  const lease = await store.load(store.missingFor([old]));
  const before = store.range(old);
  store.compact(4);
  await store.runCompaction();
  await backend.defragment();
  assert.equal(before.kind, "found");
  assert.deepEqual(before.payloads.map(show), ["a=1 2/2/1"], "what was read stays valid");
  lease.release();
  const found = await store.whenLoaded(() => store.range(query("a")));
  assert.equal(found.kind, "found");
  assert.deepEqual(found.payloads.map(show), ["a=3 2/4/3"]);
});

test("a revision larger than the page cache is read whole", async () => {
  let deps = await open();
  const txn = deps.store.write();
  for (const key of ["a", "b", "c", "d", "e"]) txn.put(key, Buffer.alloc(50_000), 0n);
  txn.end();
  put(deps.store, "f");
  deps = await reopen(deps, { pageCacheBytesMax: 0 });
  const { store } = deps;
  const limits = { revisionsMax: 100, bytesMax: 1 };
  const found = await store.whenLoaded(() => store.changesFrom(2, limits));
  assert.equal(found.kind, "found");
  assert.deepEqual([found.changes.map(({ key }) => key).join(""), found.next], ["abcde", 3]);
});

test("many small commits and restarts leave no more blocks and files than their bytes need", async () => {
  let deps = await open();
  for (let at = 0; at < 300; at++) {
    put(deps.store, `k${at}`, Buffer.alloc(500));
    await deps.backend.commit();
    if (at % 50 < 49) continue;
    await deps.backend.withoutGarbageCollection(async () => undefined);
    deps = await reopen(deps);
  }
  const { segments } = deps.backend.history;
  assert.equal(segments.length, 2, "a sealed one, and that of the last process");
  const blocks = segments.reduce((sum, { directory }) => sum + directory.blocks, 0);
  assert.ok(blocks <= 12, `${blocks} blocks`);
});

test("later commits only append to what a commit has written", async () => {
  const { store, backend, disk } = await open();
  let before: Buffer = Buffer.alloc(0);
  for (let commit = 0; commit < 3; commit++) {
    for (let at = 0; at < 15; at++) put(store, `k${at}`, Buffer.alloc(3_000, commit));
    await backend.commit();
    const now = await disk.files.readFile("/store/000001.seg");
    assert.equal(now.length, store.sizeBytes);
    assert.deepEqual(now.subarray(0, before.length), before);
    before = now;
  }
});

test("a compaction interrupted by a restart is pending again and is resumed", async () => {
  let deps = await open();
  for (const value of ["1", "2", "3"]) put(deps.store, "a", value);
  deps.store.compact(4);
  deps = await reopen(deps);
  assert.equal(deps.store.compactRevision, 4);
  assert.equal(deps.store.isCompactionPending, true);
  const { removedRecords } = await deps.store.runCompaction();
  assert.equal(removedRecords, 2);
  assert.deepEqual(deps.store.compactionHashes, [], "it may not have seen every record");
  deps = await reopen(deps);
  assert.equal(deps.store.isCompactionPending, false);
  assert.equal(deps.store.currentRevision, 4);
});

test("the compact revision survives a restart even if no record does", async () => {
  let deps = await open();
  put(deps.store, "a");
  remove(deps.store, "a");
  put(deps.store, "b");
  remove(deps.store, "b");
  deps.store.compact(4);
  await deps.store.runCompaction();
  deps = await reopen(deps);
  assert.equal(deps.store.currentRevision, 5);
  deps.store.compact(5);
  await deps.store.runCompaction();
  deps = await reopen(deps);
  assert.deepEqual([deps.store.currentRevision, deps.store.compactRevision], [5, 5]);
});

test("the ten newest compaction hashes are kept with their previous compact revision", async () => {
  const { store } = await open();
  for (let at = 0; at < 14; at++) {
    put(store, "a", `${at}`);
    const before = await store.hashKv(0);
    const previous = store.compactRevision;
    store.compact(store.currentRevision);
    await store.runCompaction();
    const [newest] = store.compactionHashes;
    assert.equal(newest?.compactRevision, previous);
    assert.equal(newest?.hash, before.hash);
  }
  assert.equal(store.compactionHashes.length, 10);
});

test("compacting at a revision does not change its hash", async () => {
  const { store } = await open();
  store.compact(0);
  await store.runCompaction();
  assert.equal((await store.hashKv(0)).hashRevision, 1);
  put(store, "a", "1");
  put(store, "b", "1");
  remove(store, "a");
  const before = await store.hashKv(4);
  put(store, "c", "1");
  store.compact(4);
  await store.runCompaction();
  assert.deepEqual(await store.hashKv(4), { ...before, currentRevision: 5 });
  store.compact(5);
  await store.runCompaction();
  await assert.rejects(store.hashKv(4), { name: "CompactedError" });
});

test("closing a store does not wait for the pauses of its compaction", async () => {
  const clock = new ManualClock();
  const pauses = { compactionBatchRecords: 1, compactionPauseMs: 3_600_000 };
  const { store } = await open(undefined, { clock, ...pauses });
  for (let n = 0; n < 30; n++) put(store, "a", "x".repeat(50_000));
  store.compact(store.currentRevision);
  const compacting = store.runCompaction();
  while (clock.pendingTimers === 0) await clock.yield();
  await store.close();
  await compacting;
  assert.ok(store.isCompactionPending, "the next start continues it");
});

/** A store in which every key has a superseded revision, and a compaction is due. */
async function openCompactable(clock: SliceMeter, keys: number): Promise<Store> {
  const { store, backend } = await open(undefined, { clock });
  for (let n = 0; n < 2 * keys; n++) put(store, `k${n % keys}`, Buffer.alloc(200));
  await backend.commit({ sync: true });
  store.compact(store.currentRevision);
  return store;
}

test("a compaction examines a few hundred keys between yields", async (t) => {
  const meter = new SliceMeter();
  const store = await openCompactable(meter, 10_000);
  const { sweep } = KeyIndex.prototype;
  const counted: typeof sweep = function (this: KeyIndex, from, examine) {
    return sweep.call(this, from, (id) => {
      meter.count();
      return examine(id);
    });
  };
  t.mock.method(KeyIndex.prototype, "sweep", counted);
  await store.runCompaction();
  assert.equal(meter.workTotal, 10_000);
  assert.ok(meter.workMax <= 512, `${meter.workMax} keys`);
});

test("a compaction removes at most a thousand records between yields", async (t) => {
  const meter = new SliceMeter();
  const { store } = await open(undefined, { clock: meter, compactionBatchRecords: 1 << 20 });
  for (let n = 0; n <= 15_000; n++) put(store, "a");
  store.compact(store.currentRevision);
  const { remove } = History.prototype;
  const counted: typeof remove = function (this: History, ...args) {
    meter.count();
    return remove.apply(this, args);
  };
  t.mock.method(History.prototype, "remove", counted);
  await store.runCompaction();
  assert.equal(meter.workTotal, 15_000);
  assert.ok(meter.workMax <= 1_000, `${meter.workMax} records`);
});

test("listeners are notified of every write revision until they unsubscribe", async () => {
  const { store } = await open();
  const heard: string[] = [];
  const stop = store.onChanges(({ revision, changes }) => {
    heard.push(`${revision}:${changes.length}`);
  });
  put(store, "a");
  remove(store, "nothing");
  remove(store, "a");
  stop();
  put(store, "a");
  assert.deepEqual(heard, ["2:1", "3:1"]);
});

test("Maintenance.Hash leaves out what differs between members", async () => {
  const { store, backend } = await open();
  put(store, "a");
  const before = await store.hashAll();
  backend.setConsistentIndex({ index: 7, term: 3 });
  await backend.commit();
  assert.equal(await store.hashAll(), before);
  backend.put("lease", Buffer.from("l"), Buffer.from("x"));
  assert.notEqual(await store.hashAll(), before);
});

async function openWritten(records: readonly Buffer[], compactRevision?: Buffer): Promise<Store> {
  const backend = await createMemoryDisk().open();
  for (const record of records) backend.history.appendBlocks(record);
  if (compactRevision !== undefined) backend.put("meta", Buffer.from("scheduledCompactRev"), compactRevision);
  return openStore({ backend, clock: new EagerClock() });
}

test("a history with a gap, foreign bytes or a bad compact revision is rejected with bucket and key", async () => {
  const withGap = [encodePut(2), encodePut(4)];
  await assert.rejects(openWritten(withGap), /bucket key: the history has a gap between revisions 2 and 4/);
  await assert.rejects(openWritten([encodePut(2), encodePut(2)]), /bucket key: revisions are out of order/);
  await assert.rejects(openWritten([encodePut(2).fill(0x0b, 17, 18)]), CorruptPageError);
  await assert.rejects(openWritten([], Buffer.from("no")), /bucket meta/);
  const compacted = await openWritten(withGap, encodeEtcdRevision({ main: 3, sub: 0 }));
  assert.equal(compacted.currentRevision, 4);
});

test("reading a page that is missing on disk is an error", async () => {
  let deps = await open();
  for (let at = 0; at < 40; at++) put(deps.store, `k${at}`, Buffer.alloc(5000));
  deps = await reopen(deps, { pageCacheBytesMax: 0 });
  const { store, disk } = deps;
  await (await disk.files.open("/store/000001.seg", "existing")).truncate(0);
  await assert.rejects(
    store.whenLoaded(() => store.range(query("k0"))),
    { code: "corrupt" },
  );
});
