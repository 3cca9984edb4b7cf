// Dials, probes and failover, on a virtual clock and with imitated members.
import assert from "node:assert/strict";
import { type Duplex, duplexPair } from "node:stream";
import { type TestContext, test } from "node:test";
import { unlimitedReservation } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { encodeClusterReport, pushLimits } from "../../../wire/http/index.ts";
import { ErrorCode, Http2Server, type Http2Stream, http2Limits } from "../../../wire/http2/index.ts";
import { RecordingHandler } from "../../../wire/http2/testing/recording-handler.ts";
import { callMember } from "../calls/member-call.ts";
import { lostText } from "../calls/member-stream.ts";
import { methodAt } from "../calls/methods.ts";
import { streamLimits } from "../limits.ts";
import { MemberPool } from "./member-pool.ts";

const [range, put, renewal] = ["/etcdserverpb.KV/Range", "/etcdserverpb.KV/Put", "/etcdserverpb.Lease/LeaseKeepAlive"];
const watch = "/etcdserverpb.Watch/Watch";
const logger = { debug() {}, info() {}, warn() {}, error() {} };
const lineage = { members: [], removed: [], restoredAtMs: 0, origin: [], ancestors: [] };

/** Responds to every call with its name, which is one letter. "b" is the leader. */
class FakeMember {
  readonly dials: number[] = [];
  readonly sockets: Duplex[] = [];
  readonly requests: { path: string; stream: Http2Stream }[] = [];
  dialMs = 0;
  isDown = false;
  keepsSharedCandidates = true;
  impairment = 0;
  /** How long calls take, and how long the probes that need a quorum. */
  callMs = 0;
  quorumMs = 0;
  readonly name: string;
  readonly #clock: ManualClock;

  constructor(name: string, clock: ManualClock) {
    this.name = name;
    this.#clock = clock;
  }

  async dial(): Promise<Duplex> {
    const clock = this.#clock;
    this.dials.push(clock.monotonicMs());
    if (this.dialMs > 0) await new Promise<void>((resolve) => clock.after(this.dialMs, resolve));
    if (this.isDown) throw new Error("refused");
    const [near, far] = duplexPair();
    new Http2Server({
      clock,
      handler: new RecordingHandler(({ stream, head }) => this.#serve(head.path, stream)),
    }).accept(far);
    this.sockets.push(near);
    return near;
  }

  silenceConnections(): void {
    for (const socket of this.sockets) socket.pause();
  }

  count(path: string): number {
    return this.requests.filter((request) => request.path === path).length;
  }

  #serve(path: string, stream: Http2Stream): void {
    this.requests.push({ path, stream });
    const ids = { clusterId: 1n, memberId: BigInt(`0x${this.name}`), leader: 0xbn };
    const report = encodeClusterReport({
      ...ids,
      ...lineage,
      isLearner: false,
      canPush: true,
      keepsSharedCandidates: this.keepsSharedCandidates,
      impairment: this.impairment,
      committed: 1,
      applied: 1,
      revision: 1,
    });
    const push = (): void => {
      stream.sendPieces([Buffer.from(`${report}\n`)]);
      if (!path.includes("follow")) stream.finish();
      else if (!stream.isClosed)
        this.#clock.after(pushLimits[path.includes("heartbeat") ? "heartbeatMs" : "reportMs"], push);
    };
    const respond = (): void => {
      stream.sendPieces([Buffer.from(`\0\0\0\0\x01${this.name}`)]);
      stream.finish([["grpc-status", "0"]]);
    };
    stream.sendHeaders([
      [":status", "200"],
      ["content-type", "application/grpc"],
    ]);
    if (path.includes("linearizable")) this.#clock.after(this.quorumMs, push);
    else if (path.startsWith("/cluster")) push();
    else this.#clock.after(this.callMs, respond);
  }
}

