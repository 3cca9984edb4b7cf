import assert from "node:assert/strict";
import { test } from "node:test";
import { unlimitedReservation } from "../../../platform/base/index.ts";
import type { Http2Stream } from "../../../wire/http2/index.ts";
import { callLimits } from "../limits.ts";
import { RequestBuffer } from "./request-buffer.ts";

function prefix(length: number): Buffer {
  const bytes = Buffer.alloc(5);
  bytes.writeUInt32BE(length, 1);
  return bytes;
}

function setUp({ isSingle }: { readonly isSingle: boolean }) {
  const account = { consumedBytes: 0, memory: unlimitedReservation() };
  const client: Pick<Http2Stream, "memory" | "consume" | "expect"> = {
    expect() {},
    memory: account.memory,
    consume(bytes) {
      account.consumedBytes += bytes;
    },
  };
  const pieces: Buffer[] = [];
  const sink = {
    onRequestData: (bytes: Buffer, start: number, end: number) => void pieces.push(bytes.subarray(start, end)),
    onNoMemory: () => assert.fail("there is no limit"),
  };
  const buffer = new RequestBuffer(client as Http2Stream, sink, { isSingle });
  return { buffer, account, passed: () => Buffer.concat(pieces) };
}

const body = Buffer.concat([prefix(3), Buffer.from("abc"), prefix(0), prefix(300), Buffer.alloc(300, 7)]);
const messageEnds = [0, 8, 13, body.length];

for (const isSingle of [false, true]) {
  const rule = isSingle ? "a single request is passed on at its end" : "only complete messages are passed on";
  test(`${rule}, however the body is split, and the window is returned once`, () => {
    for (let step = 1; step <= body.length; step++) {
      const { buffer, account, passed } = setUp({ isSingle });
      for (let at = 0; at < body.length; at += step) {
        const end = Math.min(at + step, body.length);
        buffer.push(body, at, end, false);
        assert.equal(passed().length, isSingle ? 0 : messageEnds.findLast((one) => one <= end));
      }
      buffer.push(body, 0, 0, true);
      assert.deepEqual(passed(), body);
      assert.equal(account.memory.bytes, account.consumedBytes);
      buffer.consume(body.length);
      assert.deepEqual([account.memory.bytes, account.consumedBytes], [0, body.length]);
    }
  });
}

test("an oversized message is passed on at its prefix, so that the member can reject it", () => {
  const { buffer, passed } = setUp({ isSingle: true });
  const bytes = prefix(callLimits.bufferedMessageBytesMax + 1);
  buffer.push(bytes, 0, 2, false);
  buffer.push(bytes, 2, 5, false);
  assert.deepEqual(passed(), bytes);
});
