// The hash over a store's bbolt key-values equals the store's own hash, for any compaction, finished or not.
import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../platform/base/testing/seeded-random.ts";
import type { Backend } from "../backend/index.ts";
import { readHistory } from "../backend/testing/history-records.ts";
import { createMemoryDisk } from "../backend/testing/memory-backend.ts";
import { bumpRevision } from "./compaction.ts";
import { RevisionPairError } from "./errors.ts";
import { type HashSource, hashRevisionEntries } from "./hash.ts";
import { openStore } from "./mvcc-store.ts";
import { encodeEtcdRevision } from "./revision.ts";
import { revisionEntries } from "./revision-entries.ts";
import { EagerClock } from "./testing/eager-clock.ts";

async function open() {
  const backend = await createMemoryDisk().open();
  return { backend, store: await openStore({ backend, clock: new EagerClock() }) };
}

async function pairsIn(backend: Backend): Promise<HashSource> {
  const meta = new Map<string, Buffer>();
  for await (const chunk of backend.entries("meta")) {
    for (const { key, value } of chunk) meta.set(key.toString(), value);
  }
  return { pairs: () => revisionEntries(readHistory(backend)), meta: (key) => meta.get(key.toString()) };
}

test("the hash over bbolt key-values equals the store's at every uncompacted revision", async () => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = new SeededRandom(seed);
    const { backend, store } = await open();
    for (let n = 0; n < 200; n++) {
      const write = store.write();
      for (let sub = random.below(3); sub >= 0; sub--) {
        const key = `k${random.below(30)}`;
        if (random.below(3) === 0) write.deleteRange(key, "");
        else write.put(key, random.bytes(20), 0n);
      }
      write.end();
      const revision = store.currentRevision - random.below(10);
      if (random.below(40) > 0 || revision <= store.compactRevision) continue;
      store.compact(revision);
      if (random.below(2) === 0) await store.runCompaction();
    }
    await backend.commit();
    const source = await pairsIn(backend);
    const first = Math.max(store.compactRevision + 1, 2);
    const revisions = [0, first, first + random.below(store.currentRevision - first + 1)];
    for (const revision of revisions) {
      const expected = await store.hashKv(revision);
      assert.deepEqual(await hashRevisionEntries(source, revision), expected, `seed ${seed}`);
    }
    const beyond = hashRevisionEntries(source, store.currentRevision + 1);
    await assert.rejects(beyond, { name: "FutureRevisionError" });
  }
});

test("an empty store has a hash; key-values that are not records are rejected", async () => {
  const { backend, store } = await open();
  assert.deepEqual(await hashRevisionEntries(await pairsIn(backend), 0), await store.hashKv(0));
  const odd: HashSource = {
    async *pairs() {
      yield [{ key: Buffer.from("odd"), value: Buffer.alloc(0) }];
    },
    meta: () => undefined,
  };
  await assert.rejects(hashRevisionEntries(odd, 0), RevisionPairError);
  const pair = { key: encodeEtcdRevision({ main: 2, sub: 0 }), value: Buffer.alloc(0) };
  const repeated: HashSource = {
    ...odd,
    async *pairs() {
      yield [pair, pair];
    },
  };
  await assert.rejects(hashRevisionEntries(repeated, 0), /not greater than the previous one/);
});

test("a store with a bumped revision continues above it, and has the same hash as in etcd", async () => {
  const { backend, store } = await open();
  const write = store.write();
  write.put("k", Buffer.from("v"), 0n);
  write.end();
  await backend.commit();
  await store.close();
  bumpRevision(backend, 1_000);
  const again = await openStore({ backend, clock: new EagerClock() });
  assert.deepEqual([again.currentRevision, again.compactRevision], [1_000, 1_000]);
  assert.equal(again.isCompactionPending, true);
  assert.equal(again.keyCount, 1, "the blank record is not a key");
  assert.deepEqual(await hashRevisionEntries(await pairsIn(backend), 0), await again.hashKv(0));
  await again.runCompaction();
  assert.deepEqual(again.state("k"), { createRevision: 2, modRevision: 2, version: 1 });
  for (const value of ["w", "x"]) {
    const later = again.write();
    later.put("k", Buffer.from(value), 0n);
    later.end();
  }
  again.compact(1_001);
  await again.runCompaction();
  await backend.commit();
  const { hash } = await again.hashKv(0);
  assert.equal((await hashRevisionEntries(await pairsIn(backend), 0)).hash, hash);
  await again.close();
  const reopened = await openStore({ backend, clock: new EagerClock() });
  assert.equal((await reopened.hashKv(0)).hash, hash);
  assert.deepEqual([reopened.currentRevision, reopened.keyCount], [1_002, 1]);
});

test("raising the revision of an open store has the same result as bumping a closed one, also twice", async () => {
  const [raised, bumped] = [await open(), await open()];
  const describe = async ({ store }: typeof raised) => {
    const pending = await store.hashKv(0);
    await store.runCompaction();
    return [pending, await store.hashKv(0), store.keyCount, store.sizeBytes];
  };
  const reopen = async (one: typeof raised, change: () => void) => {
    await one.store.close();
    await one.backend.commit();
    change();
    one.store = await openStore({ backend: one.backend, clock: new EagerClock() });
  };
  for (const revision of [1_000, 2_000]) {
    for (const { store } of [raised, raised, bumped, bumped]) {
      const write = store.write();
      write.put("k", Buffer.from("v"), 0n);
      write.end();
    }
    raised.store.raise(revision);
    await reopen(bumped, () => bumpRevision(bumped.backend, revision));
    assert.deepEqual(await describe(raised), await describe(bumped));
    await reopen(raised, () => undefined);
    assert.deepEqual(await describe(raised), await describe(bumped));
  }
});
