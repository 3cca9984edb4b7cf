import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdError, unlimitedReservation } from "../../platform/base/index.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import {
  type BidiCall,
  type CallReport,
  LargeMessage,
  LocalCalls,
  type LocalResponse,
  Metadata,
  StatusCode,
  serverStreaming,
  streaming,
  unary,
} from "./index.ts";
import { LateSource } from "./testing/late-source.ts";
import { rawMethod } from "./testing/raw-methods.ts";

const silent = { debug() {}, info() {}, warn() {}, error() {} };
const peer = {
  remoteAddress: "127.0.0.1:1",
  localAddress: "127.0.0.1:2",
  isEncrypted: false,
  commonNames: [],
};

function setUp() {
  const clock = new ManualClock();
  const reports: CallReport[] = [];
  const chats: BidiCall<Buffer, Buffer>[] = [];
  const heard: string[] = [];
  const methods = [
    unary(rawMethod("/t.T/Echo"), (request) => request),
    unary(rawMethod("/t.T/Fail"), () => {
      throw etcdError("LeaseNotFound");
    }),
    unary(rawMethod("/t.T/Wait"), () => new Promise<Buffer>(() => {})),
    unary(rawMethod("/t.T/Large"), () => {
      let left = 1_000_000;
      return new LargeMessage({
        length: left,
        pull(maxBytes) {
          const piece = Buffer.alloc(Math.min(maxBytes, left, 100_000), 7);
          left -= piece.length;
          return piece;
        },
        close: () => heard.push("closed"),
      });
    }),
    serverStreaming(rawMethod("/t.T/Twice"), (request, call) => {
      call.send(request);
      call.send(request);
      call.end();
    }),
    streaming(rawMethod("/t.T/Chat"), (call) => {
      chats.push(call);
      call.onMessage((message) => heard.push(String(message)));
      call.onEnd(() => heard.push("end"));
      call.onCancel((reason) => heard.push(reason));
      call.onDrain(() => heard.push("drain"));
    }),
  ];
  const calls = new LocalCalls(methods, {
    clock,
    logger: silent,
    maxReceiveBytes: 1_000,
    hooks: { onCallEnd: (report) => reports.push(report) },
  });
  const begin = (path: string, timeoutMs?: number) =>
    calls.begin(path, { metadata: new Metadata([]), timeoutMs, peer, memory: unlimitedReservation() })!;
  return { clock, reports, chats, heard, begin };
}

async function join(response: LocalResponse | undefined): Promise<Buffer> {
  assert.ok(response !== undefined && !Buffer.isBuffer(response));
  return Buffer.concat(await Array.fromAsync(response.slices));
}

test("a request gets a response, and counted like others", async () => {
  const { begin, reports } = setUp();
  const call = begin("/t.T/Echo");
  await call.send(Buffer.from("hello"), { isLast: true });
  assert.equal(String(await call.next()), "hello");
  assert.equal(await call.next(), undefined);
  const [{ path, code, receivedBytes, sentBytes } = assert.fail()] = reports;
  assert.deepEqual([path, code, receivedBytes, sentBytes], ["/t.T/Echo", StatusCode.ok, 5, 5]);
});

test("errors of the method and limits of the server are those of gRPC", async () => {
  const { begin } = setUp();
  const failing = begin("/t.T/Fail");
  await failing.send(Buffer.alloc(0), { isLast: true });
  await assert.rejects(failing.next(), { code: StatusCode.notFound, message: "etcdserver: requested lease not found" });
  const large = begin("/t.T/Echo");
  await large.send(Buffer.alloc(1_001), { isLast: true });
  await assert.rejects(large.next(), {
    code: StatusCode.resourceExhausted,
    message: "grpc: received message larger than max (1001 vs. 1000)",
  });
});

test("a deadline ends the call", async () => {
  const { begin, clock } = setUp();
  const call = begin("/t.T/Wait", 50);
  await call.send(Buffer.alloc(0), { isLast: true });
  clock.advance(71);
  await assert.rejects(call.next(), { code: StatusCode.deadlineExceeded });
});

