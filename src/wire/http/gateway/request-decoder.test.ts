import assert from "node:assert/strict";
import { PassThrough, Readable } from "node:stream";
import { test } from "node:test";
import { unlimitedReservation } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { testBudget } from "../../../platform/base/testing/test-budget.ts";
import { type AnyCodec, etcdserverpb } from "../../protobuf/index.ts";
import { RequestDecoder } from "./request-decoder.ts";

const codec = etcdserverpb.TxnRequest as unknown as AnyCodec;
const compares = (count: number): string => `{"compare":[${Array(count).fill("{}")}]}`;
const decode = (decoder: RequestDecoder, json: string, memory = unlimitedReservation()) =>
  decoder.messages({ body: Readable.from([Buffer.from(json)]), memory, headers: new Map() }, codec).next();

test("a request with more list items than its message could hold is rejected while it is decoded", async () => {
  const decoder = new RequestDecoder({ clock: new ManualClock(), receiveBytesMax: 1_000 });
  assert.equal((await decode(decoder, compares(500)))?.length, 1_000);
  await assert.rejects(decode(decoder, compares(501)), /its lists have more than 500 items/);
});

test("only two large requests are decoded at a time", async () => {
  const manual = new ManualClock();
  let [nowMs, yields, paused, pausedMax] = [0, 0, 0, 0];
  // The clock advances on every read, so each decoder pauses at every step.
  const clock = Object.assign(new ManualClock(), {
    monotonicMs: () => ++nowMs * 10,
    async yield() {
      // Each of the six bodies is scanned first, with four pauses.
      const isDecoding = ++yields > 6 * 4;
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

test("a body is reserved by its declared length, and a large one waits until another one ends", async () => {
  const { budget, clock, call } = testBudget(600_000);
  const decoder = new RequestDecoder({ clock, receiveBytesMax: 1_000_000 });
  const body = new PassThrough();
  const headers = new Map([["content-length", "100000"]]);
  const unfinished = decoder.messages({ body, headers, memory: call("unfinished") }, codec).next();
  body.write("{");
  await clock.yield();
  assert.equal(budget.usedBytes, 300_000);
  const waiting = decode(decoder, `{${" ".repeat(100_000)}}`, call("large"));
  assert.equal((await decode(decoder, "{}", call("small")))?.length, 0);
  await clock.yield();
  assert.equal(budget.waitingCount, 1);
  body.destroy(new Error("disconnected"));
  await assert.rejects(unfinished, /disconnected/);
  assert.deepEqual([(await waiting)?.length, budget.usedBytes], [0, 0]);
});