function setUp(t: TestContext) {
  const clock = new ManualClock();
  const [a, b] = [new FakeMember("a", clock), new FakeMember("b", clock)];
  const timeouts = { dialTimeoutMs: 1_000, failureWaitMs: 5_000, readTimeoutMs: 0, writeTimeoutMs: 0 };
  const random = { fraction: 0 };
  const dial = (url: string) => (url === "a" ? a : b).dial();
  const pool = new MemberPool({
    clock,
    logger,
    via: "test",
    http2Limits,
    hidesCertificate: false,
    fraction: () => random.fraction,
    dial,
    ...timeouts,
  });
  t.after(() => pool.stop());
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 50) {
      for (let tick = 0; tick < 8; tick++) await clock.yield();
      await clock.advance(50);
    }
  };
  const session = { member: undefined, revision: 0 };
  /** Resolves with the name of the member or the error, and the time that the call took. */
  const call = async (path: string, memory = unlimitedReservation()) => {
    const startMs = clock.monotonicMs();
    let result: string | undefined;
    const response = callMember(pool, { path, session, memory, metadata: [], message: Buffer.alloc(0) });
    void response
      .then(String, ({ message }) => message)
      .then((text) => {
        result = text;
      });
    while (result === undefined) await pass(50);
    return { result, ms: clock.monotonicMs() - startMs };
  };
  const connect = async (members = [["a"], ["b"]]) => {
    pool.use(members);
    await pass(200);
  };
  return { a, b, pool, random, pass, call, connect };
}

test("a failed member is dialled again after the failure wait, plus its jitter", async (t) => {
  const { a, b, random, pass, connect } = setUp(t);
  await connect([["b"]]);
  a.isDown = true;
  await connect();
  random.fraction = 0.5;
  await pass(12_000);
  assert.deepEqual([a.dials, b.dials], [[200, 5_200, 11_450], [0]]);
});

test("without any member, dials back off, however many requests wait", async (t) => {
  const { a, call, connect } = setUp(t);
  a.isDown = true;
  await connect([["a"]]);
  assert.equal((await call(range)).result, "etcdproxy: no member can be reached (a: refused)");
  assert.deepEqual(a.dials, [0, 250, 750, 1_750, 3_750]);
});

test("a connection that arrives after the dial timeout is used", async (t) => {
  const { a, call, connect } = setUp(t);
  a.dialMs = 4_000;
  await connect([["a"]]);
  assert.equal((await call(put)).result, "a");
  assert.equal(a.dials.length, 1);
});

for (const fault of [{ isDown: true }, { dialMs: 60_000 }]) {
  test(`the next URL of a member is tried without a pause: ${JSON.stringify(fault)}`, async (t) => {
    const { a, call, connect } = setUp(t);
    Object.assign(a, fault);
    await connect([["a", "b"]]);
    const { result, ms } = await call(put);
    assert.deepEqual([result, ms <= 1_000], ["b", true]);
  });
}

test("an idle proxy sends no requests to members that push, and still leaves one that falls silent", async (t) => {
  const { a, b, pass, call, connect } = setUp(t);
  await connect();
  await pass(30_000);
  const paths = [a, b].map(({ requests }) => requests.map(({ path }) => path));
  assert.deepEqual(paths, [
    ["/cluster", "/cluster?follow&heartbeat"],
    ["/cluster", "/cluster?follow"],
  ]);
  await call(renewal);
  faults.silent(a);
  await pass(5_000);
  assert.equal((await call(put)).result, "b");
});

const faults = {
  silent(member: FakeMember) {
    member.silenceConnections();
    member.dialMs = 60_000;
  },
  stalled(member: FakeMember) {
    member.callMs = member.quorumMs = 60_000;
  },
};

for (const [name, fault] of Object.entries(faults)) {
  for (const path of [range, renewal]) {
    test(`${path} leaves a ${name} member within 2 s`, async (t) => {
      const { a, call, connect } = setUp(t);
      await connect();
      fault(a);
      const { result, ms } = await call(path);
      assert.deepEqual([result, ms < 2_000], ["b", true]);
    });
  }

  test(`a write at a ${name} member fails and is not repeated, and the next goes elsewhere`, async (t) => {
    const { a, b, call, connect } = setUp(t);
    await connect();
    fault(a);
    const { result, ms } = await call(put);
    assert.deepEqual([result, ms < 3_500, b.count(put)], [lostText, true, 0]);
    assert.equal((await call(put)).result, "b");
  });
}

