import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../platform/base/testing/fast-check.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import type { MessageEncoder } from "../../wire/grpc/index.ts";
import { etcdserverpb, mvccpb } from "../../wire/protobuf/index.ts";
import type { DeleteRangeResult, OperationResult, Payload, PutResult, RangeResult, TxnResult } from "../core/index.ts";
import { createPacer } from "../core/testing/pacer.ts";
import { deleteRangeResponse, type HeaderStamp, putResponse, rangeResponse, txnResponse } from "./kv-encoding.ts";
import { ResponseSource } from "./response-source.ts";
import { readSource } from "./testing/read-source.ts";

const { DeleteRangeResponse, PutResponse, RangeResponse, TxnResponse } = etcdserverpb;
const { ResponseHeader, ResponseOp } = etcdserverpb;

// Generated codecs encode messages, the appliance's encode results: each result comes with the message that it must
// equal on the wire.

interface Made<Result, Message> {
  readonly result: Result;
  readonly message: Message;
}

const count = fc.oneof(fc.constantFrom(0, 1, 127, 128, 2 ** 32, 2 ** 53 - 1), fc.nat());
const bytes = fc.uint8Array({ maxLength: 300 }).map((array) => Buffer.from(array));

const pair: fc.Arbitrary<Made<Payload, mvccpb.KeyValue>> = fc
  .record({
    key: bytes,
    value: bytes,
    createRevision: count,
    modRevision: count,
    version: count,
    lease: fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
    before: fc.nat(20),
  })
  .map(({ before, ...fields }) => {
    const message = mvccpb.KeyValue.create(fields);
    const encoded = mvccpb.KeyValue.encode(message);
    // Payloads are parts of a page.
    const page = Buffer.concat([Buffer.alloc(before, 7), encoded, Buffer.alloc(5, 9)]);
    return { result: { bytes: page, start: before, end: before + encoded.length }, message };
  });
const pairs = fc.array(pair, { maxLength: 5 });

const range: fc.Arbitrary<Made<RangeResult, etcdserverpb.RangeResponse>> = fc
  .record({ pairs, more: fc.boolean(), count, revision: count })
  .map((made) => {
    const { more, revision } = made;
    const payloads = made.pairs.map(({ result }) => result);
    const kvs = made.pairs.map(({ message }) => message);
    return {
      result: { kind: "range", revision, payloads, more, count: made.count },
      message: RangeResponse.create({ kvs, more, count: made.count }),
    };
  });

const put: fc.Arbitrary<Made<PutResult, etcdserverpb.PutResponse>> = fc
  .record({ previous: fc.option(pair, { nil: undefined }), revision: count })
  .map(({ previous, revision }) => ({
    result: { kind: "put", revision, previous: previous?.result },
    message: PutResponse.create(previous === undefined ? {} : { prevKv: previous.message }),
  }));

const deleteRange: fc.Arbitrary<Made<DeleteRangeResult, etcdserverpb.DeleteRangeResponse>> = fc
  .record({ pairs, deleted: count, revision: count })
  .map(({ deleted, revision, ...made }) => ({
    result: { kind: "deleteRange", revision, deleted, previous: made.pairs.map(({ result }) => result) },
    message: DeleteRangeResponse.create({ deleted, prevKvs: made.pairs.map(({ message }) => message) }),
  }));

/** Parts of a transaction have their own header with only a revision; that of a nested transaction is empty. */
function withRevision<Message extends object>(
  { result, message }: Made<OperationResult, Message>,
  field: keyof etcdserverpb.ResponseOp,
): Made<OperationResult, etcdserverpb.ResponseOp> {
  const revision = result.kind === "txn" ? 0 : result.revision;
  const header = ResponseHeader.create({ revision });
  return { result, message: ResponseOp.create({ [field]: { ...message, header } }) };
}

const { txn } = fc.letrec<{ txn: Made<TxnResult, etcdserverpb.TxnResponse> }>((tie) => ({
  txn: fc
    .record({
      succeeded: fc.boolean(),
      revision: count,
      // Several operations may share one result.
      times: fc.integer({ min: 1, max: 3 }),
      operations: fc.array(
        fc.oneof(
          { depthSize: "small" },
          range.map((made) => withRevision(made, "responseRange")),
          put.map((made) => withRevision(made, "responsePut")),
          deleteRange.map((made) => withRevision(made, "responseDeleteRange")),
          tie("txn").map((made) => withRevision(made, "responseTxn")),
        ),
        { maxLength: 4 },
      ),
    })
    .map(({ operations, times, ...made }) => ({
      ...made,
      operations: operations.flatMap((operation) => Array(times).fill(operation)),
    }))
    .map(({ succeeded, revision, operations }) => ({
      result: { kind: "txn", revision, succeeded, responses: operations.map(({ result }) => result) },
      message: TxnResponse.create({ succeeded, responses: operations.map(({ message }) => message) }),
    })),
}));

