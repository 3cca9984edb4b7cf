// The client side against the server of this module, over a pair of streams in memory; and against servers that break
// the rules.
import assert from "node:assert/strict";
import { type Duplex, duplexPair } from "node:stream";
import { test } from "node:test";
import type { Clock } from "../../platform/base/index.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { RealClock } from "../../platform/host/index.ts";
import { Http2ClientConnection } from "./client-connection.ts";
import { ErrorCode } from "./error-code.ts";
import { type Http2Limits, http2Limits } from "./limits.ts";
import type { RequestHandler } from "./requests.ts";
import type { ResponseHead } from "./response-head.ts";
import { Http2Server } from "./server.ts";
import { encodeSettings } from "./settings.ts";
import type { Http2Stream } from "./stream.ts";
import { Flag, FrameType, frame, uint32Bytes } from "./testing/raw-client.ts";
import { echo, RecordingHandler } from "./testing/recording-handler.ts";

const clock = new RealClock();
const post = [
  [":method", "POST"],
  [":scheme", "http"],
  [":path", "/"],
  [":authority", "test"],
] as const;

function connect(socket: Duplex, options: { clock: Clock; limits: Http2Limits } = { clock, limits: http2Limits }) {
  const ready = Promise.withResolvers<void>();
  const closed = Promise.withResolvers<void>();
  const reasons: string[] = [];
  const connection = new Http2ClientConnection(socket, {
    ...options,
    onReady: ready.resolve,
    onLeaving: (reason) => reasons.push(reason),
    onClosed: closed.resolve,
  });
  return { connection, ready: ready.promise, closed: closed.promise, reasons };
}

async function serve(handler: RequestHandler, maxConcurrentStreams = 100) {
  const [near, far] = duplexPair();
  const server = new Http2Server({ clock, handler, maxConcurrentStreams });
  server.accept(far);
  const client = connect(near);
  await client.ready;
  return { ...client, server };
}

/** One request, recorded. `consumes`: reads the response. */
function send(connection: Http2ClientConnection, { consumes = true } = {}) {
  const ended = Promise.withResolvers<ErrorCode | undefined>();
  const heads: ResponseHead[] = [];
  const seen = { heads, body: 0, stream: undefined as Http2Stream | undefined };
  const stream = connection.request(
    post,
    {
      onHead(head, isLast) {
        heads.push(head);
        if (isLast) ended.resolve(undefined);
      },
      onData(_bytes, start, end, isLast) {
        seen.body += end - start;
        if (consumes) stream.consume(end - start);
        if (isLast) ended.resolve(undefined);
      },
      onReset: ended.resolve,
      onTrailers() {},
      onDrain() {},
    },
    false,
  );
  return { stream, seen, ended: ended.promise };
}

test("bodies larger than all windows pass in both directions", async () => {
  const { connection, server } = await serve(new RecordingHandler(echo));
  const body = Buffer.alloc(3 * http2Limits.streamWindowBytes, "x");
  const asked = [send(connection), send(connection)];
  for (const { stream } of asked) {
    stream.sendPieces([body]);
    stream.finish();
  }
  for (const { ended, seen } of asked) {
    assert.equal(await ended, undefined);
    assert.equal(seen.body, body.length);
    assert.equal(seen.heads[0]?.status, 200);
  }
  assert.equal(connection.openStreams, 0);
  await server.stop();
});

test("a response that is not read stays within its window, and others continue", async () => {
  const large = Buffer.alloc(4 * http2Limits.streamWindowBytes);
  const handler = new RecordingHandler(({ stream }) => {
    stream.sendHeaders([[":status", "200"]]);
    stream.sendPieces([large]);
    stream.finish();
  });
  const { connection, server } = await serve(handler);
  const slow = send(connection, { consumes: false });
  slow.stream.finish();
  const quick = send(connection);
  quick.stream.finish();
  assert.equal(await quick.ended, undefined);
  assert.equal(quick.seen.body, large.length);
  assert.equal(slow.seen.body, http2Limits.streamWindowBytes);
  await server.stop();
  assert.notEqual(await slow.ended, undefined);
});

test("the server's limit of streams is respected, less one", async () => {
  const { connection, server } = await serve(new RecordingHandler(), 3);
  send(connection);
  assert.equal(connection.hasRoom, true);
  send(connection);
  assert.equal(connection.hasRoom, false);
  await server.stop();
});

