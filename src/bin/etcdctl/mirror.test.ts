import assert from "node:assert/strict";
import { test } from "node:test";
import { ClientError, Status, type UnaryCaller } from "../../client/light/index.ts";
import { fakeIo } from "../../platform/cli/testing/fake-io.ts";
import { type etcdserverpb, mvccpb } from "../../wire/protobuf/index.ts";
import { toPutOp, writeAtDestination } from "./mirror.ts";

const away = new ClientError({ code: Status.unavailable, message: "connection refused" });
const late = new ClientError({ code: Status.deadlineExceeded, message: "context deadline exceeded" });
const refused = new ClientError({ code: 7, message: "etcdserver: permission denied" });

/** A destination that fails this many times, in these ways, and then accepts writes. */
function destination(failures: readonly ClientError[], pauseMs: number) {
  const sent: etcdserverpb.TxnRequest[] = [];
  const left = [...failures];
  const caller: UnaryCaller = {
    endpoints: ["fake:1"],
    async unary<Request, Response>(_method: unknown, request: Request): Promise<Response> {
      sent.push(request as etcdserverpb.TxnRequest);
      const failure = left.shift();
      if (failure !== undefined) throw failure;
      return {} as Response;
    },
    authenticate: async () => {},
    close: () => {},
  };
  const io = fakeIo();
  const stop = new AbortController();
  const to = { caller, options: { timeoutMs: 5_000 }, io, signal: stop.signal, pauseMs };
  return { to, sent, io, stop };
}

const pair = mvccpb.KeyValue.create({ key: Buffer.from("k"), value: Buffer.from("v") });
const nowhere = Buffer.alloc(0);
const writes = [toPutOp(pair, { prefix: nowhere, destinationPrefix: nowhere })];

test("an unchanged write is retried until the destination is back", async () => {
  const { to, sent, io } = destination([away, late, away], 1);
  await writeAtDestination(to, writes);
  assert.equal(sent.length, 4);
  for (const request of sent) assert.deepEqual(request.success, writes);
  assert.equal(io.stderrText.match(/; retrying\n/g)?.length, 3);
});

test("a write rejected by the destination ends the mirror", async () => {
  const { to, sent } = destination([away, refused], 1);
  await assert.rejects(writeAtDestination(to, writes), refused);
  assert.equal(sent.length, 2);
});

test("an interruption ends the wait for an unreachable destination", async () => {
  const { to, sent, stop } = destination([away], 60_000);
  const written = writeAtDestination(to, writes);
  setImmediate(() => stop.abort());
  await assert.rejects(written, { name: "AbortError" });
  assert.equal(sent.length, 1);
});

test("an interruption lets the write in flight finish, and starts no other", async () => {
  const { to, sent, stop } = destination([], 1);
  const answered = Promise.withResolvers<void>();
  const { unary } = to.caller;
  const caller: UnaryCaller = {
    ...to.caller,
    async unary(method, request, options) {
      stop.abort();
      await answered.promise;
      options?.signal?.throwIfAborted();
      return unary(method, request, options);
    },
  };
  const written = writeAtDestination({ ...to, caller }, writes);
  setImmediate(answered.resolve);
  await written;
  await assert.rejects(writeAtDestination({ ...to, caller }, writes), { name: "AbortError" });
  assert.equal(sent.length, 1);
});
