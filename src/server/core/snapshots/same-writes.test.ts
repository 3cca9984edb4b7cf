import assert from "node:assert/strict";
import { test } from "node:test";
import { createMemoryDisk } from "../../../store/backend/testing/memory-backend.ts";
import { openStore, type Store } from "../../../store/mvcc/index.ts";
import { EagerClock } from "../../../store/mvcc/testing/eager-clock.ts";
import { hasLatestWrites } from "./same-writes.ts";

/** Each letter is the value of one put, from revision 2 on. */
async function storeOf(values: string, compactRevision = 0): Promise<Store> {
  const store = await openStore({ backend: await createMemoryDisk().open(), clock: new EagerClock() });
  for (const value of values) {
    const write = store.write();
    write.put("key", Buffer.from(value), 0n);
    write.end();
  }
  if (compactRevision > 0) store.compact(compactRevision);
  await store.runCompaction();
  return store;
}

test("a leader's store shows a follower's latest writes until it has compacted them", async () => {
  const own = await storeOf("abc");
  for (const compacted of [0, 2, 4]) assert.equal(await hasLatestWrites(await storeOf("abcde", compacted), own), true);
  assert.equal(await hasLatestWrites(await storeOf("abcde", 5), own), false);
});

test("other writes, fewer writes or none at all show nothing", async () => {
  for (const values of ["abxde", "xbcde", "ab"])
    assert.equal(await hasLatestWrites(await storeOf(values), await storeOf("abc")), false, values);
  assert.equal(await hasLatestWrites(await storeOf("abc"), await storeOf("")), false);
});
