import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { checkDeleteRange, checkPut, checkRange, checkTxn } from "./check-kv.ts";

const { Compare, DeleteRangeRequest, PutRequest, RangeRequest, RequestOp, TxnRequest } = etcdserverpb;

const put = (key: string) => RequestOp.create({ requestPut: PutRequest.create({ key: Buffer.from(key) }) });
const deletion = (key: string, end = "") =>
  RequestOp.create({
    requestDeleteRange: DeleteRangeRequest.create({ key: Buffer.from(key), rangeEnd: Buffer.from(end) }),
  });
const nested = (success: etcdserverpb.RequestOp[], failure: etcdserverpb.RequestOp[] = []): etcdserverpb.RequestOp =>
  RequestOp.create({ requestTxn: TxnRequest.create({ success, failure }) });

function rejection(operations: etcdserverpb.RequestOp[], operationsMax = 128): string {
  try {
    checkTxn(TxnRequest.create({ success: operations }), operationsMax);
    return "";
  } catch (error) {
    return (error as Error).message;
  }
}

const duplicate = "etcdserver: duplicate key given in txn request";
const tooMany = "etcdserver: too many operations in txn request";

test("requests without a key are rejected", () => {
  const empty = /etcdserver: key is not provided/;
  assert.throws(() => checkRange(RangeRequest.create()), empty);
  assert.throws(() => checkPut(PutRequest.create()), empty);
  assert.throws(() => checkDeleteRange(DeleteRangeRequest.create()), empty);
  assert.throws(() => checkTxn(TxnRequest.create({ compare: [Compare.create()] }), 128), empty);
});

test("a sort option out of range is rejected", () => {
  const key = Buffer.from("a");
  const invalid = /etcdserver: invalid sort option/;
  assert.throws(() => checkRange(RangeRequest.create({ key, sortOrder: 3 as 0 })), invalid);
  assert.throws(() => checkRange(RangeRequest.create({ key, sortTarget: 5 as 0 })), invalid);
  checkRange(RangeRequest.create({ key, sortOrder: 2, sortTarget: 4 }));
});

test("a put that keeps the value or lease must not give one", () => {
  const key = Buffer.from("a");
  const value = Buffer.from("v");
  assert.throws(() => checkPut(PutRequest.create({ key, value, ignoreValue: true })), /value is provided/);
  assert.throws(() => checkPut(PutRequest.create({ key, lease: 1n, ignoreLease: true })), /lease is provided/);
});

test("an empty operation is rejected", () => {
  assert.equal(rejection([RequestOp.create()]), "etcdserver: key not found");
});

test("the limit of operations holds on each level, and nested transactions get what the outer one left", () => {
  assert.equal(rejection([put("a"), put("b")], 2), "");
  assert.equal(rejection([put("a"), put("b"), put("c")], 2), tooMany);
  assert.equal(rejection([nested([put("a")])], 2), "");
  assert.equal(rejection([nested([put("a"), put("b")])], 2), tooMany);
});

test("a key put twice is rejected, deleted twice is not", () => {
  assert.equal(rejection([put("a"), put("a")]), duplicate);
  assert.equal(rejection([deletion("a"), deletion("a")]), "");
});

test("a put that a delete of the same branch covers is rejected, in any order", () => {
  assert.equal(rejection([put("b"), deletion("a", "c")]), duplicate);
  assert.equal(rejection([deletion("a", "c"), put("b")]), duplicate);
  assert.equal(rejection([deletion("a", "c"), put("c")]), "");
  assert.equal(rejection([deletion("a"), put("a")]), duplicate);
  assert.equal(rejection([deletion("a"), put("a\0")]), "");
});

test("open-ended deletes are ignored, as in etcd", () => {
  assert.equal(rejection([deletion("a", "\0"), put("b")]), "");
});

test("the branches of a nested transaction exclude each other", () => {
  assert.equal(rejection([nested([put("a")], [put("a")])]), "");
  assert.equal(rejection([nested([put("a")]), put("a")]), duplicate);
  assert.equal(rejection([nested([put("a")]), nested([put("a")])]), duplicate);
  assert.equal(rejection([nested([], [put("a")]), nested([put("a")])]), duplicate);
});

test("nested deletes are compared with later puts, not with earlier nested ones, as in etcd", () => {
  assert.equal(rejection([nested([deletion("a")]), nested([put("a")])]), duplicate);
  assert.equal(rejection([nested([put("a")]), nested([deletion("a")])]), "");
  assert.equal(rejection([put("a"), nested([deletion("a")])]), duplicate);
});

test("adjacent and overlapping deletes are merged", () => {
  const operations = [deletion("a", "c"), deletion("e", "g"), deletion("b", "f")];
  for (const key of ["a", "c", "e", "f"]) assert.equal(rejection([...operations, put(key)]), duplicate);
  assert.equal(rejection([...operations, put("g")]), "");
});

test("a put that keeps a value cannot follow an open-ended delete of its key, on any path", () => {
  const range = { key: Buffer.from("b"), rangeEnd: Buffer.of(0) };
  const deletion = RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create(range) });
  const keep = (key: string) =>
    RequestOp.create({ requestPut: PutRequest.create({ key: Buffer.from(key), ignoreValue: true }) });
  const inFailure = RequestOp.create({ requestTxn: TxnRequest.create({ failure: [deletion] }) });
  const check = (fields: Partial<etcdserverpb.TxnRequest>) => () => checkTxn(TxnRequest.create(fields), 128);
  assert.throws(check({ success: [deletion, keep("b")] }), { kind: "KeyNotFound" });
  assert.throws(check({ failure: [inFailure, keep("c")] }), { kind: "KeyNotFound" });
  assert.doesNotThrow(check({ success: [keep("b"), deletion, keep("a")] }));
  assert.doesNotThrow(check({ success: [deletion], failure: [keep("b")] }));
});
