import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { ClientError } from "./client-error.ts";
import { effectOf } from "./methods.ts";
import { attemptPauseMs, backoffMs, decideRetry, shouldRetry } from "./retry-rules.ts";
import { Status } from "./status.ts";

/** Writes that clientv3 does not retry: client/v3/retry.go calls them without a policy. */
const onceOnly = new Set(
  [
    ["KV", "Put DeleteRange Txn Compact"],
    ["Cluster", "MemberAdd MemberRemove MemberUpdate MemberPromote"],
    ["Maintenance", "Defragment Downgrade"],
    ["Auth", "AuthEnable AuthDisable UserAdd UserDelete UserChangePassword UserGrantRole"],
    ["Auth", "UserRevokeRole RoleAdd RoleDelete RoleGrantPermission RoleRevokePermission"],
  ].flatMap(([service, names]) => names!.split(" ").map((n) => `/etcdserverpb.${service}/${n}`)),
);

test("after losing the server, writes are not retried and everything else is", () => {
  const lost = new ClientError({ code: Status.unavailable, message: "error reading from server" });
  const refused = new ClientError({ code: Status.outOfRange, message: "compacted" });
  for (const [service, methods] of Object.entries(services)) {
    if (!service.startsWith("etcdserverpb.")) continue;
    for (const { path } of Object.values(methods)) {
      assert.equal(shouldRetry(lost, { path, endpoints: 3 }), !onceOnly.has(path), path);
      assert.equal(shouldRetry(refused, { path, endpoints: 3 }), false, path);
    }
  }
});

test("a request that was certainly not sent is retried", () => {
  const unsent = new ClientError({ code: Status.unavailable, message: "x", isUnsent: true });
  assert.ok(shouldRetry(unsent, { path: "/etcdserverpb.KV/Put", endpoints: 1 }));
});

test("a proxy repeats a call with an unknown outcome only if its client cannot notice that", () => {
  const { LeaseGrantRequest, PutRequest, RangeRequest, RequestOp, TxnRequest } = etcdserverpb;
  const read = RequestOp.create({ requestRange: RangeRequest.create() });
  const write = RequestOp.create({
    requestTxn: TxnRequest.create({ failure: [RequestOp.create({ requestPut: PutRequest.create() })] }),
  });
  const txn = (...success: etcdserverpb.RequestOp[]) => TxnRequest.encode(TxnRequest.create({ success }));
  const grant = (id: bigint) => LeaseGrantRequest.encode(LeaseGrantRequest.create({ id, ttl: 5n }));
  for (const [name, request, expected] of [
    ["KV/Range", undefined, true],
    ["KV/Txn", txn(read), true],
    ["KV/Txn", txn(read, write), false],
    ["KV/Txn", Buffer.of(0xff), false],
    ["KV/Txn", undefined, false],
    ["KV/Unknown", txn(read), false],
    ["Lease/LeaseGrant", grant(0n), true],
    ["Lease/LeaseGrant", grant(1n), false],
    ["Lease/LeaseRevoke", Buffer.alloc(0), false],
  ] as const) {
    const method = effectOf(`/etcdserverpb.${name}`);
    const call = { failure: "unavailable", isRelayed: true, request } as const;
    assert.equal(decideRetry(method, call), expected, name);
    assert.equal(decideRetry(method, { ...call, failure: "unprocessed" }), true, name);
    assert.equal(decideRetry(method, { ...call, hasResponse: true }), false, name);
  }
});

test("a pause comes after each quorum of attempts, with jitter", () => {
  const pauses = [0, 1, 2, 3, 4].map((attempt) => attemptPauseMs(attempt, 3, 0.5));
  assert.deepEqual(pauses, [0, 0, 25, 0, 25]);
  const extremes = [0, 1].map((fraction) => Math.round(10 * attemptPauseMs(1, 1, fraction)));
  assert.deepEqual(extremes, [225, 275]);
});

test("the backoff doubles up to a second, and jitter takes off up to half", () => {
  assert.deepEqual(
    [0, 1, 2, 3, 5_000].map((failures) => backoffMs(failures, 0)),
    [0, 25, 50, 100, 1_000],
  );
  assert.equal(backoffMs(50, 1), 500);
});
