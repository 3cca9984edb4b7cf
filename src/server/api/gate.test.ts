import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { Metrics } from "../../platform/host/index.ts";
import {
  createGrpcServer,
  Metadata,
  type ServiceMethod,
  serverStreaming,
  streaming,
  unary,
} from "../../wire/grpc/index.ts";
import type { HeaderPair } from "../../wire/http2/index.ts";
import { Flag, FrameType, frame, RawClient } from "../../wire/http2/testing/raw-client.ts";
import { etcdserverpb, methods, services } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";
import { checkRangeOnLearner, Gate } from "./gate.ts";
import { guardMethods } from "./guard-methods.ts";
import { openCall } from "./testing/open-call.ts";
import { callOnce, statusOf } from "./testing/raw-call.ts";

const voter = {
  status: { isLearner: false },
  raft: { leader: 7n },
  users: { isAuthEnabled: false },
} as unknown as Member;
const learner = { ...voter, status: { isLearner: true } } as Member;
const gateOf = (member: Member): Gate => new Gate({ member, metrics: new Metrics().etcd });

/** The paths that a learner or a voter serves. */
function served(isLearner: boolean): string[] {
  const gate = gateOf(isLearner ? learner : voter);
  const nothing = new Metadata([]);
  return methods
    .filter(({ path }) => gate.findRejection({ path, kind: "unary" }, nothing) === undefined)
    .map(({ path }) => path);
}

test("a learner serves its status, reads of its own data and snapshots, and nothing else", () => {
  assert.deepEqual(served(true), [
    "/etcdserverpb.KV/Range",
    "/etcdserverpb.Maintenance/Status",
    "/etcdserverpb.Maintenance/Snapshot",
  ]);
});

test("a voter serves everything", () => {
  assert.equal(served(false).length, methods.length);
});

test("a learner serves only serializable reads", () => {
  const range = (serializable: boolean) => etcdserverpb.RangeRequest.create({ serializable });
  const refused = { kind: "NotSupportedForLearner" };
  assert.throws(() => checkRangeOnLearner({ isLearner: true }, range(false)), refused);
  checkRangeOnLearner({ isLearner: true }, range(true));
  checkRangeOnLearner({ isLearner: false }, range(false));
});

test("a learner rejects a streaming client after its first message, so that it learns why", async () => {
  const shape = services["etcdserverpb.Lease"].LeaseKeepAlive;
  const unreachable = streaming(shape, () => assert.fail("served"));
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  const server = createGrpcServer({ clock: new ManualClock(), logger });
  server.addService(guardMethods([unreachable], gateOf(learner)));
  const client = new RawClient();
  server.accept(client.serverSide);
  client.begin();
  const head: readonly HeaderPair[] = [
    [":method", "POST"],
    [":scheme", "http"],
    [":path", shape.path],
    ["content-type", "application/grpc"],
  ];
  for (let streamId = 1; streamId < 200; streamId += 2) {
    client.write(client.headersFrame(streamId, Flag.endHeaders, head));
    await client.settled();
    assert.ok(client.received.every((seen) => seen.streamId !== streamId));
    client.write(frame(FrameType.data, 0, streamId, Buffer.alloc(5)));
    const rejection = await client.frameOf(FrameType.headers, streamId);
    assert.equal(rejection.flags, Flag.endHeaders | Flag.endStream);
    const fields = client.fieldsOf(rejection);
    assert.ok(fields.includes("grpc-message: etcdserver: rpc not supported for learner"));
  }
  client.hangUp();
});

const put = unary(services["etcdserverpb.KV"].Put, () => assert.fail());
const watch = streaming(services["etcdserverpb.Watch"].Watch, () => assert.fail());

test("a client that requires a leader is rejected while there is none, and others are served", () => {
  const gate = gateOf({
    ...voter,
    raft: { leader: 0n },
    leadership: { earlyElection: { isRunning: false } },
  } as Member);
  for (const method of [put, watch]) {
    const rejection = (hasleader: string) => gate.findRejection(method, openCall({ hasleader }).metadata);
    assert.equal(rejection("true")?.message, "etcdserver: no leader");
    assert.equal(rejection("false"), undefined);
    assert.equal(gate.findRejection(method, openCall().metadata), undefined);
  }
});

