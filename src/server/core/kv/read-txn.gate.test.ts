import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { openState } from "../../../store/apply/testing/key-space.ts";
import { decodeKeyValue, type Store } from "../../../store/mvcc/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { LargeReads } from "./large-reads.ts";
import { readTxn } from "./read-txn.ts";

const { Compare, CompareResult, CompareTarget, RangeRequest, RequestOp, TxnRequest } = etcdserverpb;
const keys = 20_000;

function writeAll(store: Store, value: string): void {
  const txn = store.write();
  for (let n = 0; n < keys; n++) txn.put(`k${n}`, Buffer.from(value), 0n);
  txn.end();
}

function range(fields: Partial<etcdserverpb.RangeRequest> = {}): etcdserverpb.RequestOp {
  const requestRange = { key: Buffer.from("k"), rangeEnd: Buffer.from("l"), ...fields };
  return RequestOp.create({ requestRange: RangeRequest.create(requestRange) });
}

/** True if the keys have been written exactly once. */
const writtenOnce = Compare.create({
  key: Buffer.from("k0"),
  target: CompareTarget.VERSION,
  result: CompareResult.EQUAL,
  version: 1n,
});

/** Writes and compacts whenever the reader yields. */
class BusyClock extends ManualClock {
  others: () => void = () => undefined;

  override yield(): Promise<void> {
    this.others();
    return Promise.resolve();
  }
}

test("all ranges of a transaction use the revision of its comparisons, whatever happens meanwhile", async () => {
  const state = await openState();
  const { store } = state;
  writeAll(store, "old");
  const clock = new BusyClock();
  let rounds = 0;
  clock.others = () => {
    writeAll(store, "new");
    store.compact(store.currentRevision);
    void store.runCompaction();
    rounds++;
  };
  const request = TxnRequest.create({
    compare: [writtenOnce],
    success: [range(), range({ limit: 3_000n }), range({ countOnly: true })],
    failure: [range({ limit: 1n })],
  });
  const reading = { state, largeReads: new LargeReads(clock) };
  const result = await readTxn(reading, request);
  assert.ok(rounds > 1);
  assert.equal(result.succeeded, true);
  const shown = result.responses.map((response) => {
    assert.equal(response.kind, "range");
    const { revision, count, more, payloads } = response as Extract<typeof response, { kind: "range" }>;
    const values = new Set(payloads.map((payload) => decodeKeyValue(payload).value.toString()));
    return [revision, count, more, payloads.length, ...values];
  });
  assert.deepEqual(shown, [
    [2, keys, false, keys, "old"],
    [2, keys, true, 3_000, "old"],
    [2, keys, false, 0],
  ]);
  const again = await readTxn(reading, request);
  assert.equal(again.succeeded, false);
  assert.equal(again.responses.length, 1);
});

test("a comparison of very many keys sees one revision, and so do the ranges after it", async () => {
  const state = await openState();
  const { store } = state;
  writeAll(store, "old");
  const clock = new BusyClock();
  clock.others = () => {
    writeAll(store, "new");
    store.compact(store.currentRevision);
    void store.runCompaction();
  };
  const all = { ...writtenOnce, key: Buffer.from("k"), rangeEnd: Buffer.from("l") };
  const unreadable = range({ revision: 99n });
  const reading = { state, largeReads: new LargeReads(clock) };
  const request = TxnRequest.create({ compare: [all], success: [range({ limit: 2n })], failure: [unreadable] });
  const { succeeded, revision, responses } = await readTxn(reading, request);
  assert.deepEqual([succeeded, revision, responses.length], [true, 2, 1]);
  const [response] = responses;
  assert.ok(response?.kind === "range");
  assert.deepEqual(
    response.payloads.map((payload) => decodeKeyValue(payload).value.toString()),
    ["old", "old"],
  );
  clock.others = () => undefined;
  await assert.rejects(readTxn(reading, request), { kind: "FutureRev" });
});

test("a transaction with an unreadable range releases everything", async () => {
  const state = await openState();
  const { store } = state;
  writeAll(store, "old");
  const reading = { state, largeReads: new LargeReads(new ManualClock()) };
  const success = [range(), range({ revision: 99n })];
  await assert.rejects(readTxn(reading, TxnRequest.create({ success })), { kind: "FutureRev" });
  writeAll(store, "new");
  store.compact(store.currentRevision);
  await store.runCompaction();
});
