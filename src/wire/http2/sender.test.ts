// What a client gets beside bulk data that it reads slowly. The order of bytes decides, never the time.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setImmediate as nextTick } from "node:timers/promises";
import { defaultFrameBytes, Flag, FrameType, initialWindowBytes, SettingId } from "./frame.ts";
import { type Http2Limits, http2Limits } from "./limits.ts";
import type { Http2Stream } from "./stream.ts";
import { frame, type RawClient, uint32Bytes } from "./testing/raw-client.ts";
import { serveRaw } from "./testing/serve-raw.ts";

const endAll = Flag.endHeaders | Flag.endStream;
const list = Buffer.alloc(5_000_000);
const event = Buffer.alloc(300);
const wideWindowBytes = 2 ** 30;

interface Options {
  readonly streams: number;
  /** The connection's window. */
  readonly windowBytes: number;
  readonly limits?: Partial<Http2Limits>;
}

/** Streams whose responses have begun. */
async function open(t: TestContext, { streams, windowBytes, limits = {} }: Options) {
  const { client, handler } = serveRaw({ limits });
  t.after(() => client.hangUp());
  client.begin([[SettingId.initialWindowSize, wideWindowBytes]]);
  if (windowBytes > initialWindowBytes) grant(client, windowBytes - initialWindowBytes);
  for (let n = 0; n < streams; n++) client.write(client.headersFrame(2 * n + 1, endAll));
  await client.settled();
  for (const { stream } of handler.requests) stream.sendHeaders([[":status", "200"]]);
  await client.settled();
  return { client, handler, streams: handler.requests.map(({ stream }) => stream) };
}

function grant(client: RawClient, bytes: number): void {
  client.write(frame(FrameType.windowUpdate, 0, 0, uint32Bytes(bytes)));
}

/** Lets the server write all that it wants to. */
async function runServer(): Promise<void> {
  for (let n = 0; n < 20; n++) await nextTick();
}

/** The bytes of DATA that arrive before the stream's first. */
async function countBytesBefore(client: RawClient, { id }: Http2Stream): Promise<number> {
  const first = await client.frameOf(FrameType.data, id);
  const before = client.received.slice(0, client.received.indexOf(first));
  return before.reduce((sum, { type, payload }) => sum + (type === FrameType.data ? payload.length : 0), 0);
}

const senders = {
  pieces: (stream: Http2Stream) => stream.sendPieces([event]),
  "in place": (stream: Http2Stream) =>
    stream.sendInPlace({
      value: event,
      length: event.length,
      writer: { write: (value, bytes, at) => void value.copy(bytes, at) },
    }),
};

for (const [how, send] of Object.entries(senders)) {
  test(`a small message (${how}) waits for one tick's bulk data in the socket, however many lists run`, async (t) => {
    const { client, streams } = await open(t, { streams: 101, windowBytes: wideWindowBytes });
    const watch = streams.pop()!;
    client.stopReading();
    for (const stream of streams) stream.sendPieces([list]);
    await runServer();
    send(watch);
    await runServer();
    client.resumeReading();
    const before = await countBytesBefore(client, watch);
    assert.ok(before <= http2Limits.turnBytes + client.serverSide.writableHighWaterMark, `${before} bytes`);
  });

  test(`a small message (${how}) is the first to use a window that bulk data had used up`, async (t) => {
    const { client, streams } = await open(t, { streams: 11, windowBytes: initialWindowBytes });
    const watch = streams.pop()!;
    for (const stream of streams) stream.sendPieces([list]);
    await runServer();
    send(watch);
    grant(client, wideWindowBytes);
    assert.equal(await countBytesBefore(client, watch), initialWindowBytes);
  });
}

test("small messages leave a part of the window to bulk data, and all of them arrive", async (t) => {
  const { client, streams } = await open(t, { streams: 202, windowBytes: initialWindowBytes });
  const [first, bulk, ...watches] = streams as [Http2Stream, Http2Stream, ...Http2Stream[]];
  first.sendPieces([list.subarray(0, initialWindowBytes)]);
  bulk.sendPieces([list]);
  for (const watch of watches) watch.sendPieces([event]);
  grant(client, defaultFrameBytes);
  await runServer();
  assert.ok(client.received.some(({ type, streamId }) => type === FrameType.data && streamId === bulk.id));
  grant(client, wideWindowBytes);
  for (const { id } of watches) assert.deepEqual((await client.frameOf(FrameType.data, id)).payload, event);
});

test("requests are read while bulk data waits for the client", async (t) => {
  const { client, handler, streams } = await open(t, { streams: 1, windowBytes: wideWindowBytes });
  client.stopReading();
  streams[0]!.sendPieces([list]);
  await runServer();
  client.write(client.headersFrame(3, endAll));
  await runServer();
  assert.equal(handler.requests.length, 2);
});

test("a congested connection is read again if output is written while its socket drains", async (t) => {
  const limits = { socketBytes: 200_000 };
  const { client, streams } = await open(t, { streams: 2, windowBytes: wideWindowBytes, limits });
  const socket = client.serverSide;
  client.stopReading();
  streams[0]!.sendPieces([list.subarray(0, 400_000)]);
  await runServer();
  assert.ok(socket.isPaused());
  for (; socket.writableLength > limits.socketBytes; await nextTick()) client.readBuffered();
  assert.ok(socket.writableLength > 0);
  streams[1]!.finish();
  await runServer();
  client.resumeReading();
  await runServer();
  assert.ok(!socket.isPaused());
  await client.settled();
});

test("small messages for a stalled client do not each retain a slab of the buffer pool", async (t) => {
  const { streams } = await open(t, { streams: 1, windowBytes: initialWindowBytes });
  const watch = streams[0]!;
  watch.sendPieces([Buffer.alloc(2 * initialWindowBytes)]);
  for (let n = 0; n < 100; n++) {
    senders["in place"](watch);
    // Other responses use up the slab.
    for (let part = 0; part < 4; part++) Buffer.allocUnsafe(Buffer.poolSize / 4);
  }
  const retained = new Set(watch.queue.map((piece) => (piece as Buffer).buffer));
  assert.ok(watch.queue.length > 100);
  assert.ok([...retained].reduce((sum, { byteLength }) => sum + byteLength, 0) < 10 * Buffer.poolSize);
});
