import assert from "node:assert/strict";
import { test } from "node:test";
import type { Backend, Bucket } from "./backend.ts";
import { storedKey } from "./batch.ts";
import { isDamage } from "./damage.ts";
import { encodePut } from "./testing/history-records.ts";
import { LevelReads } from "./testing/level-reads.ts";
import { createMemoryDisk } from "./testing/memory-backend.ts";
import { flipBit, listSegmentFiles } from "./testing/store-files.ts";

type Pairs = Map<string, Buffer>;

const bytes = (text: string): Buffer => Buffer.from(text);
const nameOf = (key: string, bucket: Bucket = "lease"): string => storedKey(bucket, bytes(key)).toString("latin1");
const descriptorName = storedKey("segments", Buffer.of(0, 0, 0, 1)).toString("latin1");

async function listLeases(source: Pick<Backend, "entries">): Promise<string[]> {
  return (await Array.fromAsync(source.entries("lease"))).flat().map(({ key, value }) => `${key}=${value}`);
}

/** A closed store after two commits. `earlier` has the key-values of the first one. */
async function createChanged(change: (pairs: Pairs, earlier: Pairs) => unknown) {
  const stores = createMemoryDisk();
  const backend = await stores.open();
  for (const key of ["a", "b", "deleted"]) backend.put("lease", bytes(key), bytes(`old ${key}`));
  backend.history.appendBlocks(encodePut(2));
  backend.setConsistentIndex({ index: 1, term: 1 });
  await backend.commit({ sync: true });
  let earlier: Pairs = new Map();
  stores.tamper((pairs) => {
    earlier = new Map(pairs);
  });
  backend.put("lease", bytes("a"), bytes("new a"));
  backend.delete("lease", bytes("deleted"));
  backend.delete("lease", bytes("never put"));
  backend.history.appendBlocks(encodePut(3));
  backend.setConsistentIndex({ index: 2, term: 1 });
  await backend.commit({ sync: true });
  await backend.close();
  stores.tamper((pairs) => change(pairs, earlier));
  return stores;
}

const revert = (name: string) => (pairs: Pairs, earlier: Pairs) => pairs.set(name, earlier.get(name)!);
const flip = (name: string, at: number) => (pairs: Pairs) => pairs.set(name, flipBit(at)(pairs.get(name)!));

test("overwritten and deleted key-values leave a bucket valid", async () => {
  const stores = await createChanged(() => undefined);
  assert.deepEqual(await listLeases(await stores.open()), ["a=new a", "b=old b"]);
});

const bucketDamage: Readonly<Record<string, (pairs: Pairs, earlier: Pairs) => unknown>> = {
  "a flipped bit in a value": flip(nameOf("b"), 0),
  "a flipped bit in a checksum": flip(nameOf("b"), 7),
  "a value shorter than a checksum": (pairs) => pairs.set(nameOf("b"), Buffer.alloc(3)),
  "a value under another key": (pairs) => pairs.set(nameOf("c"), pairs.get(nameOf("b"))!).delete(nameOf("b")),
  "a missing key-value": (pairs) => pairs.delete(nameOf("b")),
  "a bucket that has lost everything": (pairs) => pairs.delete(nameOf("a")) && pairs.delete(nameOf("b")),
  "a stale value": revert(nameOf("a")),
  "a deleted key-value that is back": revert(nameOf("deleted")),
};

for (const [what, change] of Object.entries(bucketDamage)) {
  test(`${what} fails every read of the bucket, also after later commits`, async () => {
    const backend = await (await createChanged(change)).open();
    await assert.rejects(listLeases(backend), { code: "corrupt" });
    await assert.rejects(backend.get("lease", bytes("a")), { code: "corrupt" });
    backend.put("lease", bytes("other"), bytes("v"));
    const snapshot = await backend.snapshot();
    await assert.rejects(listLeases(snapshot), { code: "corrupt" });
    assert.equal(await backend.get("auth", bytes("a")), undefined, "other buckets can be read");
  });
}

test("a wrong sum is damage from its first read on, although every file is intact", async () => {
  const stores = await createChanged(revert(nameOf("a")));
  const backend = await stores.open();
  assert.equal(backend.damage, undefined);
  await assert.rejects(listLeases(await backend.snapshot()));
  assert.match(String(backend.damage), /Bucket lease is damaged/);
  await backend.recheck(stores.files);
  assert.match(String(backend.damage), /Bucket lease is damaged/);
});

test("a bucket that is only interrupted, or verifies at its next read, is not damaged", async (t) => {
  const stores = await createChanged(() => undefined);
  const backend = await stores.open();
  const failReads = (error: Error) =>
    t.mock.method(LevelReads.prototype, "iterate", () => ({
      nextv: () => Promise.reject(error),
      close: async () => {},
    }));
  const interrupted = failReads(new Error("the database is being reopened"));
  await assert.rejects(listLeases(backend), { code: "read" });
  assert.equal(backend.damage, undefined);
  interrupted.mock.restore();
  const corrupt = failReads(Object.assign(new Error("bad block"), { code: "LEVEL_CORRUPTION" }));
  await assert.rejects(listLeases(backend), isDamage);
  assert.notEqual(backend.damage, undefined);
  corrupt.mock.restore();
  await backend.recheck(stores.files);
  assert.equal(backend.damage, undefined);
});

const startDamage: Readonly<Record<string, (pairs: Pairs, earlier: Pairs) => unknown>> = {
  "a stale log position": revert(nameOf("consistent_index", "meta")),
  "a stale descriptor": revert(descriptorName),
  "a missing descriptor": (pairs) => pairs.delete(descriptorName),
  "a flipped bit in a descriptor": flip(descriptorName, 4),
  "a stale root record": revert("\0"),
  "a missing root record": (pairs) => pairs.delete("\0"),
  "a flipped bit in the root record": flip("\0", 9),
};

for (const [what, change] of Object.entries(startDamage)) {
  test(`${what} fails the start, which removes no segment`, async () => {
    const stores = await createChanged(change);
    await assert.rejects(stores.open(), { code: "corrupt" });
    assert.deepEqual(await listSegmentFiles(stores.files), ["000001.seg"]);
  });
}

test("a commit that would overwrite a damaged value fails, and reports damage", async () => {
  const backend = await (await createChanged(flip(nameOf("b"), 0))).open();
  backend.put("lease", bytes("b"), bytes("new b"));
  await assert.rejects(backend.commit(), isDamage);
});

test("a read that begins at any moment of a large commit is valid", async () => {
  const backend = await createMemoryDisk().open({ beforeWrite: () => new Promise((resolve) => setImmediate(resolve)) });
  for (let n = 0; n < 1_100; n++) backend.put("auth", bytes(`${n}`), bytes("v"));
  backend.put("lease", bytes("a"), bytes("1"));
  await backend.commit();
  backend.put("lease", bytes("a"), bytes("2"));
  let isWritten = false;
  const committing = backend.commit().then(() => {
    isWritten = true;
  });
  const reads: Promise<string[]>[] = [];
  for (let step = 1; !isWritten; step++) {
    reads.push(listLeases(backend));
    await (step % 30 === 0 ? new Promise((resolve) => setImmediate(resolve)) : undefined);
  }
  await committing;
  for (const leases of await Promise.all(reads)) assert.deepEqual(leases, ["a=2"]);
  assert.equal((await Array.fromAsync(backend.entries("auth"))).flat().length, 1_100);
});
