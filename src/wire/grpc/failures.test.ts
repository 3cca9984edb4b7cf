// One call's exception or memory use affects only that call.
import assert from "node:assert/strict";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { InvariantError } from "../../platform/base/index.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { ErrorCode, type HeaderPair } from "../http2/index.ts";
import { Flag, type Frame, FrameType, frame, RawClient } from "../http2/testing/raw-client.ts";
import {
  createGrpcServer,
  type GrpcServerOptions,
  LargeMessage,
  LocalCalls,
  Metadata,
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
  const { connect } = setUp(large, { unreadResponseBytesMax: 3 * megabyte.length });
  const hog = connect({ isReading: false });
  const ids = [1, 3, 5, 7, 9, 11];
  for (const id of ids) hog.open(id, method.path);
  for (const id of ids) hog.finish(id);
  assert.match(await hog.outcome(11), /too many requests/);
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
    const { connect } = setUp(tested, { limits: { heldBodyBytes: 2_500_000 } });
    const { client, open, outcome } = connect();
    const body = framed(gzipSync(Buffer.alloc(1_000_000)));
    body[0] = 1;
    for (const id of [1, 3, 5]) {
      open(id, method.path, [["grpc-encoding", "gzip"]]);
      client.write(frame(FrameType.data, 0, id, body));
    }
    assert.match(await outcome(5), /too many unfinished messages/);
  });
}

test("a local call's large response is rejected before it is built, until earlier ones are released", async () => {
  const length = 100_000;
  let [pulled, closed] = [0, 0];
  const source = {
    length,
    pull() {
      pulled++;
      return Buffer.alloc(length);
    },
    close: () => void closed++,
  };
  const calls = new LocalCalls([unary(method, () => new LargeMessage(source)), echo], {
    clock: new ManualClock(),
    logger,
    unreadResponseBytesMax: 2 * length,
  });
  const peer = { remoteAddress: "a", localAddress: "b", isEncrypted: false, commonNames: [] };
  const begin = (path: string) => {
    const call = calls.begin(path, { metadata: new Metadata([]), timeoutMs: undefined, peer })!;
    void call.send(Buffer.from("x"), { isLast: true });
    return call;
  };
  const [first, second, third] = [begin(method.path), begin(method.path), begin(method.path)];
  assert.equal((await first.next())?.length, length);
  assert.equal(await first.next(), undefined);
  assert.equal((await second.next())?.length, length);
  await assert.rejects(third.next(), { message: "etcdserver: too many requests" });
  await assert.rejects(begin(method.path).next(), { message: "etcdserver: too many requests" });
  assert.deepEqual([pulled, closed], [2, 4]);
  assert.equal(String(await begin(echo.path).next()), "x");
  first.cancel();
  assert.equal((await begin(method.path).next())?.length, length);
});
