// One client per limit, on virtual time: past the number the connection or stream ends with the documented error.
import assert from "node:assert/strict";
import { test } from "node:test";
import { testBudget } from "../../platform/base/testing/test-budget.ts";
import { ErrorCode } from "./error-code.ts";
import { Flag, FrameType, uint32 } from "./frame.ts";
import { type Http2Limits, http2Limits, withLimits } from "./limits.ts";
import { frame, postHead, type RawClient, uint32Bytes } from "./testing/raw-client.ts";
import { echo, RecordingHandler } from "./testing/recording-handler.ts";
import { type RawSetup, serveRaw } from "./testing/serve-raw.ts";

const endHeaders = Flag.endHeaders;
const endAll = Flag.endHeaders | Flag.endStream;
const none = Buffer.alloc(0);

function repeat(count: number, bytes: Buffer): Buffer {
  return Buffer.concat(Array.from({ length: count }, () => bytes));
}

async function isAlive(client: RawClient): Promise<boolean> {
  await client.settled();
  return !client.received.some(({ type }) => type === FrameType.goAway);
}

interface Flood {
  readonly what: string;
  readonly limits: Partial<Http2Limits>;
  readonly text: string;
  /** The limits allow a burst of three; one more is too many. */
  readonly begin?: (client: RawClient) => Buffer;
  readonly one: (client: RawClient, n: number) => Buffer;
}

const floods: readonly Flood[] = [
  {
    what: "rapid resets",
    limits: { resetBurst: 3, resetsPerSecond: 3 },
    text: "too many stream resets",
    one: (client, n) =>
      Buffer.concat([
        client.headersFrame(2 * n + 1, endHeaders),
        frame(FrameType.rstStream, 0, 2 * n + 1, uint32Bytes(ErrorCode.cancel)),
      ]),
  },
  {
    what: "requests cancelled before their response",
    limits: { cancelBurst: 3, cancelsPerSecond: 3 },
    text: "too many cancelled requests",
    one: (client, n) =>
      Buffer.concat([
        client.headersFrame(2 * n + 1, endAll),
        frame(FrameType.rstStream, 0, 2 * n + 1, uint32Bytes(ErrorCode.cancel)),
      ]),
  },
  {
    what: "resets that the client provokes",
    limits: { resetBurst: 3, resetsPerSecond: 3 },
    text: "too many stream resets",
    one: (client, n) =>
      Buffer.concat([
        client.headersFrame(2 * n + 1, endAll),
        frame(FrameType.windowUpdate, 0, 2 * n + 1, uint32Bytes(0)),
      ]),
  },
  {
    what: "malformed requests",
    limits: { resetBurst: 3, resetsPerSecond: 3 },
    text: "too many stream resets",
    one: (client, n) => client.headersFrame(2 * n + 1, endAll, [["a", "b"]]),
  },
  {
    what: "SETTINGS",
    limits: { controlBurst: 4, controlsPerSecond: 3 }, // one opens the connection
    text: "too many SETTINGS or PING frames",
    one: () => frame(FrameType.settings, 0, 0, none),
  },
  {
    what: "empty DATA",
    limits: { idleFrameBurst: 3, idleFramesPerSecond: 3 },
    text: "too many frames without effect",
    begin: (client) => client.headersFrame(1, endHeaders),
    one: () => frame(FrameType.data, 0, 1, none),
  },
  {
    what: "PRIORITY",
    limits: { idleFrameBurst: 3, idleFramesPerSecond: 3 },
    text: "too many frames without effect",
    one: () => frame(FrameType.priority, 0, 1, Buffer.alloc(5)),
  },
];

