// The output that clients do not read is limited over all streams of a server.
import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { ErrorCode, type Http2Limits } from "../http2/index.ts";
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

function setUp(limits: Partial<Http2Limits>) {
  const producers: Producer[] = [];
  const server = createGrpcServer({ clock: new ManualClock(), logger, limits });
  server.addService([streaming(shape, (call) => void producers.push(new Producer(call)))]);
  /** A connection with closed windows, and streams 1, 3, 5 and so on. */
  return async (streamCount: number) => {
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
}

test("beyond the server's limit a stream queues one message, and continues when its client reads", async () => {
  const connect = setUp({ streamQueuedBytes: 9_500, serverBackpressureBytes: 15_500 });
  const [stalled, reader] = [await connect(4), await connect(1)];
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

test("beyond the second limit, streams with large messages are reset, but only on connections that do not read", async () => {
  const connect = setUp({ streamQueuedBytes: 9_500, serverQueuedBytes: 25_000 });
  const [stalled, reader] = [await connect(5), await connect(1)];
  const large = Buffer.alloc(9_995);
  for (const [n, { call }] of stalled.producers.entries()) call.send(n < 4 ? large : message);
  assert.equal(await stalled.client.resetCode(5), ErrorCode.internalError);
  assert.deepEqual(
    stalled.producers.map(({ call }) => call.isCancelled),
    [false, false, true, true, false],
  );
  const producer = reader.producers[0]!;
  producer.call.send(large);
  await reader.client.settled();
  await reader.read(1, 10_000);
  assert.deepEqual([producer.call.isCancelled, producer.drains], [false, 1]);
});

test("beyond their common limit, local calls queue one response each", async () => {
  const producers: Producer[] = [];
  const calls = new LocalCalls([streaming(shape, (call) => void producers.push(new Producer(call)))], {
    clock: new ManualClock(),
    logger,
    backpressureBytes: 4.5 * message.length,
  });
  const peer = { remoteAddress: "a", localAddress: "b", isEncrypted: false, commonNames: [] };
  const begin = () => calls.begin(shape.path, { metadata: new Metadata([]), timeoutMs: undefined, peer })!;
  const [stalled, reader] = [begin(), begin()];
  assert.deepEqual(
    producers.map((producer) => producer.fill()),
    [5, 1],
  );
  assert.deepEqual(await reader.next(), message);
  assert.equal(producers[1]!.drains, 1);
  stalled.cancel();
  assert.equal(producers[1]!.fill(), 5);
});
