// One call's exception or memory use affects only that call.
import assert from "node:assert/strict";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { InvariantError } from "../../platform/base/index.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { testBudget } from "../../platform/base/testing/test-budget.ts";
import { ErrorCode, type HeaderPair } from "../http2/index.ts";
import { Flag, type Frame, FrameType, frame, RawClient } from "../http2/testing/raw-client.ts";
import {
  createGrpcServer,
  type GrpcServerOptions,
  LargeMessage,
  type ResponseStream,
  type ServerMethod,
  serverStreaming,
  unary,
} from "./index.ts";
import { writePrefix } from "./message-prefix.ts";
import { rawMethod } from "./testing/raw-methods.ts";

const logger = { debug() {}, info() {}, warn() {}, error() {} };
const bug = new InvariantError("a bug");
const fail = (): never => {
  throw bug;
};
const method = rawMethod("/t.T/Test");
const echo = unary(rawMethod("/t.T/Echo"), (request) => request);

function framed(message: Buffer): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(5), message]);
  writePrefix(bytes, 0, message.length);
  return bytes;
}

function setUp(tested: ServerMethod, options: Partial<GrpcServerOptions> = {}) {
  const errors: unknown[] = [];
  const server = createGrpcServer({
    clock: new ManualClock(),
    logger,
    ...options,
    onInternalError: (error) => void errors.push(error),
  }).addService([tested, echo]);
  const connect = ({ isReading = true } = {}) => {
    const client = new RawClient();
    server.accept(client.serverSide);
    if (isReading) client.begin();
    else client.beginShut();
    const open = (id: number, path: string, more: readonly HeaderPair[] = []) => {
      const head: HeaderPair[] = [
        [":method", "POST"],
        [":scheme", "http"],
        [":path", path],
      ];
      client.write(client.headersFrame(id, Flag.endHeaders, [...head, ["content-type", "application/grpc"], ...more]));
    };
    const finish = (id: number) => client.write(frame(FrameType.data, Flag.endStream, id, framed(Buffer.from("x"))));
    const statuses = new Map<Frame, string>();
    /** Header blocks must be decoded once each, in order. */
    const statusIn = (headers: Frame): string => {
      for (const seen of client.received) {
        if (seen.type !== FrameType.headers || statuses.has(seen)) continue;
        statuses.set(
          seen,
          client
            .fieldsOf(seen)
            .filter((field) => field.startsWith("grpc-"))
            .join(", "),
        );
      }
      return statuses.get(headers)!;
    };
    /** The gRPC status of a stream, or how it was reset. */
    const outcome = async (id: number): Promise<string> => {
      const last = await client.frameWhere(
        ({ streamId, type, flags }) =>
          streamId === id &&
          (type === FrameType.rstStream || (type === FrameType.headers && (flags & Flag.endStream) !== 0)),
      );
      return last.type === FrameType.rstStream ? `reset ${last.payload.readUInt32BE()}` : statusIn(last);
    };
    const call = (id: number, path: string) => {
      open(id, path);
      finish(id);
      return outcome(id);
    };
    return { client, open, finish, outcome, call };
  };
  return { errors, connect };
}

const internal = /^grpc-status.*2, grpc-message.*internal error$/;
const ok = /^grpc-status.*0$/;
const reset = new RegExp(`^reset ${ErrorCode.internalError}$`);
const unwritable = { ...method, response: { ...method.response, writeBefore: fail } };

const bugs: Readonly<Record<string, readonly [ServerMethod, RegExp]>> = {
  "the start of a call": [{ path: method.path, begin: fail }, reset],
  "a decoder": [unary({ ...method, request: { ...method.request, decode: fail } }, (x) => x), internal],
  "a handler": [unary(method, fail), internal],
  "an asynchronous handler": [unary(method, async () => fail()), internal],
  "the encoder of a late response": [unary(unwritable, async (x) => x), internal],
  "the source of a large response": [unary(method, () => new LargeMessage({ length: 9, pull: fail })), reset],
  "a streaming handler": [serverStreaming(method, async () => fail()), internal],
  "a listener for the end of a call": [
    unary(method, async (request, call) => {
      call.onOver(fail);
      return request;
    }),
    ok,
  ],
};

