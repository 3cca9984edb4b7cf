// The output that clients do not read is limited over all streams of a server.
import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { testBudget } from "../../platform/base/testing/test-budget.ts";
import { ErrorCode } from "../http2/index.ts";
import { Flag, FrameType, frame, RawClient, uint32Bytes } from "../http2/testing/raw-client.ts";
import { type BidiCall, createGrpcServer, LocalCalls, Metadata, streaming } from "./index.ts";
import { rawMethod } from "./testing/raw-methods.ts";

const logger = { debug() {}, info() {}, warn() {}, error() {} };
const shape = rawMethod("/t.T/Stream");
/** 1,000 bytes with its prefix. */
const message = Buffer.alloc(995);

class Producer {
  readonly call: BidiCall<Buffer, Buffer>;
  drains = 0;

  constructor(call: BidiCall<Buffer, Buffer>) {
    this.call = call;
    call.onMessage(() => undefined);
    call.onDrain(() => this.drains++);
  }

  /** @returns how many messages it sent until it got backpressure */
  fill(): number {
    let count = 1;
    while (this.call.send(message)) count++;
    return count;
  }
}

function setUp() {
  const producers: Producer[] = [];
  const { budget, clock, call } = testBudget(1_000_000);
  const server = createGrpcServer({ clock, logger, budget, limits: { streamQueuedBytes: 9_500 } });
  server.addService([streaming(shape, (call) => void producers.push(new Producer(call)))]);
  /** A connection with closed windows, and streams 1, 3, 5 and so on. */
  const connect = async (streamCount: number) => {
    const client = new RawClient();
    server.accept(client.serverSide);
    client.beginShut();
    for (let n = 0; n < streamCount; n++) {
      client.write(
        client.headersFrame(2 * n + 1, Flag.endHeaders, [
          [":method", "POST"],
          [":scheme", "http"],
          [":path", shape.path],
          ["content-type", "application/grpc"],
        ]),
      );
    }
    await client.settled();
    const read = (id: number, bytes: number) => {
      client.write(frame(FrameType.windowUpdate, 0, id, uint32Bytes(bytes)));
      return client.settled();
    };
    return { client, read, producers: producers.splice(0) };
  };
  /** Another client takes what is needed to leave this much until `bytes` of the budget are used. */
  const leave = (freeBytes: number, bytes: number) => call("other", bytes - freeBytes - budget.usedBytes);
  return { connect, leave, clock, call };
}

test("beyond half of the budget a stream queues one message, and continues when its client reads", async () => {
  const { connect, leave } = setUp();
  const [stalled, reader] = [await connect(4), await connect(1)];
  leave(15_500, 500_000);
  assert.deepEqual(
    stalled.producers.map((producer) => producer.fill()),
    [10, 6, 1, 1],
  );
  const producer = reader.producers[0]!;
  assert.equal(producer.fill(), 1);
  await reader.read(1, 3_000);
  assert.equal(producer.drains, 1);
  assert.equal(producer.fill(), 3);

  const closed = new Promise<void>((resolve) => stalled.producers[3]!.call.onClosed(resolve));
  stalled.client.hangUp();
  await closed;
  // Another message, while the queue is below the limit again, must not cancel the `onDrain` that is owed.
  producer.call.send(message);
  await reader.read(1, 2_000);
  assert.equal(producer.drains, 2);
  assert.equal(producer.fill(), 10);
});

test("beyond the budget, the largest streams of the connection that does not read are reset", async () => {
  const { connect } = setUp();
  const [stalled, reader] = [await connect(4), await connect(1)];
  const producer = reader.producers[0]!;
  producer.call.send(Buffer.alloc(9_995));
  for (const [n, { call }] of stalled.producers.entries()) call.send(Buffer.alloc([400_000, 500_000, 200_000, 9][n]!));
  assert.equal(await stalled.client.resetCode(3), ErrorCode.internalError);
  assert.deepEqual(
    stalled.producers.map(({ call }) => call.isCancelled),
    [false, true, false, false],
  );
  await reader.read(1, 10_000);
  assert.deepEqual([producer.call.isCancelled, producer.drains], [false, 1]);
});

test("a stream that is not read is reset when another call waits for its memory, and one that is read is not", async () => {
  const { connect, clock, call } = setUp();
  const [stalled, reader] = [await connect(1), await connect(1)];
  stalled.producers[0]!.call.send(Buffer.alloc(300_000));
  reader.producers[0]!.call.send(Buffer.alloc(400_000));
  const granted = call("waiter").grow(200_000);
  for (let second = 0; second < 3; second++) {
    await reader.read(1, 100);
    await clock.advance(1_000);
  }
  await granted;
  assert.deepEqual([stalled.producers[0]!.call.isCancelled, reader.producers[0]!.call.isCancelled], [true, false]);
});

test("beyond half of the budget, local calls queue one response each", async () => {
  const producers: Producer[] = [];
  const calls = new LocalCalls([streaming(shape, (call) => void producers.push(new Producer(call)))], {
    clock: new ManualClock(),
    logger,
  });
  const peer = { remoteAddress: "a", localAddress: "b", isEncrypted: false, commonNames: [] };
  const { call } = testBudget(9 * message.length);
  const head = { metadata: new Metadata([]), timeoutMs: undefined, peer };
  const begin = () => calls.begin(shape.path, { ...head, memory: call("local") })!;
  const [stalled, reader] = [begin(), begin()];
  assert.deepEqual(
    producers.map((producer) => producer.fill()),
    [5, 1],
  );
  assert.deepEqual(await reader.next(), message);
  assert.equal(producers[1]!.drains, 1);
  stalled.cancel();
  assert.equal(producers[1]!.fill(), 4, "the response that it reads counts too");
});