test("a large response is built while it is read", async () => {
  const { begin, heard } = setUp();
  const call = begin("/t.T/Large");
  await call.send(Buffer.alloc(0), { isLast: true });
  const response = await call.next();
  assert.deepEqual(heard.slice(), []);
  assert.deepEqual(await join(response), Buffer.alloc(1_000_000, 7));
  assert.equal(await call.next(), undefined);
  assert.deepEqual(heard, ["closed"]);
});

test("responses of a stream arrive in order", async () => {
  const { begin } = setUp();
  const call = begin("/t.T/Twice");
  await call.send(Buffer.from("x"), { isLast: true });
  assert.deepEqual([await call.next(), await call.next()].map(String), ["x", "x"]);
  assert.equal(await call.next(), undefined);
});

test("both sides of a stream wait for each other", async () => {
  const { begin, chats, heard } = setUp();
  const call = begin("/t.T/Chat");
  const [chat = assert.fail()] = chats;
  assert.ok(chat.send(Buffer.alloc(600_000)));
  assert.ok(!chat.send(Buffer.alloc(600_000)));
  await call.next();
  assert.deepEqual(heard, []);
  await call.next();
  assert.deepEqual(heard, ["drain"]);
  chat.pause();
  const sending = (async () => {
    for (let n = 0; n < 1_100; n++) await call.send(Buffer.alloc(1_000), { isLast: false });
    return "sent";
  })();
  const turns = async () => {
    for (let n = 0; n < 5; n++) await new Promise((resolve) => setImmediate(resolve));
    return "waits";
  };
  assert.equal(await Promise.race([sending, turns()]), "waits");
  chat.resume();
  assert.equal(await sending, "sent");
  call.finishRequests();
  assert.equal(heard.at(-1), "end");
});

test("a call that is abandoned is cancelled", async () => {
  const { begin, heard, reports } = setUp();
  const call = begin("/t.T/Chat");
  call.cancel();
  assert.deepEqual(heard, ["client"]);
  assert.equal(await call.next(), undefined);
  assert.equal(reports[0]?.code, StatusCode.cancelled);
});

test("a stream's large message waits for its source, whose error ends the call", async () => {
  const { begin, chats, clock } = setUp();
  const call = begin("/t.T/Chat");
  const [first, second] = [new LateSource(4), new LateSource(4)];
  chats[0]!.sendLarge(new LargeMessage(first));
  const joined = call.next().then(join);
  first.supply("ab");
  await clock.yield();
  first.supply("cd");
  assert.equal(String(await joined), "abcd");
  chats[0]!.sendLarge(new LargeMessage(second));
  second.supply(etcdError("Compacted"));
  await assert.rejects(call.next().then(join), { code: StatusCode.outOfRange });
  await assert.rejects(call.next(), { code: StatusCode.outOfRange });
  assert.deepEqual([first.closes, second.closes], [1, 1]);
});

test("a source that waits is closed when the call is cancelled", async () => {
  const { begin, chats, clock } = setUp();
  const call = begin("/t.T/Chat");
  const source = new LateSource(4);
  chats[0]!.sendLarge(new LargeMessage(source));
  call.cancel();
  await clock.yield();
  assert.equal(source.closes, 1);
});

test("a unary call is charged for its decoded request before the handler runs", async () => {
  const shape = rawMethod("/t.T/Heavy");
  const charged = Promise.withResolvers<number>();
  const method = unary({ ...shape, request: { ...shape.request, decodedBytes: () => 50_000 } }, (request, call) => {
    charged.resolve(call.memory.bytes);
    return request;
  });
  const calls = new LocalCalls([method], {
    clock: new ManualClock(),
    logger: silent,
    maxReceiveBytes: 1_000,
    hooks: {},
  });
  const head = { metadata: new Metadata([]), timeoutMs: undefined, peer, memory: unlimitedReservation() };
  const call = calls.begin(shape.path, head)!;
  await call.send(Buffer.from("a"), { isLast: true });
  assert.ok((await charged.promise) >= 50_000);
});
