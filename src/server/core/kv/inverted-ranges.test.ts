import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { withoutInvertedRanges } from "./inverted-ranges.ts";

const { Compare, DeleteRangeRequest, RangeRequest, RequestOp, TxnRequest } = etcdserverpb;

function txnUpTo(end: string, depth = 1): etcdserverpb.TxnRequest {
  const range = { key: Buffer.from("m"), rangeEnd: Buffer.from(end) };
  const operations = [
    RequestOp.create({ requestRange: RangeRequest.create(range) }),
    RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create(range) }),
    ...(depth > 0 ? [RequestOp.create({ requestTxn: txnUpTo(end, depth - 1) })] : []),
  ];
  return TxnRequest.create({ compare: [Compare.create(range)], success: operations, failure: operations });
}

test("a range that ends before it begins becomes an empty one, and every other range stays", () => {
  const rewrite = (end: string): Buffer => TxnRequest.encode(withoutInvertedRanges(txnUpTo(end)));
  for (const end of ["a", "\0\0"]) assert.deepEqual(rewrite(end), TxnRequest.encode(txnUpTo("m")));
  for (const end of ["", "\0", "m", "m\0", "z"]) assert.deepEqual(rewrite(end), TxnRequest.encode(txnUpTo(end)));
});