for (const [place, [tested, expected]] of Object.entries(bugs)) {
  test(`a failed assertion in ${place} is reported once, and the connection serves the next call`, async () => {
    const { errors, connect } = setUp(tested);
    const { call } = connect();
    assert.match(await call(1, method.path), expected);
    assert.match(await call(3, echo.path), ok);
    assert.deepEqual(errors, [bug]);
  });
}

test("a message that cannot be sent aborts its stream without throwing at the sender", async () => {
  const begun = Promise.withResolvers<ResponseStream<Buffer>>();
  const { errors, connect } = setUp(serverStreaming(unwritable, (_, call) => begun.resolve(call)));
  const outcome = connect().call(1, method.path);
  const stream = await begun.promise;
  stream.send(Buffer.from("event"));
  assert.ok(stream.isCancelled);
  assert.match(await outcome, internal);
  assert.deepEqual(errors, [bug]);
});

test("unread responses beyond the budget are rejected before they are encoded, but not for other clients", async () => {
  const megabyte = Buffer.alloc(1024 * 1024);
  let encoded = 0;
  const writeBefore: typeof method.response.writeBefore = (...args) => {
    encoded++;
    return method.response.writeBefore(...args);
  };
  const large = unary({ ...method, response: { ...method.response, writeBefore } }, () => megabyte);
  const { connect } = setUp(large, { budget: testBudget(3.5 * megabyte.length).budget });
  const hog = connect({ isReading: false });
  const ids = [1, 3, 5, 7, 9, 11];
  for (const id of ids) hog.open(id, method.path);
  for (const id of ids) hog.finish(id);
  assert.match(await hog.outcome(11), /request timed out/);
  assert.equal(encoded, 3);
  assert.match(await connect().call(1, echo.path), ok);

  hog.client.write(frame(FrameType.rstStream, 0, 1, Buffer.alloc(4)));
  hog.open(13, method.path);
  hog.finish(13);
  await hog.client.settled();
  assert.equal(encoded, 4);
});

for (const [kind, tested] of [
  ["unary", unary(method, (x) => x)],
  ["server-streaming", serverStreaming(method, (_, call) => call.end())],
] as const) {
  test(`compressed ${kind} requests whose body does not end count with their full size`, async () => {
    const { connect } = setUp(tested, { budget: testBudget(6_000_000).budget });
    const { client, open, outcome } = connect();
    const body = framed(gzipSync(Buffer.alloc(1_000_000)));
    body[0] = 1;
    for (const id of [1, 3, 5]) {
      open(id, method.path, [["grpc-encoding", "gzip"]]);
      client.write(frame(FrameType.data, 0, id, body));
    }
    assert.match(await outcome(5), /too many requests/);
  });
}

test("a request stays reserved while its handler runs, even after the client has left", async () => {
  const { budget } = testBudget(10_000_000);
  const handled = Promise.withResolvers<Buffer>();
  const { client, open, finish } = setUp(
    unary(method, () => handled.promise),
    { budget },
  ).connect();
  open(1, method.path);
  finish(1);
  await client.settled();
  client.hangUp();
  await client.closed;
  assert.deepEqual([budget.bytesOf("connections"), budget.bytesOf("other") > 0], [0, true]);
  handled.resolve(Buffer.alloc(0));
  await handled.promise;
  assert.equal(budget.usedBytes, 0);
});

test("a large request waits with a closed window, while a small one on its connection is served", async () => {
  const { budget, call: hold } = testBudget(4_000_000);
  const other = hold("other", 2_900_000);
  const { client, open, call } = setUp(
    unary(method, (request) => request),
    { budget },
  ).connect();
  open(1, method.path);
  client.write(frame(FrameType.data, 0, 1, framed(Buffer.alloc(500_000)).subarray(0, 10_000)));
  assert.match(await call(3, echo.path), ok);
  const isUpdate = ({ type, streamId }: Frame) => type === FrameType.windowUpdate && streamId === 1;
  assert.equal(client.received.some(isUpdate), false);
  other.close();
  const { payload } = await client.frameWhere(isUpdate);
  assert.equal(payload.readUInt32BE(0), 500_005 - 64 * 1024, "the whole message may be sent at once");
});