for (const { what, limits, text, begin, one } of floods) {
  test(`a flood of ${what} is rejected with ENHANCE_YOUR_CALM`, async () => {
    const { client, clock } = serveRaw({ limits });
    client.begin();
    if (begin !== undefined) client.write(begin(client));
    for (let n = 0; n < 3; n++) client.write(one(client, n));
    await new Promise(setImmediate);
    await clock.advance(1000); // at the sustained rate nothing happens
    for (let n = 3; n < 6; n++) client.write(one(client, n));
    await new Promise(setImmediate);
    assert.equal(
      client.received.some(({ type }) => type === FrameType.goAway),
      false,
    );
    client.write(one(client, 6), one(client, 7));
    const goAway = await client.goAway();
    assert.deepEqual([goAway.code, goAway.text], [ErrorCode.enhanceYourCalm, text]);
    await client.closed;
  });
}

test("streams reset after their response do not count as a flood", async () => {
  const limits = { resetBurst: 3, cancelBurst: 300, idleFrameBurst: 3 };
  const { client } = serveRaw(
    { limits },
    new RecordingHandler(({ stream }) => stream.sendHeaders([[":status", "200"]])),
  );
  client.begin();
  for (let n = 0; n < 100; n++) {
    client.write(client.headersFrame(2 * n + 1, endAll));
    await new Promise(setImmediate);
    const reset = frame(FrameType.rstStream, 0, 2 * n + 1, uint32Bytes(ErrorCode.cancel));
    // Twice, as when the response's end and the client's cancellation cross.
    client.write(reset, reset);
  }
  assert.equal(await isAlive(client), true);
  client.hangUp();
});

test("a flood of pings is rejected with ENHANCE_YOUR_CALM even if keepalive would allow it", async () => {
  const { client } = serveRaw({ limits: { controlBurst: 10 }, keepalive: { minTimeMs: 0, permitWithoutStream: true } });
  client.begin();
  client.write(repeat(12, frame(FrameType.ping, 0, 0, Buffer.alloc(8))));
  assert.equal((await client.goAway()).text, "too many SETTINGS or PING frames");
});

test("pings after sent data do not count as a flood: gRPC clients measure bandwidth with them", async () => {
  const { client } = serveRaw({ limits: { controlBurst: 10 } }, new RecordingHandler(echo));
  client.begin();
  for (let n = 0; n < 100; n++) {
    client.write(client.headersFrame(2 * n + 1, endAll), frame(FrameType.ping, 0, 0, Buffer.alloc(8)));
  }
  assert.equal(await isAlive(client), true);
  client.hangUp();
});

test("endless CONTINUATION frames are answered with ENHANCE_YOUR_CALM", async () => {
  const { client } = serveRaw();
  client.begin();
  client.write(client.headersFrame(1, 0));
  client.write(repeat(http2Limits.continuationFrames + 1, frame(FrameType.continuation, 0, 1, none)));
  const goAway = await client.goAway();
  assert.deepEqual([goAway.code, goAway.text], [ErrorCode.enhanceYourCalm, "too many CONTINUATION frames"]);
});

test("an endless header block is rejected with ENHANCE_YOUR_CALM", async () => {
  const { client } = serveRaw();
  client.begin();
  client.write(client.headersFrame(1, 0));
  client.write(repeat(9, frame(FrameType.continuation, 0, 1, Buffer.alloc(16_384))));
  assert.equal((await client.goAway()).text, "header block is too large");
});

test("an HPACK bomb costs no more than its block", async () => {
  const { client, handler } = serveRaw();
  client.begin();
  const seed = Buffer.concat([
    Buffer.from([0x40, 1, 0x61, 0x7f, 0x81, 0x1e]), // a literal "a" of 127 + 0xf01 bytes enters the table
    Buffer.alloc(127 + 0xf01, 0x78),
  ]);
  client.write(frame(FrameType.headers, endAll, 1, Buffer.concat([seed, Buffer.alloc(10_000, 0xbe)])));
  const head = await client.frameOf(FrameType.headers, 1);
  assert.deepEqual(client.fieldsOf(head), [":status: 431"]);
  assert.equal(handler.requests.length, 0);
  client.hangUp();
});