test("a request that was not sent before the connection ended counts as refused", async () => {
  const { connection, closed, server, reasons } = await serve(new RecordingHandler());
  const sent = send(connection);
  await new Promise((resolve) => setImmediate(resolve));
  const unsent = send(connection);
  connection.destroy("the test cuts it");
  assert.equal(await unsent.ended, ErrorCode.refusedStream);
  assert.equal(await sent.ended, ErrorCode.connectError);
  await closed;
  assert.deepEqual(reasons, ["the test cuts it"]);
  await server.stop();
});

const settings = frame(FrameType.settings, 0, 0, encodeSettings([]));
const goAway = (lastStreamId: number) =>
  frame(FrameType.goAway, 0, 0, Buffer.concat([uint32Bytes(lastStreamId), uint32Bytes(0)]));

test("requests after the last stream ID in the server's GOAWAY count as refused", async () => {
  const [near, far] = duplexPair();
  far.resume();
  const { connection, ready, reasons } = connect(near);
  far.write(settings);
  await ready;
  const [first, second] = [send(connection), send(connection)];
  far.write(goAway(first.stream.id));
  assert.equal(await second.ended, ErrorCode.refusedStream);
  assert.equal(connection.hasRoom, false);
  assert.deepEqual(reasons, ["the server is going away"]);
  far.write(frame(FrameType.rstStream, 0, first.stream.id, uint32Bytes(ErrorCode.cancel)));
  assert.equal(await first.ended, ErrorCode.cancel);
});

const violations: Record<string, Buffer> = {
  "no SETTINGS": frame(FrameType.ping, 0, 0, Buffer.alloc(8)),
  "a stream that was never opened": Buffer.concat([settings, frame(FrameType.data, 0, 99, Buffer.alloc(1))]),
  "a push": Buffer.concat([settings, frame(FrameType.pushPromise, 0, 1, Buffer.alloc(4))]),
  "CONTINUATION without HEADERS": Buffer.concat([
    settings,
    frame(FrameType.continuation, Flag.endHeaders, 1, Buffer.alloc(1)),
  ]),
  "half a PING": Buffer.concat([settings, frame(FrameType.ping, 0, 0, Buffer.alloc(4))]),
  "something else": Buffer.from("HTTP/1.1 400 Bad Request\r\n\r\n"),
};

for (const [name, bytes] of Object.entries(violations)) {
  test(`the connection ends when a server sends ${name}`, async () => {
    const [near, far] = duplexPair();
    far.resume();
    const { closed, reasons } = connect(near);
    far.write(bytes);
    await closed;
    assert.match(reasons[0]!, /the server violated HTTP\/2/);
  });
}

test("data before the response's head resets only that stream", async () => {
  const [near, far] = duplexPair();
  far.resume();
  const { connection, ready } = connect(near);
  far.write(settings);
  await ready;
  const { stream, ended } = send(connection);
  far.write(frame(FrameType.data, 0, stream.id, Buffer.alloc(1)));
  assert.equal(await ended, ErrorCode.protocolError);
  assert.equal(connection.hasRoom, true);
});

test("a burst of resets is delayed, so that the server keeps the connection", async () => {
  const manual = new ManualClock();
  const limits = { ...http2Limits, resetBurst: 10, resetsPerSecond: 4 };
  const handler = new RecordingHandler(echo);
  const [near, far] = duplexPair();
  const server = new Http2Server({ clock: manual, handler, limits });
  server.accept(far);
  const { connection, ready, reasons } = connect(near, { clock: manual, limits });
  await ready;
  for (let n = 0; n < 30; n++) send(connection).stream.reset(ErrorCode.cancel);
  const resetsAfterRoundTrip = async (): Promise<number> => {
    const { stream, ended } = send(connection);
    stream.finish();
    assert.equal(await ended, undefined);
    return handler.requests.filter(({ reset }) => reset !== undefined).length;
  };
  assert.equal(await resetsAfterRoundTrip(), 5);
  for (let seconds = 0; seconds < 13; seconds++) {
    await manual.advance(1_000);
    await resetsAfterRoundTrip();
  }
  assert.equal(await resetsAfterRoundTrip(), 30);
  assert.deepEqual(reasons, []);
  await server.stop();
});
