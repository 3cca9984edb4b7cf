import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as settle } from "node:timers/promises";
import { etcdError } from "../../../platform/base/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { CostlyTxns } from "./costly-txns.ts";

const { Compare, PutRequest, RequestOp, TxnRequest } = etcdserverpb;
const comparing = (keys: number) =>
  TxnRequest.create({ compare: [Compare.create({ rangeEnd: Buffer.from(`${keys}`) })] });
const kept = RequestOp.create({ requestPut: PutRequest.create({ ignoreValue: true }) });
const keeping = TxnRequest.create({
  failure: [RequestOp.create({ requestTxn: TxnRequest.create({ success: Array(33).fill(kept) }) })],
});

function setUp() {
  const [writes, catchUps] = [[] as PromiseWithResolvers<void>[], [] as PromiseWithResolvers<void>[]];
  const next = (list: typeof writes) => () => list[list.push(Promise.withResolvers()) - 1]!.promise;
  const txns = new CostlyTxns({ countKeys: ({ rangeEnd }) => Number(String(rangeEnd)), catchUp: next(catchUps) });
  return { writes, catchUps, run: (txn: etcdserverpb.TxnRequest) => txns.run(txn, next(writes)) };
}

test("costly transactions are proposed one at a time, and others do not wait for them", async () => {
  const { writes, run } = setUp();
  for (const txn of [comparing(33), keeping, comparing(32), TxnRequest.create()]) void run(txn);
  assert.equal(writes.length, 3);
  writes[0]!.resolve();
  await settle();
  assert.equal(writes.length, 4);
});

test("after a timeout, the next one waits until the member has applied its log", async () => {
  const { writes, catchUps, run } = setUp();
  const first = run(keeping);
  void run(keeping);
  writes[0]!.reject(etcdError("Timeout"));
  await assert.rejects(first, { kind: "Timeout" });
  catchUps[0]!.reject(etcdError("TimeoutWaitAppliedIndex"));
  await settle();
  assert.equal(writes.length, 1);
  catchUps[1]!.resolve();
  await settle();
  assert.equal(writes.length, 2);
});
