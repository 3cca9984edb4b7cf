import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../../platform/base/testing/fast-check.ts";
import { etcdserverpb, mvccpb } from "../../../wire/protobuf/index.ts";
import { encodeResponse, RevisionScanner, readEvents } from "./watch-messages.ts";

const bytes = fc.uint8Array({ maxLength: 300, size: "max" }).map((array) => Buffer.from(array));
const keyValue = fc
  .record({ key: bytes, value: bytes, modRevision: fc.integer({ min: 1, max: 2 ** 50 }), lease: fc.bigInt(-5n, 5n) })
  .map((fields) => mvccpb.KeyValue.create(fields));
const event = fc
  .record({ kv: keyValue, prevKv: fc.option(keyValue, { nil: undefined }) })
  .map((fields) => mvccpb.Event.create(fields));

test("the last revision of a response is found without decoding it, in pieces of any size", async () => {
  const property = fc.property(
    fc.array(event, { minLength: 1 }),
    fc.integer({ min: 1, max: 500 }),
    (events, pieceBytes) => {
      const message = encodeResponse({
        header: etcdserverpb.ResponseHeader.create({ revision: 7 }),
        watchId: 3n,
        events,
      });
      const scanner = new RevisionScanner();
      for (let at = 0; at < message.length; at += pieceBytes) scanner.push(message.subarray(at, at + pieceBytes));
      const { modRevision } = events.at(-1)!.kv!;
      assert.deepEqual([scanner.lastRevision, readEvents(message)!.lastRevision], [modRevision, modRevision]);
    },
  );
  await fc.assert(property);
});

test("the start of a response shows the right first revision, or none", async () => {
  const property = fc.property(fc.array(event, { minLength: 1 }), fc.integer({ min: 10, max: 800 }), (events, end) => {
    const message = encodeResponse({ header: etcdserverpb.ResponseHeader.create({ revision: 7 }), events });
    const { key, modRevision } = events[0]!.kv!;
    const { firstRevision } = readEvents(message.subarray(0, end), true)!;
    if (firstRevision !== 0 || end > key.length + 30) assert.equal(firstRevision, modRevision);
  });
  await fc.assert(property);
});
