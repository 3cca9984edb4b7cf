import assert from "node:assert/strict";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { fc } from "../../platform/base/testing/fast-check.ts";
import { testBudget } from "../../platform/base/testing/test-budget.ts";
import { MessageInput, requestCopies } from "./message-input.ts";
import { prefixBytes, writePrefix } from "./message-prefix.ts";
import { StatusCode, StatusError } from "./status.ts";

function setUp(maxBytes: number, { budgetBytes = 1e9, isGzipped = false } = {}) {
  const { call, clock } = testBudget(budgetBytes);
  const stream = {
    memory: call("input"),
    consumedBytes: 0,
    consume(bytes: number) {
      stream.consumedBytes += bytes;
    },
    expect() {},
  };
  const messages: Buffer[] = [];
  const outcome: { isCut?: boolean; error?: unknown } = {};
  const sink = {
    onMessage: (bytes: Buffer, start: number, end: number) =>
      void messages.push(Buffer.from(bytes.subarray(start, end))),
    onInputEnd: (isCut: boolean) => Object.assign(outcome, { isCut }),
    onInputError: (error: unknown) => Object.assign(outcome, { error }),
  };
  return { input: new MessageInput(sink, stream, { maxBytes, isGzipped }), messages, outcome, stream, call, clock };
}

function prefixed(message: Buffer): Buffer {
  const bytes = Buffer.alloc(prefixBytes + message.length);
  message.copy(bytes, writePrefix(bytes, 0, message.length));
  return bytes;
}

test("messages arrive unchanged, however they are split or paused, and only the first stays reserved", async () => {
  const message = fc
    .oneof(fc.nat(20), fc.nat(70_000))
    .chain((length) => fc.nat(255).map((byte) => Buffer.alloc(length, byte)));
  const cuts = fc.array(fc.tuple(fc.oneof(fc.nat(8), fc.nat(20_000)), fc.boolean()), { maxLength: 40 });
  await fc.assert(
    fc.property(fc.array(message, { maxLength: 5 }), cuts, (sent, sizes) => {
      const { input, messages, outcome, stream } = setUp(100_000);
      const body = Buffer.concat(sent.map(prefixed));
      let rest = body;
      for (const [size, isPaused] of [...sizes, [rest.length, true] as const]) {
        const chunk = Buffer.concat([Buffer.from("xy"), rest.subarray(0, size)]);
        if (isPaused) input.pause();
        else input.resume();
        input.push(chunk, 2, chunk.length);
        rest = rest.subarray(size);
      }
      input.end();
      assert.deepEqual({ ...outcome }, {});
      input.resume();
      assert.deepEqual([messages, outcome], [sent, { isCut: false }]);
      assert.deepEqual(
        [stream.consumedBytes, stream.memory.bytes],
        [body.length, requestCopies * (sent[0]?.length ?? 0)],
      );
    }),
  );
});

function statusOf({ outcome: { error } }: ReturnType<typeof setUp>): [StatusCode, string] {
  assert.ok(error instanceof StatusError);
  return [error.code, error.message];
}

test("compressed, unknown and too large messages are rejected by their prefix, with grpc-go's message", () => {
  const push = (hex: string): [StatusCode, string] => {
    const bytes = Buffer.from(hex, "hex");
    const [whole, cut] = [setUp(100), setUp(100)];
    whole.input.push(bytes, 0, bytes.length);
    for (let at = 0; at < bytes.length; at++) cut.input.push(bytes, at, at + 1);
    assert.deepEqual(statusOf(cut), statusOf(whole));
    return statusOf(whole);
  };
  assert.deepEqual(push("0100000000"), [
    StatusCode.internal,
    "grpc: compressed flag set with identity or empty encoding",
  ]);
  assert.deepEqual(push("0700000000"), [StatusCode.internal, "grpc: received unexpected payload format 7"]);
  assert.deepEqual(push("0000000065"), [
    StatusCode.resourceExhausted,
    "grpc: received message larger than max (101 vs. 100)",
  ]);
  assert.deepEqual(push("00ffffffff"), [
    StatusCode.resourceExhausted,
    "grpc: received message larger than max (4294967295 vs. 100)",
  ]);
});

test("compressed messages are decompressed, up to the allowed size", () => {
  const packedOf = (text: string): Buffer => {
    const bytes = prefixed(gzipSync(text));
    bytes[0] = 1;
    return bytes;
  };
  const receive = (bytes: Buffer) => {
    const setup = setUp(100, { isGzipped: true });
    for (let at = 0; at < bytes.length; at++) setup.input.push(bytes, at, at + 1);
    return setup;
  };
  const sent = Buffer.concat([packedOf("one"), prefixed(Buffer.from("plain")), packedOf("two")]);
  assert.deepEqual(receive(sent).messages.map(String), ["one", "plain", "two"]);
  assert.deepEqual(statusOf(receive(packedOf("x".repeat(101)))), [
    StatusCode.resourceExhausted,
    "grpc: message after decompression larger than max (101 vs. 100)",
  ]);
  assert.equal(statusOf(receive(packedOf("three").fill(0, 7)))[0], StatusCode.internal);
});

test("a message without room is not consumed until there is some", async () => {
  const { input, messages, outcome, stream, call, clock } = setUp(100_000, { budgetBytes: 400_000 });
  const other = call("other", 290_000);
  const bytes = prefixed(Buffer.alloc(50_000));
  input.push(bytes, 0, bytes.length);
  input.end();
  assert.deepEqual([stream.consumedBytes, messages.length], [prefixBytes, 0]);
  other.close();
  await clock.yield();
  assert.deepEqual([stream.consumedBytes, messages.length, outcome], [bytes.length, 1, { isCut: false }]);
});

test("a message for which no room is found fails with too many requests", async () => {
  const { input, outcome, call, clock } = setUp(100_000, { budgetBytes: 400_000 });
  call("other", 290_000);
  input.push(prefixed(Buffer.alloc(50_000)), 0, 100);
  await clock.advance(10_000);
  assert.match(String(outcome.error), /too many requests/);
});

test("a message that is sent in part counts as stalled", () => {
  const { input, stream } = setUp(100_000);
  const bytes = prefixed(Buffer.alloc(100));
  for (const [start, end] of [
    [0, 5],
    [5, 50],
    [50, 105],
  ] as const) {
    input.push(bytes, start, end);
    assert.equal(stream.memory.stalledSinceMs, end < 105 ? 0 : undefined);
  }
});

test("a backlog of lease renewals is read while the budget is full, but a larger message waits", () => {
  const { input, messages, stream, call } = setUp(100_000, { budgetBytes: 2_000_000 });
  for (let n = 0; n < 20; n++) call("heavy", 90_000);
  stream.memory.isEssential = true;
  const renewals = Array<Buffer>(1_000).fill(Buffer.alloc(11));
  input.pause();
  for (const frame of [...renewals, Buffer.alloc(20_000)].map(prefixed)) input.push(frame, 0, frame.length);
  input.resume();
  assert.equal(messages.length, renewals.length);
});
