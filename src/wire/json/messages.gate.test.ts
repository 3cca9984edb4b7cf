// Reading and writing of messages. The comparison with upstream etcd's protojson is in test/server/json-gateway.
import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../platform/base/testing/fast-check.ts";
import { type AnyCodec, etcdserverpb, mvccpb, Reader, services } from "../protobuf/index.ts";
import { messageArbitrary } from "../protobuf/testing/arbitrary.ts";
import { JsonError } from "./json-error.ts";
import { messageText } from "./message-text.ts";
import { readMessage } from "./read-message.ts";
import { MessageWriter, writeMessage } from "./write-message.ts";

const { CompareTarget, PutRequest, RangeRequest, RangeResponse, TxnRequest } = etcdserverpb;

function read<T>(codec: T, text: string | Buffer): ReturnType<AnyCodec["create"]> {
  const reading = readMessage(codec as unknown as AnyCodec, Buffer.from(text as string));
  for (;;) {
    const step = reading.next();
    if (step.done) return step.value;
  }
}

function written(codec: unknown, message: unknown): string {
  const any = codec as AnyCodec;
  return [...writeMessage(any, any.encode(message as never))].join("");
}

test("every request round-trips", async () => {
  const requests = Object.values(services).flatMap((service) =>
    Object.values(service).map(({ request }) => request as unknown as AnyCodec),
  );
  for (const codec of new Set(requests)) {
    await fc.assert(
      fc.property(messageArbitrary(codec, { unknown: false }), (message) => {
        const again = read(codec, written(codec, message));
        assert.deepEqual(codec.encode(again), codec.encode(codec.decode(codec.encode(message))));
      }),
      { numRuns: 50 },
    );
  }
});

test("fields are accepted by both names, numbers quoted or not, and enums by name or number", () => {
  const wanted = RangeRequest.create({
    key: Buffer.from("a"),
    rangeEnd: Buffer.from([0xfb, 0xff]),
    limit: 100n,
    sortOrder: 1,
    sortTarget: 2,
  });
  const same = [
    '{"key":"YQ==","range_end":"+/8=","limit":100,"sort_order":"ASCEND","sort_target":"CREATE"}',
    '{"key":"YQ","rangeEnd":"-_8","limit":"1e2","sortOrder":1,"sortTarget":2.0,"other":[{"a":"b"}]}',
    '{ "key" : "\\u0059Q==" ,\n"rangeEnd":"+/8\\n=","limit":100.00,"revision":null,"sort_order":1,"sort_target":"CREATE"}',
  ];
  assert.deepEqual(read(RangeRequest, same[0]!), wanted);
  assert.deepEqual(read(RangeRequest, same[1]!), wanted);
  // Go skips line breaks in base64, but then accepts no padding.
  assert.throws(() => read(RangeRequest, same[2]!), JsonError);
  assert.deepEqual(read(RangeRequest, same[2]!.replace("\\n=", "=")), wanted);
});

test("an unknown enum name is ignored, as later versions may define it", () => {
  assert.deepEqual(read(RangeRequest, '{"sort_order":"SIDEWAYS"}'), RangeRequest.create());
});

const mistakes: readonly (readonly [unknown, string | Buffer, string])[] = [
  [PutRequest, "[]", "syntax error (line 1:1): unexpected token ["],
  [PutRequest, '{"key":"Zm9v!"}', '(line 1:8): invalid value for bytes field key: "Zm9v!"'],
  [PutRequest, '{"key":"YQ===="}', '(line 1:8): invalid value for bytes field key: "YQ===="'],
  [PutRequest, '{"key":"+_8="}', '(line 1:8): invalid value for bytes field key: "+_8="'],
  [PutRequest, '{"key":"",\n "é":1, "key":""}', '(line 2:9): duplicate field "key"'],
  [RangeRequest, '{"range_end":"","rangeEnd":""}', '(line 1:17): duplicate field "rangeEnd"'],
  [
    PutRequest,
    '{"lease":"9223372036854775808"}',
    '(line 1:10): invalid value for int64 field lease: "9223372036854775808"',
  ],
  [PutRequest, '{"lease":1.5}', "(line 1:10): invalid value for int64 field lease: 1.5"],
  [PutRequest, '{"prev_kv":1}', "(line 1:12): invalid value for bool field prevKv: 1"],
  [TxnRequest, '{"compare":[null]}', "syntax error (line 1:13): unexpected token null"],
  [
    TxnRequest,
    '{"compare":[{"version":1,"lease":2}]}',
    '(line 1:26): error parsing "lease", oneof etcdserverpb.Compare.target_union is already set',
  ],
  [PutRequest, Buffer.from('{"key":"\xff"}', "latin1"), "syntax error (line 1:8): invalid UTF-8 in string"],
  [PutRequest, '{"key":"\\ud800abcdefgh"}', 'syntax error (line 1:8): invalid escape code "abcdef" in string'],
  [PutRequest, '{"x":"\\ud800"}', "unexpected EOF"],
];

