import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import type { MethodDescriptor } from "../../wire/protobuf/index.ts";
import { authpb, etcdserverpb, services, v3lockpb } from "../../wire/protobuf/index.ts";
import type { OperationResult } from "../core/index.ts";
import { extractSubject, type Subject } from "./audit-line.ts";
import { AuditLog } from "./audit-log.ts";
import { reportWrite } from "./call-writes.ts";
import { openCall } from "./testing/open-call.ts";

const { DeleteRangeRequest, PutRequest, RangeRequest, RequestOp, TxnRequest } = etcdserverpb;
const KV = services["etcdserverpb.KV"];
const Auth = services["etcdserverpb.Auth"];

function about<Request>({ path }: MethodDescriptor<Request, unknown>, request: Request): Subject {
  return extractSubject(path, request);
}

const bytes = (text: string) => Buffer.from(text, "latin1");
const range = (key: string, end = "") => RangeRequest.create({ key: bytes(key), rangeEnd: bytes(end) });

test("a line contains keys, prefixes and ranges, as text if possible", () => {
  const shown = (key: string, end?: string) => about(KV.Range, range(key, end)).keys?.[0];
  assert.deepEqual(shown("a"), { key: "a" });
  assert.deepEqual(shown("app/", "app0"), { prefix: "app/" });
  assert.deepEqual(shown("a", "c"), { key: "a", end: "c" });
  assert.deepEqual(shown("\0", "\0"), { key: "\0", end: "\0" });
  assert.deepEqual(shown("\xff"), { key_base64: "/w==" });
  assert.deepEqual(shown("k".repeat(9_999)), { key: `${"k".repeat(256)}…` });
});

test("the line of a transaction lists each range once, and counts those beyond the limit", () => {
  const put = (key: string) =>
    RequestOp.create({ requestPut: PutRequest.create({ key: bytes(key), value: bytes("v") }) });
  const inner = TxnRequest.create({ failure: [put("deep")] });
  const few = TxnRequest.create({
    success: [put("a"), RequestOp.create({ requestRange: range("a") })],
    failure: [RequestOp.create({ requestTxn: inner })],
  });
  assert.deepEqual(about(KV.Txn, few), { keys: [{ key: "a" }, { key: "deep" }] });
  const many = TxnRequest.create({ success: Array.from({ length: 20 }, (_, n) => put(`k${n}`)) });
  const subject = about(KV.Txn, many);
  assert.deepEqual([subject.keys?.length, subject.more], [16, 4]);
});

test("a line contains names of users and roles and IDs of leases, but no passwords", () => {
  const perm = authpb.Permission.create({ key: bytes("a") });
  const cases = [
    [
      about(Auth.UserAdd, etcdserverpb.AuthUserAddRequest.create({ name: "eve", password: "secret" })),
      { about: { name: "eve" } },
    ],
    [
      about(Auth.RoleGrantPermission, etcdserverpb.AuthRoleGrantPermissionRequest.create({ name: "app", perm })),
      { keys: [{ key: "a" }], about: { name: "app" } },
    ],
    [
      about(services["etcdserverpb.Lease"].LeaseRevoke, etcdserverpb.LeaseRevokeRequest.create({ id: 255n })),
      { about: { lease: "ff" } },
    ],
    [
      about(services["v3lockpb.Lock"].Lock, v3lockpb.LockRequest.create({ name: bytes("l") })),
      { keys: [{ prefix: "l/" }] },
    ],
  ];
  for (const [found, wanted] of cases) assert.deepEqual(found, wanted);
});

test("a line contains user, method, keys, outcome and revision, and marks writes", async () => {
  const clock = new ManualClock();
  const lines: Record<string, unknown>[] = [];
  const audit = new AuditLog({
    output: { write: (line) => lines.push(JSON.parse(line)) },
    clock,
    identify: () => ({ user: "ann", revision: 1 }),
    revision: () => 7,
  });
  const call = openCall();
  const header = { revision: 7 };
  const send = async (method: MethodDescriptor, request: unknown, response: unknown) => {
    await audit.wrapUnary(method.path, async () => {
      reportWrite(call, (response as { result: OperationResult }).result);
      return response;
    })(request, call);
    audit.onCallEnd(
      {
        path: method.path,
        remoteAddress: "10.0.0.7:1",
        code: 0,
        durationMs: 1.23456,
        receivedBytes: 0,
        sentBytes: 0,
        receivedMessages: 1,
        sentMessages: 1,
      },
      call,
    );
    const { time: _, ...line } = lines.pop()!;
    return line;
  };
  const common = { user: "ann", remote: "127.0.0.1:1", outcome: "OK", revision: 7, ms: 1.2 };
  const key = bytes("k");
  const result = { kind: "put", revision: 7, previous: undefined };
  assert.deepEqual(await send(KV.Put, PutRequest.create({ key }), { header, result }), {
    ...common,
    method: KV.Put.path,
    keys: [{ key: "k" }],
    wrote: true,
  });
  const nothing = { kind: "deleteRange", revision: 7, deleted: 0, previous: [] };
  const deletion = DeleteRangeRequest.create({ key });
  assert.deepEqual(await send(KV.DeleteRange, deletion, { header, result: nothing }), {
    ...common,
    method: KV.DeleteRange.path,
    keys: [{ key: "k" }],
  });
});

test("the line of a call whose client has left waits for the handler, and lists all its revisions", async () => {
  const lines: string[] = [];
  const audit = new AuditLog({
    output: { write: (line) => lines.push(line) },
    clock: new ManualClock(),
    identify: () => ({ user: "ann", revision: 1 }),
    revision: () => 1,
  });
  const call = openCall();
  const { path } = services["v3lockpb.Lock"].Lock;
  const handler = Promise.withResolvers<never>();
  const running = audit.wrapUnary(path, () => {
    return handler.promise;
  })(v3lockpb.LockRequest.create({ name: Buffer.from("a\u2028b") }), call);
  reportWrite(call, { kind: "put", revision: 5 } as OperationResult);
  const counts = { receivedBytes: 0, sentBytes: 0, receivedMessages: 1, sentMessages: 0 };
  audit.onCallEnd({ path, remoteAddress: "", code: 1, durationMs: 1, ...counts }, call);
  assert.equal(lines.length, 0);
  reportWrite(call, { kind: "put", revision: 8 } as OperationResult);
  handler.reject(new Error("cancelled"));
  await assert.rejects(running);
  const [line = "", ...more] = lines;
  const { outcome, revision, wrote, created, keys } = JSON.parse(line);
  assert.deepEqual([outcome, revision, wrote, created, more], ["Canceled", 8, true, [5], []]);
  assert.deepEqual(keys, [{ prefix: "a\u2028b/" }]);
  assert.doesNotMatch(line, /\u2028/);
});