test("a client that requires a leader is served when there is one", () => {
  assert.equal(gateOf(voter).findRejection(put, openCall({ hasleader: "true" }).metadata), undefined);
});

for (const hasLeader of [true, false]) {
  test(`calls of all kinds wait for an early election that ${hasLeader ? "succeeds" : "times out"}`, async () => {
    const { Snapshot } = services["etcdserverpb.Maintenance"];
    const { LeaseKeepAlive } = services["etcdserverpb.Lease"];
    let servedCount = 0;
    const kinds = [
      unary(put.shape, () => {
        servedCount++;
        return etcdserverpb.PutResponse.create();
      }),
      serverStreaming(Snapshot, (_, call) => {
        servedCount++;
        call.end();
      }),
      streaming(LeaseKeepAlive, (call) => {
        call.onMessage(() => servedCount++);
        call.onEnd(() => call.end());
      }),
    ];
    const outcome = Promise.withResolvers<boolean>();
    const earlyElection = { isRunning: true, hold: () => outcome.promise };
    const onLoss = () => () => undefined;
    const gate = gateOf({
      ...voter,
      raft: { leader: 0n },
      leadership: { earlyElection, loss: { onLoss } },
    } as unknown as Member);
    const headers: HeaderPair[] = [["hasleader", "true"]];
    const clients = kinds.map((method) => callOnce(() => method, Buffer.alloc(0), { gate, headers }).client);
    for (const client of clients) await client.settled();
    assert.equal(servedCount, 0);
    outcome.resolve(hasLeader);
    const status = hasLeader ? ["grpc-status: 0"] : ["grpc-status: 14", "grpc-message: etcdserver: no leader"];
    for (const client of clients) assert.deepEqual(await statusOf(client), status);
    assert.equal(servedCount, hasLeader ? kinds.length : 0);
  });
}

/** Streams of such clients, and the listeners for a lost leader. */
function stream(hasleader: string) {
  const losses = new Set<() => void>();
  const onLoss = (listener: () => void) => {
    losses.add(listener);
    return () => void losses.delete(listener);
  };
  const call = openCall({ hasleader });
  gateOf({ ...voter, leadership: { loss: { onLoss } } } as unknown as Member).abortOnLeaderLoss(call);
  return { losses, call };
}

test("a stream that requires a leader ends when the leader is lost", () => {
  const { losses, call } = stream("true");
  for (const listener of losses) listener();
  assert.deepEqual(call.aborted.map(String), ["EtcdError: etcdserver: no leader"]);
});

test("a finished stream is released", () => {
  const { losses, call } = stream("true");
  assert.equal(losses.size, 1);
  call.giveUp();
  assert.equal(losses.size, 0);
});

test("other streams go on without a leader", () => {
  assert.equal(stream("false").losses.size, 0);
});

test("clients are counted by kind of call and version, up to a maximum number of versions", () => {
  const metrics = new Metrics().etcd;
  const gate = new Gate({ member: voter, metrics });
  const call = (method: ServiceMethod, headers: Record<string, string>): void => {
    assert.equal(gate.findRejection(method, openCall(headers).metadata), undefined);
  };
  const counted = (type: string, version: string): number =>
    metrics.etcd_server_client_requests_total.labels(type, version).value;
  call(put, { "client-api-version": "3.5" });
  call(put, { "client-api-version": "3.5" });
  call(watch, { "client-api-version": "3.5" });
  call(put, {});
  assert.deepEqual([counted("unary", "3.5"), counted("stream", "3.5"), counted("unary", "unknown")], [2, 1, 1]);
  for (let n = 0; n < 200; n++) call(put, { "client-api-version": `evil ${n}` });
  assert.equal(counted("unary", "unknown"), 103);
});
