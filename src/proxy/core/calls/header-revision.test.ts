import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb, mvccpb } from "../../../wire/protobuf/index.ts";
import { readRevision } from "./header-revision.ts";

const { RangeResponse, RangeStreamResponse, ResponseHeader } = etcdserverpb;
const kvs = [mvccpb.KeyValue.create({ key: Buffer.from("k"), modRevision: 7 })];
const toResponse = (revision: number) =>
  RangeResponse.create({ header: ResponseHeader.create({ clusterId: 2n ** 64n - 1n, memberId: 24n, revision }), kvs });

test("the revision is read from a response and from a part of a RangeStream, as the decoder reads it", () => {
  for (const revision of [0, 1, 127, 128, 2 ** 31, Number.MAX_SAFE_INTEGER]) {
    const rangeResponse = toResponse(revision);
    assert.equal(readRevision(RangeResponse.encode(rangeResponse)), revision);
    assert.equal(readRevision(RangeStreamResponse.encode(RangeStreamResponse.create({ rangeResponse }))), revision);
  }
});

test("a response without a header has no revision", () => {
  const rangeResponse = RangeResponse.create({ kvs, more: true });
  assert.equal(readRevision(RangeResponse.encode(rangeResponse)), 0);
  assert.equal(readRevision(RangeStreamResponse.encode(RangeStreamResponse.create({ rangeResponse }))), 0);
});

test("the start of a response has its whole revision or none", () => {
  const bytes = RangeResponse.encode(toResponse(2 ** 40 + 1));
  const found = new Set(Array.from(bytes, (_, end) => readRevision(bytes, 0, end)));
  assert.deepEqual([...found], [0, 2 ** 40 + 1]);
});
