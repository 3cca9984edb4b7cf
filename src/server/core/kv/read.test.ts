import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { openState } from "../../../store/apply/testing/key-space.ts";
import { decodeKeyValue, type PageRef } from "../../../store/mvcc/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { LargeReads } from "./large-reads.ts";
import { readRange } from "./read.ts";

test("a small read ends although each page that it loads evicts another that it needs", async (t) => {
  const { store, backend } = await openState({ pageCacheBytesMax: 1 });
  const keys = ["a", "b", "c"];
  for (const key of [...keys, "last"]) {
    const txn = store.write();
    txn.put(key, Buffer.alloc(100_000, key), 0n);
    txn.end();
  }
  await backend.commit();
  const load = store.load.bind(store);
  const { mock } = t.mock.method(store, "load", (pages: readonly PageRef[]) => {
    assert.ok(mock.callCount() < 10, "the read loads the same pages again and again");
    return load(pages);
  });
  const deps = { store, largeReads: new LargeReads(new ManualClock()) };
  const read = (key: string, end: string) =>
    readRange(deps, etcdserverpb.RangeRequest.create({ key: Buffer.from(key), rangeEnd: Buffer.from(end) }));

  await read("a", "b");
  const { payloads } = await read("a", "d");
  assert.deepEqual(
    payloads.map((payload) => decodeKeyValue(payload).value),
    keys.map((key) => Buffer.alloc(100_000, key)),
  );
  assert.equal(mock.callCount(), 3, "a, then b and c, then a again");
});
