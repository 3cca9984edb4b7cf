import assert from "node:assert/strict";
import { PassThrough, Readable } from "node:stream";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { type AnyCodec, etcdserverpb } from "../../protobuf/index.ts";
import { RequestDecoder } from "./request-decoder.ts";

const codec = etcdserverpb.TxnRequest as unknown as AnyCodec;
const compares = (count: number): string => `{"compare":[${Array(count).fill("{}")}]}`;
const decode = (decoder: RequestDecoder, json: string) =>
  decoder.messages(Readable.from([Buffer.from(json)]), codec).next();

test("a request with more list items than its message could hold is rejected while it is decoded", async () => {
  const decoder = new RequestDecoder({ clock: new ManualClock(), receiveBytesMax: 1_000 });
  assert.equal((await decode(decoder, compares(500))).value?.length, 1_000);
  await assert.rejects(decode(decoder, compares(501)), /its lists have more than 500 items/);
});

test("only two large requests are decoded at a time", async () => {
  const manual = new ManualClock();
  let [nowMs, paused, pausedMax] = [0, 0, 0];
  // The clock advances on every read, so each decoder pauses at every step.
  const clock = Object.assign(new ManualClock(), {
    monotonicMs: () => ++nowMs * 10,
    async yield() {
      const isDecoding = nowMs > 0;
      if (isDecoding) pausedMax = Math.max(pausedMax, ++paused);
      await manual.yield();
      if (isDecoding) paused--;
    },
  });
  const decoder = new RequestDecoder({ clock, receiveBytesMax: 1_000_000 });
  const json = `{${" ".repeat(300_000)}${compares(5_000).slice(1)}`;
  await Promise.all(Array.from({ length: 6 }, () => decode(decoder, json)));
  assert.equal(pausedMax, 2);
});

test("large requests beyond the buffer limit are rejected until another one ends, and small ones never", async () => {
  const clock = new ManualClock();
  const decoder = new RequestDecoder({ clock, receiveBytesMax: 1_000_000, bufferedBytesMax: 150_000 });
  const start = `{${" ".repeat(100_000)}`;
  const body = new PassThrough();
  const unfinished = decoder.messages(body, codec).next();
  body.write(start);
  await clock.yield();
  await clock.yield();
  await assert.rejects(decode(decoder, `${start}}`), /too many requests/);
  assert.equal((await decode(decoder, "{}")).value?.length, 0);
  body.destroy(new Error("disconnected"));
  await assert.rejects(unfinished, /disconnected/);
  assert.equal((await decode(decoder, `${start}}`)).value?.length, 0);
});