for (const [codec, text, wanted] of mistakes) {
  test(`${JSON.stringify(String(text))} is rejected with protojson's message`, () => {
    assert.throws(() => read(codec, text), { name: "JsonError", message: `proto: ${wanted}` });
  });
}

test("transactions may be nested as deeply as over gRPC", () => {
  const nested = (levels: number) => `${'{"success":[{"request_txn":'.repeat(levels)}{}${"}]}".repeat(levels)}`;
  assert.doesNotThrow(() => read(TxnRequest, nested(49)));
  assert.throws(() => read(TxnRequest, nested(5_000)), { message: "proto: exceeded max recursion depth" });
});

test("zero and empty fields are omitted, unless they have explicit presence", () => {
  assert.equal(written(RangeRequest, RangeRequest.create()), "{}");
  const compare = etcdserverpb.Compare.create({ target: CompareTarget.VERSION, version: 0n });
  assert.equal(written(etcdserverpb.Compare, compare), '{"version":"0"}');
});

test("a string is omitted only if it is empty", () => {
  const { Member } = etcdserverpb;
  for (const name of ["0", "false", '""']) {
    assert.equal(written(Member, Member.create({ name })), JSON.stringify({ name }));
  }
});

test("a large response is written in small pieces, in the field order of the .proto file", () => {
  const kvs = Array.from({ length: 5_000 }, (_, n) =>
    mvccpb.KeyValue.create({ key: Buffer.from(`key ${n}`), value: Buffer.alloc(20) }),
  );
  const parts = [
    RangeResponse.encode(RangeResponse.create({ more: true, count: 5_000 })),
    RangeResponse.encode(RangeResponse.create({ kvs })),
  ];
  const pieces = [...writeMessage(RangeResponse as unknown as AnyCodec, Buffer.concat(parts))];
  assert.ok(Math.max(...pieces.map((piece) => piece.length)) < 20_000);
  const text = pieces.join("");
  assert.match(text, /^\{"kvs":\[\{"key":"a2V5IDA=","value":"A+="\},/);
  assert.match(text, /\],"more":true,"count":"5000"\}$/);
  assert.equal(JSON.parse(text).kvs.length, 5_000);
});

test("a large message that arrives in slices of any size gives the same JSON as one that is converted whole", async () => {
  const { Event, KeyValue } = mvccpb;
  const keyValue = fc
    .record({ length: fc.oneof(fc.nat(50), fc.nat(200_000)), lease: fc.bigInt(0n, 2n ** 62n) })
    .map(({ length, lease }) => KeyValue.create({ key: Buffer.from("k"), value: Buffer.alloc(length, "xyz!"), lease }));
  const event = fc.record({ kv: keyValue, prevKv: keyValue }).map((fields) => Event.create(fields));
  const codec = etcdserverpb.WatchResponse as unknown as AnyCodec;
  await fc.assert(
    fc.property(fc.array(event, { maxLength: 4 }), fc.integer({ min: 500, max: 100_000 }), (events, sliceBytes) => {
      const { ResponseHeader, WatchResponse } = etcdserverpb;
      const header = ResponseHeader.create({ revision: 7 });
      const bytes = WatchResponse.encode(WatchResponse.create({ header, watchId: 3n, fragment: true, events }));
      const writer = new MessageWriter(codec, bytes.length);
      let text = "";
      for (let at = 0; at < bytes.length; at += sliceBytes) {
        for (const piece of writer.write(bytes.subarray(at, at + sliceBytes))) text += piece;
      }
      assert.equal(text, messageText(new Reader(bytes), codec));
    }),
  );
});

test("numbers with millions of digits are read without a hang", () => {
  const zeros = "0".repeat(2_000_000);
  assert.deepEqual(read(RangeRequest, `{"limit":1.${zeros}}`), read(RangeRequest, '{"limit":1}'));
  for (const number of [`1.${zeros}1`, `1${zeros}e-1`]) {
    assert.throws(() => read(RangeRequest, `{"limit":${number}}`), JsonError);
  }
});