const head = fc
  .record({
    clusterId: fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }),
    memberId: fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }),
    raftTerm: count,
  })
  .map(({ clusterId, memberId, raftTerm }) => ({
    stamp: (revision: number): HeaderStamp => ({
      identity: ResponseHeader.encode(ResponseHeader.create({ clusterId, memberId })),
      revision,
      raftTerm,
    }),
    message: (revision: number) => ResponseHeader.create({ clusterId, memberId, revision, raftTerm }),
  }));

function encodeResponse<Result>(
  encoder: MessageEncoder<{ header: HeaderStamp | undefined; result: Result }>,
  response: { header: HeaderStamp | undefined; result: Result },
): Buffer {
  const size = encoder.size(response);
  // With room before and after: a codec must not exceed the size that it announced.
  const into = Buffer.alloc(size + 8, 0xee);
  const start = encoder.writeBefore(response, into, size + 4);
  assert.equal(start, 4);
  assert.ok([...into.subarray(0, 4), ...into.subarray(size + 4)].every((byte) => byte === 0xee));
  return into.subarray(4, size + 4);
}

test("a range response is byte for byte that of the generated codec", async () => {
  await fc.assert(
    fc.property(range, head, ({ result, message }, { stamp, message: header }) => {
      const wanted = RangeResponse.encode({ ...message, header: header(result.revision) });
      assert.deepEqual(encodeResponse(rangeResponse, { header: stamp(result.revision), result }), wanted);
    }),
  );
});

test("a put response is byte for byte that of the generated codec", async () => {
  await fc.assert(
    fc.property(put, head, ({ result, message }, { stamp, message: header }) => {
      const wanted = PutResponse.encode({ ...message, header: header(result.revision) });
      assert.deepEqual(encodeResponse(putResponse, { header: stamp(result.revision), result }), wanted);
    }),
  );
});

test("a delete response is byte for byte that of the generated codec", async () => {
  await fc.assert(
    fc.property(deleteRange, head, ({ result, message }, { stamp, message: header }) => {
      const wanted = DeleteRangeResponse.encode({ ...message, header: header(result.revision) });
      assert.deepEqual(encodeResponse(deleteRangeResponse, { header: stamp(result.revision), result }), wanted);
    }),
  );
});

test("the response of a transaction, however nested, is byte for byte that of the generated codec", async () => {
  await fc.assert(
    fc.property(txn, head, ({ result, message }, { stamp, message: header }) => {
      const wanted = TxnResponse.encode({ ...message, header: header(result.revision) });
      assert.deepEqual(encodeResponse(txnResponse, { header: stamp(result.revision), result }), wanted);
    }),
  );
});

test("a response read in pieces of any size is the same", async () => {
  /** More than one slice. */
  const large = Buffer.alloc(30_000, 1);
  const largePair = { key: large, value: large, createRevision: 3, modRevision: 4, version: 2 };
  const message = mvccpb.KeyValue.create(largePair);
  const encoded = mvccpb.KeyValue.encode(message);
  const payload = { bytes: encoded, start: 0, end: encoded.length };
  const many = fc.nat(5).map((length) => Array.from({ length }, () => payload));
  const largeRange = fc
    .record({ payloads: many, more: fc.boolean(), count, revision: count })
    .map((fields): RangeResult => ({ kind: "range", ...fields }));
  const largeDelete = fc
    .record({ previous: many, deleted: count, revision: count })
    .map((fields): DeleteRangeResult => ({ kind: "deleteRange", ...fields }));
  const small = fc.oneof(range, put, deleteRange).map(({ result }) => result);
  const operations = fc.array(fc.oneof(small, largeRange, largeDelete), { maxLength: 6 });
  const flatTxn = fc
    .record({ responses: operations, succeeded: fc.boolean(), revision: count })
    .map((fields): TxnResult => ({ kind: "txn", ...fields }));
  const nestedTxn = fc
    .record({
      responses: fc.array(fc.oneof(small, flatTxn), { maxLength: 4 }),
      succeeded: fc.boolean(),
      revision: count,
    })
    .map((fields): TxnResult => ({ kind: "txn", ...fields }));
  const kinds = {
    range: { encoder: rangeResponse, codec: RangeResponse },
    deleteRange: { encoder: deleteRangeResponse, codec: DeleteRangeResponse },
    txn: { encoder: txnResponse, codec: TxnResponse },
  } as const;
  const results = fc.oneof(
    range.map(({ result }) => result),
    deleteRange.map(({ result }) => result),
    txn.map(({ result }) => result),
    largeRange,
    largeDelete,
    flatTxn,
    nestedTxn,
  );
  const pieces = fc.array(fc.integer({ min: 1, max: 100_000 }), { minLength: 1 });
  const kv = { pace: createPacer(new ManualClock()) };
  await fc.assert(
    fc.property(results, head, pieces, async (result, { stamp }, sizes) => {
      const { encoder, codec } = kinds[result.kind] as (typeof kinds)["txn"];
      const response = { header: stamp(result.revision), result: result as TxnResult };
      const whole = encodeResponse(encoder, response);
      const source = new ResponseSource(response, { length: whole.length, kv, onClose() {} });
      const pulled = codec.decode(await readSource(source, sizes));
      assert.deepEqual(codec.encode(pulled), whole);
    }),
  );
});
