import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as settle } from "node:timers/promises";
import { etcdError, unlimitedReservation } from "../../platform/base/index.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { silentLogger } from "../../store/apply/testing/key-space.ts";
import { LocalCalls, Metadata } from "../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { guardMethods } from "./guard-methods.ts";
import { keepAliveMethod } from "./keep-alive.ts";
import { extraRenewalsMax } from "./limits.ts";
import { openCall } from "./testing/open-call.ts";
import { openGate } from "./testing/raw-call.ts";

const { path, request, response } = services["etcdserverpb.Lease"].LeaseKeepAlive;

function setUp() {
  const renewals: PromiseWithResolvers<bigint>[] = [];
  const renew = () => renewals[renewals.push(Promise.withResolvers()) - 1]!.promise;
  const method = keepAliveMethod({
    header: () => etcdserverpb.ResponseHeader.create(),
    users: { isAuthEnabled: false, identify: () => assert.fail() },
    leases: { renew },
  });
  const options = { clock: new ManualClock(), logger: silentLogger, maxReceiveBytes: 1_000 };
  const calls = new LocalCalls(guardMethods([method], openGate()), options);
  /** Renews the leases from 1 to `count` on a new stream, and ends its requests. */
  const open = (count: number) => {
    const head = { metadata: new Metadata([]), timeoutMs: undefined, peer: openCall().peer };
    const call = calls.begin(path, { ...head, memory: unlimitedReservation() })!;
    for (let id = 1n; id <= count; id++)
      void call.send(request.encode(request.create({ id })), { isLast: id >= count });
    const nextId = () => call.next().then((bytes) => bytes && response.decode(bytes as Buffer).id);
    return { call, nextId };
  };
  return { renewals, open };
}

test("the renewals of a stream overlap, and their responses keep the order of the requests", async () => {
  const { renewals, open } = setUp();
  const { nextId } = open(3);
  assert.equal(renewals.length, 3);
  for (const renewal of renewals.toReversed()) {
    renewal.resolve(5n);
    await settle();
  }
  assert.deepEqual([await nextId(), await nextId(), await nextId(), await nextId()], [1n, 2n, 3n, undefined]);
});

test("a failed renewal ends the stream after the responses before it", async () => {
  const { renewals, open } = setUp();
  const { nextId } = open(3);
  renewals[2]!.resolve(5n);
  renewals[1]!.reject(etcdError("PermissionDenied"));
  await settle();
  renewals[0]!.resolve(5n);
  assert.equal(await nextId(), 1n);
  await assert.rejects(nextId(), /permission denied/);
});

test("floods share a few places, which cancelled streams return, and every stream has one of its own", async () => {
  const { renewals, open } = setUp();
  const floods = Array.from({ length: 20 }, () => open(1_000));
  assert.equal(renewals.length, floods.length + extraRenewalsMax);
  for (const { call } of floods) call.cancel();
  for (const renewal of renewals.splice(0)) renewal.resolve(5n);
  await settle();
  const { nextId } = open(1_000);
  assert.equal(renewals.length, 1 + extraRenewalsMax / 2);
  for (let id = 1n; id <= 1_000n; id++) {
    renewals.shift()!.resolve(5n);
    assert.equal(await nextId(), id);
  }
});