test("writes and watches leave a stalled member later if the others have slow disks, but they leave", async (t) => {
  const { a, b, pool, call, connect } = setUp(t);
  a.impairment = b.impairment = 1;
  await connect();
  const cancel = t.mock.fn();
  pool.members[0]!.dialer.links[0]!.use({ ...methodAt(watch).use, requestBytes: 0, cancel });
  faults.stalled(a);
  const { result, ms } = await call(put);
  assert.deepEqual([result, ms > 10_000 && ms < 25_000, cancel.mock.callCount() > 0], [lostText, true, true]);
});

test("watches leave a member after 10 s in which only its disk was slow", async (t) => {
  const { a, pool, pass, connect } = setUp(t);
  a.impairment = 1;
  await connect();
  const cancel = t.mock.fn();
  pool.members[0]!.dialer.links[0]!.use({ ...methodAt(watch).use, requestBytes: 0, cancel });
  await pass(9_000);
  assert.equal(cancel.mock.callCount(), 0);
  await pass(3_000);
  assert.ok(cancel.mock.callCount() > 0);
});

test("a slow call at a healthy member is left alone", async (t) => {
  const { a, call, connect } = setUp(t);
  await connect();
  a.callMs = 20_000;
  assert.deepEqual([(await call(put)).result, (await call(range)).result], ["a", "a"]);
});

test("while all members are slow, no call is cancelled and no connection is opened", async (t) => {
  const { a, b, call, connect } = setUp(t);
  await connect();
  a.callMs = a.quorumMs = b.quorumMs = 20_000;
  assert.deepEqual([(await call(put)).result, a.dials.length, b.dials.length], ["a", 1, 1]);
});

test("after all members were slow, probes end again, and a watch leaves a silent member as soon as before", async (t) => {
  const { a, b, pool, pass, call, connect } = setUp(t);
  await connect();
  const cancel = t.mock.fn();
  pool.members[0]!.dialer.links[0]!.use({ ...methodAt(watch).use, requestBytes: 0, cancel });
  a.callMs = 9_000;
  a.quorumMs = b.quorumMs = 3_000;
  await call(put);
  a.quorumMs = b.quorumMs = 0;
  await pass(10_000);
  const requestCount = a.requests.length;
  await pass(30_000);
  assert.deepEqual([a.requests.length, cancel.mock.callCount()], [requestCount, 0]);
  faults.silent(a);
  await pass(3_500);
  assert.ok(cancel.mock.callCount() > 0);
});

test("a stalled member is used again when it has recovered", async (t) => {
  const { a, pool, pass, call, connect } = setUp(t);
  await connect();
  faults.stalled(a);
  await call(range);
  assert.equal(pool.fit.length, 1);
  a.quorumMs = 0;
  await pass(7_000);
  assert.equal(pool.fit.length, 2);
});

test("a connection that a firewall has forgotten is replaced, also to the only member", async (t) => {
  const { a, call, connect } = setUp(t);
  await connect([["a"]]);
  a.silenceConnections();
  const { result, ms } = await call(range);
  assert.deepEqual([result, ms < 2_000], ["a", true]);
});

test("a write that the member resets is repeated only if it was refused", async (t) => {
  const { a, pass, call, connect } = setUp(t);
  await connect();
  a.callMs = 400;
  for (const [code, expected] of [
    [ErrorCode.internalError, lostText],
    [ErrorCode.refusedStream, "a"],
  ] as const) {
    const response = call(put);
    await pass(50);
    a.requests.at(-1)!.stream.reset(code);
    assert.equal((await response).result, expected);
  }
});

test("MoveLeader goes to the leader, and other calls stay", async (t) => {
  const { call, connect } = setUp(t);
  await connect();
  assert.deepEqual([(await call("/etcdserverpb.Maintenance/MoveLeader")).result, (await call(put)).result], ["b", "a"]);
});

