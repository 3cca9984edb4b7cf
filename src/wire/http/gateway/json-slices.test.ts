// Large JSON is scanned, decoded and encoded in slices.
import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import { unlimitedReservation } from "../../../platform/base/index.ts";
import { SliceMeter } from "../../../platform/base/testing/slice-meter.ts";
import { type AnyCodec, etcdserverpb } from "../../protobuf/index.ts";
import { streamText } from "../stream-text.ts";
import { JsonValues } from "./json-values.ts";
import { RequestDecoder } from "./request-decoder.ts";
import { largeText } from "./response-text.ts";

const codec = etcdserverpb.TxnRequest as unknown as AnyCodec;
const items = 10_000;
const bodyOf = (json: string) => Readable.from([Buffer.from(json)]);

test("a large body is scanned 64 KiB at a time, even if it arrives at once", async () => {
  const clock = new SliceMeter();
  const json = `{"value":"${"a".repeat(1_000_000)}"}`;
  const memory = { cover: (bytes: number) => void clock.count(bytes - clock.workTotal), complete() {} };
  await new JsonValues(bodyOf(json), { valueBytesMax: json.length, clock, memory }).next();
  assert.deepEqual([clock.workTotal, clock.workMax], [json.length, 64 * 1024]);
});

// These are below 64 KiB, so that scanning does not yield.
for (const [name, json] of Object.entries({
  "a long list": `{"compare":[${Array(items).fill("{}")}]}`,
  "a long unknown field": `{"x":[${Array(items).fill(1)}]}`,
})) {
  test(`decoding ${name} yields every few hundred items`, async () => {
    const clock = new SliceMeter();
    const decoder = new RequestDecoder({ clock, receiveBytesMax: 1_000_000 });
    await decoder.messages({ body: bodyOf(json), memory: unlimitedReservation(), headers: new Map() }, codec).next();
    assert.ok(clock.yields >= items / 250, `${clock.yields} yields`);
  });
}

test("encoding a long list yields every few hundred items", async () => {
  const clock = new SliceMeter();
  const { Compare, TxnRequest } = etcdserverpb;
  const compare = Array(items).fill(Compare.create({ key: Buffer.alloc(30) }));
  await Array.fromAsync(largeText(codec, TxnRequest.encode(TxnRequest.create({ compare })), clock));
  assert.ok(clock.yields >= items / 500, `${clock.yields} yields`);
});

test("text output can be interrupted after each of its pieces, even an empty one", async () => {
  const clock = new SliceMeter();
  function* pieces(): Generator<string> {
    for (let n = 0; n < 100; n++) {
      clock.count();
      yield n % 2 === 0 ? "" : "a";
    }
  }
  assert.deepEqual(await Array.fromAsync(streamText(pieces(), clock)), ["a".repeat(50)]);
  assert.equal(clock.workMax, 1);
});