test("streams over the maximum are refused, and accepted again when others end", async () => {
  const { client, handler } = serveRaw({ maxConcurrentStreams: 2 });
  client.begin();
  for (const streamId of [1, 3, 5]) client.write(client.headersFrame(streamId, endAll));
  assert.equal(await client.resetCode(5), ErrorCode.refusedStream);
  echo(handler.requests[0]!);
  client.write(client.headersFrame(7, endAll));
  await client.settled();
  assert.equal(handler.requests.length, 3);
  client.hangUp();
});

test("headers, unconsumed input and queued output are charged to the budget until their stream closes", async () => {
  const { budget } = testBudget(1_000_000);
  const { client, handler } = serveRaw({ budget }, new RecordingHandler(() => {}, { consumes: false }));
  client.beginShut();
  client.write(client.headersFrame(1, endHeaders, [...postHead, ["large", "x".repeat(10_000)]]));
  await client.settled();
  const openBytes = budget.bytesOf("http");
  assert.ok(openBytes > 10_000);
  client.write(frame(FrameType.data, 0, 1, Buffer.alloc(5_000)));
  await client.settled();
  const { stream } = handler.requests[0]!;
  stream.consume(1_000);
  stream.sendHeaders([[":status", "200"]]);
  stream.sendPieces([Buffer.alloc(600)]);
  assert.equal(budget.bytesOf("http"), openBytes + 4_600);
  stream.reset(ErrorCode.cancel);
  assert.equal(budget.bytesOf("http"), 0);
  client.hangUp();
  await client.closed;
  assert.equal(budget.usedBytes, 0);
});

test("a stream's reservation has the time since which its queued output has not moved", async () => {
  const { budget, clock } = testBudget(1_000_000);
  const { client, handler } = serveRaw({ budget }, new RecordingHandler(() => {}));
  client.beginShut();
  client.write(client.headersFrame(1, endHeaders, postHead));
  await client.settled();
  const { stream } = handler.requests[0]!;
  stream.sendHeaders([[":status", "200"]]);
  const startMs = clock.monotonicMs();
  const times = [];
  for (const windowBytes of [0, 0, 500, 700]) {
    if (windowBytes === 0) stream.sendPieces([Buffer.alloc(600)]);
    else client.write(frame(FrameType.windowUpdate, 0, 1, uint32Bytes(windowBytes)));
    await client.settled();
    times.push(stream.memory.unsentSinceMs);
    await clock.advance(10);
  }
  assert.deepEqual(times, [startMs, startMs, startMs + 20, undefined]);
  client.hangUp();
});

test("a connection is closed at once if the budget has no room for it", async () => {
  const { client, server } = serveRaw({ budget: testBudget(10_000).budget });
  await client.closed;
  assert.equal(server.connectionCount, 0);
});

/** Advances the server's timers second by second while data in transit arrives. */
async function pass(setup: RawSetup, seconds: number): Promise<void> {
  await new Promise(setImmediate);
  await setup.clock.advance(seconds * 1000);
  await new Promise(setImmediate);
}

test("a silent socket is closed", async () => {
  const setup = serveRaw();
  await pass(setup, 9);
  assert.equal(setup.client.serverSide.destroyed, false);
  await pass(setup, 1);
  assert.equal(setup.client.serverSide.destroyed, true);
});

test("a socket with half a preface is closed", async () => {
  const setup = serveRaw();
  setup.client.write(Buffer.from("PRI * HTTP"));
  await pass(setup, 9);
  assert.equal(setup.client.serverSide.destroyed, false);
  await pass(setup, 1);
  assert.equal(setup.client.serverSide.destroyed, true);
});

