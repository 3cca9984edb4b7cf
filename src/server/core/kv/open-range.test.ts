import assert from "node:assert/strict";
import { test } from "node:test";
import { SliceMeter } from "../../../platform/base/testing/slice-meter.ts";
import { createMemoryBackend } from "../../../store/backend/testing/memory-backend.ts";
import { openStore } from "../../../store/mvcc/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { OpenRange, sliceRecordsMax } from "./open-range.ts";

test("a large range reads a limited number of key-values between yields", async (t) => {
  const keys = 5 * sliceRecordsMax;
  const meter = new SliceMeter();
  const store = await openStore({ backend: await createMemoryBackend(), clock: meter });
  const txn = store.write();
  for (let n = 0; n < keys; n++) txn.put(`k${n}`, Buffer.from("v"), 0n);
  txn.end();
  const cursors = t.mock.method(store, "cursor");
  const everything = { key: Buffer.from("k"), rangeEnd: Buffer.from("l") };
  const range = new OpenRange(store, etcdserverpb.RangeRequest.create(everything));
  const cursor = cursors.mock.calls[0]!.result!;
  const next = cursor.next.bind(cursor);
  cursor.next = async (wanted) => {
    const slice = await next(wanted);
    meter.count(slice.length);
    return slice;
  };
  assert.equal((await range.read(meter)).payloads.length, keys);
  assert.equal(meter.workTotal, keys);
  assert.ok(meter.workMax <= sliceRecordsMax, `${meter.workMax} key-values`);
});
