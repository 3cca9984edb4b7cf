import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../../platform/base/testing/fast-check.ts";
import { callLimits } from "../limits.ts";
import { MessageSplitter } from "./message-splitter.ts";

function framed(length: number): Buffer {
  const bytes = Buffer.alloc(5 + length, length % 251);
  bytes[0] = 0;
  bytes.writeUInt32BE(length, 1);
  return bytes;
}

/** Everything that comes out, and what came as whole messages. */
function split(body: Buffer, cuts: readonly number[]): { all: Buffer; messages: Buffer[] } {
  const pieces: Buffer[] = [];
  const messages: Buffer[] = [];
  const splitter = new MessageSplitter({
    onMessage(bytes, start, end) {
      messages.push(bytes.subarray(start, end));
      pieces.push(bytes.subarray(start, end));
    },
    onPiece: (bytes, start, end) => pieces.push(bytes.subarray(start, end)),
  });
  const places = [0, ...cuts.map((cut) => cut % (body.length + 1)), body.length];
  places.sort((one, other) => one - other);
  for (let n = 1; n < places.length; n++) splitter.push(body, places[n - 1]!, places[n]!);
  assert.equal(splitter.isMidPiece, false);
  return { all: Buffer.concat(pieces), messages };
}

test("messages come out whole, however the body was cut", () => {
  fc.assert(
    fc.property(fc.array(fc.nat(300), { maxLength: 8 }), fc.array(fc.nat(3000), { maxLength: 12 }), (lengths, cuts) => {
      const messages = lengths.map(framed);
      const body = Buffer.concat(messages);
      assert.deepEqual(split(body, cuts), { all: body, messages });
    }),
  );
});

test("a message that is too long to be kept passes in pieces", () => {
  const long = framed(callLimits.followedBytesMax + 1);
  const body = Buffer.concat([framed(3), long, framed(4)]);
  for (const cuts of [[9], [10, 20], [13, 14, 500_000]]) {
    const { all, messages } = split(body, cuts);
    assert.ok(all.equals(body));
    assert.deepEqual(
      messages.map(({ length }) => length),
      [8, 9],
    );
  }
});