test("a client that sends only the preface is disconnected", async () => {
  const setup = serveRaw();
  setup.client.write(Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
  await pass(setup, 10);
  assert.equal((await setup.client.goAway()).code, ErrorCode.settingsTimeout);
});

test("half a frame times out, an idle connection does not", async () => {
  const setup = serveRaw();
  setup.client.begin();
  await pass(setup, 3600);
  assert.equal(await isAlive(setup.client), true);
  setup.client.write(Buffer.from([0, 0, 8, FrameType.ping, 0, 0]));
  await pass(setup, 29);
  setup.client.write(Buffer.from([0, 0])); // one or two bytes do not count as progress
  await pass(setup, 1);
  assert.equal((await setup.client.goAway()).text, "timed out reading a frame");
});

test("half a header block times out", async () => {
  const setup = serveRaw();
  setup.client.begin();
  setup.client.write(setup.client.headersFrame(1, 0));
  await pass(setup, 30);
  assert.equal((await setup.client.goAway()).text, "timed out reading a frame");
});

test("a stream whose window stays closed with data pending is reset", async () => {
  const setup = serveRaw({}, new RecordingHandler(echo));
  const { client, handler } = setup;
  client.beginShut();
  client.write(client.headersFrame(1, endHeaders), frame(FrameType.data, 1, 1, Buffer.alloc(100)));
  await pass(setup, 200);
  client.write(frame(FrameType.windowUpdate, 0, 1, uint32Bytes(1)));
  await pass(setup, 299);
  assert.equal(handler.requests[0]?.reset, undefined);
  await pass(setup, 1);
  assert.equal(handler.requests[0]?.reset, ErrorCode.internalError);
  assert.equal(await client.resetCode(1), ErrorCode.internalError);
  assert.equal(await isAlive(client), true);
  client.hangUp();
});

for (const { stops, turnBytes, requests } of [
  { stops: "reading and pulling", turnBytes: 300_000, requests: 1 },
  // Bulk data then stays below the socket's limit.
  { stops: "pulling", turnBytes: 20_000, requests: 2 },
]) {
  test(`if a client does not read, the server stops ${stops}, then disconnects`, async () => {
    let pulledBytes = 0;
    const handler = new RecordingHandler(({ stream }) => {
      stream.sendHeaders([[":status", "200"]]);
      stream.sendSource({
        length: 1e9,
        pull(maxBytes) {
          pulledBytes += maxBytes;
          return Buffer.alloc(maxBytes);
        },
      });
      stream.finish();
    });
    const setup = serveRaw({ limits: { socketBytes: 120_000, turnBytes } }, handler);
    const { client } = setup;
    client.stopReading();
    client.begin([[4, 0x7fff_ffff]]);
    client.write(frame(FrameType.windowUpdate, 0, 0, uint32Bytes(0x7000_0000)));
    client.write(client.headersFrame(1, endAll));
    for (let n = 0; n < 20; n++) await new Promise(setImmediate);
    assert.ok(pulledBytes < 400_000, `${pulledBytes} bytes pulled`);
    client.write(client.headersFrame(3, endAll));
    await new Promise(setImmediate);
    assert.equal(handler.requests.length, requests);
    await pass(setup, 301);
    assert.equal(handler.requests[0]?.reset, ErrorCode.internalError);
    await pass(setup, 2);
    assert.equal(client.serverSide.destroyed, true);
  });
}

test("a client that does not disconnect after GOAWAY is cut off", async () => {
  const setup = serveRaw();
  setup.client.keepOpen();
  setup.client.begin();
  setup.client.write(frame(FrameType.ping, 0, 1, Buffer.alloc(8)));
  await setup.client.goAway();
  await pass(setup, 2);
  assert.equal(setup.client.serverSide.destroyed, true);
});

test("a client that does not acknowledge the ping after GOAWAY still gets the final GOAWAY", async () => {
  const setup = serveRaw();
  setup.client.begin();
  setup.client.write(setup.client.headersFrame(1, endAll));
  await setup.client.settled();
  const stopped = setup.server.gracefulStop();
  await pass(setup, 2);
  await setup.client.frameWhere(({ type, payload }) => type === FrameType.goAway && uint32(payload, 0) === 1);
  echo(setup.handler.requests[0]!);
  await stopped;
});

test("limits that contradict each other are rejected", () => {
  assert.throws(() => withLimits({ streamWindowBytes: 2 ** 30 }));
  assert.throws(() => withLimits({ headerListBytes: 2 ** 30 }));
  assert.throws(() => withLimits({ frameBytes: 1000 }));
});