test("lanes have their own connections, and share one during the dial or if the member accepts no other", async (t) => {
  const { a, call, connect } = setUp(t);
  await connect([["a"]]);
  const heavy = unlimitedReservation();
  heavy.charge(streamLimits.lightClientBytesMax + 1);
  for (const path of [put, renewal, renewal]) await call(path);
  await call(put, heavy);
  a.isDown = true;
  await call(renewal, heavy);
  const peers = a.requests.filter(({ path }) => path === put || path === renewal).map(({ stream }) => stream.peer);
  assert.deepEqual(
    peers.map((peer) => peers.indexOf(peer)),
    [0, 0, 2, 3, 0],
  );
});

test("an HTTP request ends soon after the connection that monitors it, unless the proxy has closed that", async (t) => {
  const { a, pool, pass, connect } = setUp(t);
  await connect();
  const cancelled: string[] = [];
  for (const { dialer, url } of pool.members) {
    dialer.links[0]!.useBeside({ kind: "stream", onStall: "fail", requestBytes: 0, cancel: () => cancelled.push(url) });
  }
  pool.use([["a"]]);
  a.sockets[0]!.destroy();
  await pass(2_000);
  assert.deepEqual(cancelled, ["a"]);
});

for (const path of ["/v3lockpb.Lock/Lock", "/v3electionpb.Election/Campaign"]) {
  for (const fault of ["cut off", "paused"]) {
    for (const older of ["a", "b", "none"]) {
      test(`${path} at a member that is ${fault} fails only if no member is older: ${older}`, async (t) => {
        const { a, b, pool, pass, call, connect } = setUp(t);
        for (const member of [a, b]) member.keepsSharedCandidates = member.name !== older;
        await connect();
        a.callMs = 30_000;
        const request = {
          session: { member: undefined, revision: 0 },
          memory: unlimitedReservation(),
          metadata: [],
          message: Buffer.alloc(0),
        };
        const outcomes: Record<string, string> = {};
        for (const one of [path, put, "/etcdserverpb.KV/Compact"]) {
          void callMember(pool, { ...request, path: one })
            .then(String, () => "failed")
            .then((text) => {
              outcomes[one] = text;
            });
        }
        const cancel = t.mock.fn();
        pool.members[0]!.dialer.links[0]!.useBeside({ ...methodAt(path).use, requestBytes: 0, cancel });
        await pass(100);
        a.quorumMs = 60_000;
        a.isDown = true;
        if (fault === "paused") a.silenceConnections();
        await pass(20_000);
        assert.equal((await call(range)).result, "b");
        for (const socket of a.sockets) socket.resume();
        await pass(11_000);
        assert.deepEqual(
          [outcomes[path], cancel.mock.callCount() > 0],
          older === "none" ? ["failed", true] : ["a", false],
        );
        assert.equal(outcomes[put], "failed");
        if (fault === "paused")
          assert.deepEqual([outcomes["/etcdserverpb.KV/Compact"], a.sockets[0]!.writable], ["failed", false]);
      });
    }
  }
}

for (const end of ["its connection closes", "the cluster is restored", "its deadline passes"] as const) {
  test(`a Lock that is left waiting at a paused older member fails when ${end}`, async (t) => {
    const { a, pool, pass, connect } = setUp(t);
    a.keepsSharedCandidates = false;
    await connect();
    const request = { session: { member: undefined, revision: 0 }, memory: unlimitedReservation(), metadata: [] };
    const timeoutMs = end === "its deadline passes" ? 20_100 : undefined;
    const onFailure = t.mock.fn();
    a.callMs = 60_000;
    callMember(pool, { ...request, path: "/v3lockpb.Lock/Lock", message: Buffer.alloc(0), timeoutMs }).catch(onFailure);
    faults.silent(a);
    await pass(20_000);
    assert.equal(onFailure.mock.callCount(), 0);
    if (end === "its connection closes") a.sockets[0]!.destroy();
    if (end === "the cluster is restored") pool.startHistory({ revision: 1 });
    await pass(2_000);
    assert.deepEqual([onFailure.mock.callCount(), a.sockets[0]!.writable], [1, false]);
  });
}
