// Common behaviour of both clients, with a server scripted by the test.
import assert from "node:assert/strict";
import dns from "node:dns/promises";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import type { TestContext } from "node:test";
import type { Metadata } from "@grpc/grpc-js";
import { freeAddress } from "../../../test/support/addresses.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { ClientError, type FailedAttempt, formatStatusError, formatUpstreamError, Status } from "../light/index.ts";
import { testEachCaller } from "./testing/each-caller.ts";
import { type FakeMethod, FakeServer, Rejection, unaryHandler } from "./testing/fake-server.ts";
import { ManualDeps } from "./testing/manual-deps.ts";
import { RawServer } from "./testing/raw-server.ts";

const { Put, Range } = services["etcdserverpb.KV"];
const { Authenticate } = services["etcdserverpb.Auth"];
const { AuthenticateResponse, PutRequest, PutResponse, RangeRequest, RangeResponse } = etcdserverpb;

const soon = { timeoutMs: 5_000 };
const put = PutRequest.create({ key: Buffer.from("four"), value: Buffer.from("v") });
const get = RangeRequest.create({ key: Buffer.from("k") });

const answersPuts = unaryHandler(Put, ({ key }) =>
  PutResponse.create({ header: etcdserverpb.ResponseHeader.create({ revision: key.length }) }),
);
const answersGets = unaryHandler(Range, () => RangeResponse.create({ count: 7 }));

/** Rejects the first `times` calls. */
function refusing<Q, A>(
  method: Parameters<typeof unaryHandler<Q, A>>[0],
  rejections: readonly Rejection[],
  answer: () => A,
): FakeMethod {
  const left = [...rejections];
  return unaryHandler(method, () => {
    const rejection = left.shift();
    if (rejection !== undefined) throw rejection;
    return answer();
  });
}

function isError(code: number, message: string | RegExp): (error: unknown) => boolean {
  return (error) => {
    assert.ok(error instanceof ClientError, String(error));
    assert.equal(error.code, code, error.message);
    if (typeof message === "string") assert.equal(error.message, message);
    else assert.match(error.message, message);
    return true;
  };
}

testEachCaller("a call gets a response", async (t, make) => {
  const server = await FakeServer.start(t, [answersPuts]);
  for (const endpoint of [server.endpoint, `http://${server.endpoint}`, `http://${server.endpoint}/`]) {
    const { header } = await make({ endpoints: [endpoint] }).unary(Put, put, soon);
    assert.equal(header?.revision, 4);
  }
});

testEachCaller("a unix socket can be an endpoint", async (t, make) => {
  const directory = await mkdtemp(join(tmpdir(), "etcd client-"));
  t.after(() => rm(directory, { recursive: true }));
  const file = join(directory, "etcd.sock");
  const server = new FakeServer([answersPuts], file);
  await server.start();
  t.after(() => server.stop());
  const local = relative(process.cwd(), file);
  for (const endpoint of [`unix://${file}`, `unix:${file}`, `unix:${local}`]) {
    await make({ endpoints: [endpoint] }).unary(Put, put, soon);
  }
  assert.equal(server.calls.length, 3);
});

testEachCaller("an error has the server's code and message", async (t, make) => {
  const text = 'etcdserver: no 100% "é"\n';
  const rejection = new Rejection(Status.resourceExhausted, text);
  const server = await FakeServer.start(t, [refusing(Put, [rejection], () => PutResponse.create())]);
  const failed: FailedAttempt[] = [];
  const caller = make({ endpoints: [server.endpoint], onFailedAttempt: (f) => failed.push(f) });
  await assert.rejects(caller.unary(Put, put, soon), isError(Status.resourceExhausted, text));
  assert.equal(failed.length, 1);
  assert.equal(failed[0]!.method, "/etcdserverpb.KV/Put");
  assert.equal(failed[0]!.endpoint, server.endpoint);
  assert.equal(formatUpstreamError(failed[0]!.error), text);
  assert.equal(formatStatusError(failed[0]!.error), `rpc error: code = ResourceExhausted desc = ${text}`);
});

testEachCaller("large requests and responses arrive complete", async (t, make) => {
  const value = Buffer.alloc(1_900_000, "abcdefg");
  const large = Buffer.alloc(40_000_000, "0123456789");
  const server = await FakeServer.start(t, [
    unaryHandler(Put, (request) => {
      assert.ok(request.value.equals(value));
      return PutResponse.create();
    }),
    unaryHandler(Range, () => RangeResponse.create({ kvs: [{ ...kv, value: large }] })),
  ]);
  const caller = make({ endpoints: [server.endpoint] });
  await caller.unary(Put, PutRequest.create({ key: Buffer.from("k"), value }), soon);
  const { kvs } = await caller.unary(Range, get, { timeoutMs: 30_000 });
  assert.ok(kvs[0]!.value.equals(large));
});

const kv = {
  key: Buffer.from("k"),
  createRevision: 1,
  modRevision: 1,
  version: 1,
  value: Buffer.alloc(0),
  lease: 0n,
  unknown: undefined,
};

testEachCaller("messages over the limits are neither sent nor accepted", async (t, make) => {
  const server = await FakeServer.start(t, [
    answersPuts,
    unaryHandler(Range, () => RangeResponse.create({ kvs: [{ ...kv, value: Buffer.alloc(5_000) }] })),
  ]);
  const caller = make({ endpoints: [server.endpoint], sendBytesMax: 1_000, receiveBytesMax: 2_000 });
  const request = PutRequest.create({ key: Buffer.from("k"), value: Buffer.alloc(995) });
  const sent = /^trying to send message larger than max \(1001 vs\. 1000\)$/;
  await assert.rejects(caller.unary(Put, request, soon), isError(Status.resourceExhausted, sent));
  assert.equal(server.calls.length, 0);
  await assert.rejects(
    caller.unary(Range, get, soon),
    isError(Status.resourceExhausted, /^grpc: received message larger than max \(\d+ vs\. 2000\)$/),
  );
});

testEachCaller("concurrent calls do not wait for each other", async (t, make) => {
  const both = Promise.withResolvers<void>();
  let waiting = 0;
  const server = await FakeServer.start(t, [
    unaryHandler(Range, async () => {
      waiting += 1;
      if (waiting === 50) both.resolve();
      await both.promise;
      return RangeResponse.create({ count: waiting });
    }),
  ]);
  const caller = make({ endpoints: [server.endpoint] });
  const responses = await Promise.all(Array.from({ length: 50 }, () => caller.unary(Range, get, soon)));
  assert.equal(responses.length, 50);
});

testEachCaller("the deadline ends a call, with upstream etcd's message", async (t, make) => {
  const { server, asked } = await silentServer(t);
  const deps = new ManualDeps();
  const caller = make({ endpoints: [server.endpoint], deps });
  const late = isError(Status.deadlineExceeded, "context deadline exceeded");
  const rejected = assert.rejects(caller.unary(Range, get, { timeoutMs: 60_000 }), late);
  await asked;
  await deps.advance(60_000);
  await rejected;
  assert.equal(server.calls.length, 1);
});

/** A server that never responds, and a promise that resolves with the first request. */
async function silentServer(t: TestContext) {
  const { promise: asked, resolve: hear } = Promise.withResolvers<void>();
  const answer = (): Promise<never> => {
    hear();
    return new Promise(() => {});
  };
  return { server: await FakeServer.start(t, [unaryHandler(Range, answer)]), asked };
}

testEachCaller("a dial timeout of 0 or less means none, as in upstream clients", async (t, make) => {
  const server = await FakeServer.start(t, [answersGets]);
  for (const dialTimeoutMs of [0, -1_000]) {
    const caller = make({ endpoints: [server.endpoint], dialTimeoutMs, keepaliveTimeoutMs: 0 });
    assert.equal((await caller.unary(Range, get, soon)).count, 7);
  }
});

testEachCaller("an impossibly short dial timeout does not block the event loop", async (t, make) => {
  const mute = await RawServer.start(t, { onConnection: () => {} });
  const caller = make({ endpoints: [mute.endpoint], dialTimeoutMs: 0.001 });
  const late = isError(Status.deadlineExceeded, "context deadline exceeded");
  await assert.rejects(caller.unary(Range, get, { timeoutMs: 100 }), late);
});

testEachCaller("a call is cancelled when its signal aborts", async (t, make) => {
  const { server, asked } = await silentServer(t);
  const caller = make({ endpoints: [server.endpoint] });
  const abort = new AbortController();
  const call = caller.unary(Range, get, { signal: abort.signal });
  await asked;
  abort.abort();
  await assert.rejects(call, isError(Status.cancelled, "context canceled"));
  await assert.rejects(
    caller.unary(Range, get, { signal: abort.signal }),
    isError(Status.cancelled, "context canceled"),
  );
});

testEachCaller("closing the client ends waiting calls", async (t, make) => {
  const { server, asked } = await silentServer(t);
  const caller = make({ endpoints: [server.endpoint] });
  const call = caller.unary(Range, get);
  await asked;
  caller.close();
  await assert.rejects(call, isError(Status.cancelled, /closing/));
  await assert.rejects(caller.unary(Range, get), isError(Status.cancelled, /closing/));
});

testEachCaller("an unreachable server is skipped", async (t, make) => {
  const server = await FakeServer.start(t, [answersPuts]);
  const caller = make({ endpoints: [await freeAddress(), server.endpoint] });
  for (let n = 0; n < 3; n += 1) {
    assert.equal((await caller.unary(Put, put, soon)).header?.revision, 4);
  }
});

testEachCaller("without any server a call waits for its deadline, and the error says why", async (t, make) => {
  const endpoint = await freeAddress();
  const deps = new ManualDeps();
  const jitter = t.mock.method(deps, "fraction");
  const failed: FailedAttempt[] = [];
  const caller = make({ endpoints: [endpoint], deps, onFailedAttempt: (f) => failed.push(f) });
  const late = isError(Status.deadlineExceeded, "context deadline exceeded");
  const rejected = assert.rejects(caller.unary(Put, put, { timeoutMs: 300 }), late);
  // The second pause is the one after the refused connection.
  while (jitter.mock.callCount() < 2) await deps.yield();
  await deps.advance(300);
  await rejected;
  assert.equal(failed.length, 1);
  assert.match(
    formatStatusError(failed[0]!.error),
    /^rpc error: code = DeadlineExceeded desc = latest balancer error: last connection error: connection error: desc = "transport: Error while dialing: dial tcp [\d.]+:\d+: connect: connection refused"$/,
  );
});

testEachCaller("a write finds a server that starts later", async (t, make) => {
  const server = new FakeServer([answersPuts]);
  await server.start();
  server.stop();
  const call = make({ endpoints: [server.endpoint] }).unary(Put, put, { timeoutMs: 20_000 });
  await server.start();
  t.after(() => server.stop());
  assert.equal((await call).header?.revision, 4);
  assert.equal(server.calls.length, 1);
});

testEachCaller("without any server a call fails at once if configured", async (_, make) => {
  const endpoint = await freeAddress();
  const caller = make({ endpoints: [endpoint], whenUnreachable: "fail" });
  const unreachable = `no endpoint can be reached: ${endpoint}`;
  await assert.rejects(caller.unary(Put, put), isError(Status.unavailable, unreachable));
});

const lost = new Rejection(Status.unavailable, "etcdserver: leader changed");

testEachCaller("reads are retried at the next server", async (t, make) => {
  const first = await FakeServer.start(t, [refusing(Range, Array(100).fill(lost), () => RangeResponse.create())]);
  const second = await FakeServer.start(t, [answersGets]);
  const failed: FailedAttempt[] = [];
  const caller = make({ endpoints: [first.endpoint, second.endpoint], onFailedAttempt: (f) => failed.push(f) });
  assert.equal((await caller.unary(Range, get, soon)).count, 7);
  assert.equal((await caller.unary(Range, get, soon)).count, 7);
  assert.deepEqual(
    failed.map(({ attempt, endpoint }) => [attempt, endpoint]),
    [[0, first.endpoint]],
  );
});

testEachCaller("reads are retried at the only server, but not forever", async (t, make) => {
  const healed = await FakeServer.start(t, [
    refusing(Range, [lost, lost, lost], () => RangeResponse.create({ count: 3 })),
  ]);
  assert.equal((await make({ endpoints: [healed.endpoint] }).unary(Range, get, soon)).count, 3);
  assert.equal(healed.calls.length, 4);
  const broken = await FakeServer.start(t, [refusing(Range, Array(100).fill(lost), () => RangeResponse.create())]);
  const caller = make({ endpoints: [broken.endpoint], attemptsMax: 5 });
  await assert.rejects(caller.unary(Range, get, soon), isError(Status.unavailable, lost.message));
  assert.equal(broken.calls.length, 5);
});

testEachCaller("a write that may have been executed is not retried", async (t, make) => {
  const server = await FakeServer.start(t, [refusing(Put, [lost], () => PutResponse.create())]);
  const other = await FakeServer.start(t, [answersPuts]);
  const caller = make({ endpoints: [server.endpoint, other.endpoint] });
  await assert.rejects(caller.unary(Put, put, soon), isError(Status.unavailable, lost.message));
  assert.equal(server.calls.length + other.calls.length, 1);
});

for (const code of [Status.unavailable, Status.failedPrecondition]) {
  testEachCaller(
    `calls that a learner rejects with code ${code} are retried at other servers, also writes`,
    async (t, make) => {
      const message = "etcdserver: rpc not supported for learner";
      const rejection = new Rejection(code, message);
      const learner = await FakeServer.start(t, [refusing(Put, Array(9).fill(rejection), () => PutResponse.create())]);
      const voter = await FakeServer.start(t, [answersPuts]);
      const caller = make({ endpoints: [learner.endpoint, voter.endpoint] });
      assert.equal((await caller.unary(Put, put, soon)).header?.revision, 4);
      const alone = make({ endpoints: [learner.endpoint] });
      await assert.rejects(alone.unary(Put, put, soon), isError(code, message));
    },
  );
}

function tokenOf(metadata: Metadata): string {
  return metadata.get("token").join(",");
}

/** Issues tokens t1, t2, ... and accepts only the last one. */
function withTokens(): { readonly methods: readonly FakeMethod[]; readonly expire: () => void } {
  let given = 0;
  let taken = 0;
  const methods = [
    unaryHandler(Authenticate, ({ name, password }) => {
      if (name !== "root" || password !== "pw") {
        const message = "etcdserver: authentication failed, invalid user ID or password";
        throw new Rejection(Status.invalidArgument, message);
      }
      given += 1;
      taken = given;
      return AuthenticateResponse.create({ token: `t${given}` });
    }),
    unaryHandler(Put, (_, metadata) => {
      if (tokenOf(metadata) === `t${taken}`) return PutResponse.create();
      throw new Rejection(Status.unauthenticated, "etcdserver: invalid auth token");
    }),
  ];
  return {
    methods,
    expire: () => {
      taken = -1;
    },
  };
}

const credentials = { user: "root", password: "pw" };

testEachCaller("a token is fetched once for all calls, and again when it has expired", async (t, make) => {
  const { methods, expire } = withTokens();
  const server = await FakeServer.start(t, methods);
  const caller = make({ endpoints: [server.endpoint], credentials });
  await Promise.all([1, 2, 3].map(() => caller.unary(Put, put, soon)));
  assert.equal(server.callsOf(Authenticate.path).length, 1);
  expire();
  await Promise.all([1, 2, 3].map(() => caller.unary(Put, put, soon)));
  assert.equal(server.callsOf(Authenticate.path).length, 2);
});

testEachCaller("a new token that is rejected is not renewed again", async (t, make) => {
  const server = await FakeServer.start(t, [
    unaryHandler(Authenticate, () => AuthenticateResponse.create({ token: "t" })),
    unaryHandler(Put, () => {
      throw new Rejection(Status.unauthenticated, "etcdserver: invalid auth token");
    }),
  ]);
  const caller = make({ endpoints: [server.endpoint], credentials });
  const refused = isError(Status.unauthenticated, "etcdserver: invalid auth token");
  await assert.rejects(caller.unary(Put, put, soon), refused);
  assert.equal(server.callsOf(Put.path).length, 2);
  assert.equal(server.callsOf(Authenticate.path).length, 2);
});

testEachCaller("a wrong password is reported", async (t, make) => {
  const server = await FakeServer.start(t, withTokens().methods);
  const failed: string[] = [];
  const caller = make({
    endpoints: [server.endpoint],
    credentials: { user: "root", password: "no" },
    onFailedAttempt: ({ method }) => failed.push(method),
  });
  const refused = isError(Status.invalidArgument, /invalid user ID or password$/);
  await assert.rejects(caller.authenticate(soon), refused);
  await assert.rejects(caller.unary(Put, put, soon), refused);
  assert.equal(server.callsOf(Put.path).length, 0);
  assert.deepEqual(failed, [Authenticate.path, Authenticate.path]);
});

testEachCaller("servers without authentication need no token", async (t, make) => {
  const server = await FakeServer.start(t, [
    unaryHandler(Authenticate, () => {
      const message = "etcdserver: authentication is not enabled";
      throw new Rejection(Status.failedPrecondition, message);
    }),
    answersPuts,
  ]);
  const caller = make({ endpoints: [server.endpoint], credentials });
  await caller.authenticate(soon);
  await caller.unary(Put, put, soon);
  assert.equal(tokenOf(server.callsOf(Put.path)[0]!.metadata), "");
  assert.equal(server.callsOf(Authenticate.path).length, 1);
});

testEachCaller("a call can require a leader", async (t, make) => {
  const server = await FakeServer.start(t, [answersPuts]);
  const caller = make({ endpoints: [server.endpoint] });
  await caller.unary(Put, put, soon);
  await caller.unary(Put, put, { ...soon, requiresLeader: true });
  assert.deepEqual(
    server.calls.map(({ metadata }) => metadata.get("hasleader")),
    [[], ["true"]],
  );
});

testEachCaller("a login may take as long as its call, even if a call with less time began it", async (t, make) => {
  const arrivals = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const response = Promise.withResolvers<etcdserverpb.AuthenticateResponse>();
  let logins = 0;
  const slowLogin = unaryHandler(Authenticate, () => {
    arrivals[logins++]!.resolve();
    return response.promise;
  });
  const server = await FakeServer.start(t, [slowLogin, answersPuts]);
  const deps = new ManualDeps();
  const caller = make({ endpoints: [server.endpoint], credentials, deps, dialTimeoutMs: 20_000 });
  const hurried = assert.rejects(caller.unary(Put, put, { timeoutMs: 100 }), { code: Status.deadlineExceeded });
  await arrivals[0]!.promise;
  const patient = caller.unary(Put, put, { timeoutMs: 60_000 });
  await deps.advance(100);
  await hurried;
  await deps.advance(20_000);
  await arrivals[1]!.promise;
  await deps.advance(25_000);
  response.resolve(AuthenticateResponse.create({ token: "t" }));
  await patient;
  assert.equal(server.callsOf(Put.path).length, 1);
});

testEachCaller(
  "at a stalled member, a read moves, and a write waits or fails but is never repeated",
  async (t, make) => {
    const { MemberList } = services["etcdserverpb.Cluster"];
    const never = (): Promise<never> => new Promise(() => {});
    const late = Promise.withResolvers<etcdserverpb.PutResponse>();
    const stalled = await FakeServer.start(t, [
      unaryHandler(Range, never),
      unaryHandler(MemberList, never),
      unaryHandler(Put, ({ key }) => (key.length === 0 ? PutResponse.create() : late.promise)),
    ]);
    const healthy = new FakeServer([answersGets, answersPuts]);
    await healthy.start();
    healthy.stop();
    const caller = make({ endpoints: [stalled.endpoint, healthy.endpoint] });
    await caller.unary(Put, PutRequest.create());
    const patient = caller.unary(Put, put);
    const failed = assert.rejects(caller.unary(Put, put, { failsOnStall: true }), /makes no progress/);
    const read = caller.unary(Range, get);
    await healthy.start();
    t.after(() => healthy.stop());
    assert.equal((await read).count, 7);
    await failed;
    late.resolve(PutResponse.create());
    await patient;
    assert.equal(healthy.callsOf(Put.path).length, 0);
  },
);

testEachCaller("the window lets a distant server send at 1 Gbit/s", async (t, make) => {
  const server = createServer().listen(0, "127.0.0.1");
  t.after(() => void server.close());
  await once(server, "listening");
  make({ endpoints: [`127.0.0.1:${(server.address() as AddressInfo).port}`] })
    .unary(Range, get)
    .catch(() => {});
  const [stream] = await once(server, "stream");
  const { session } = stream.on("error", () => {});
  const bytesIn100Ms = 12_500_000;
  assert.ok(session.remoteSettings.initialWindowSize >= bytesIn100Ms);
  assert.ok(session.state.remoteWindowSize >= bytesIn100Ms);
});

testEachCaller("redials share a lookup that takes longer than the dial timeout", async (t, make) => {
  const server = await FakeServer.start(t, [answersGets]);
  const addresses = Promise.withResolvers();
  const lookup = t.mock.method(dns, "lookup", () => addresses.promise);
  const deps = new ManualDeps();
  const call = make({ endpoints: [server.endpoint.replace("127.0.0.1", "localhost")], deps }).unary(Range, get);
  await deps.yield();
  await deps.advance(9_000);
  assert.equal(lookup.mock.callCount(), 1);
  addresses.resolve([{ address: "127.0.0.1", family: 4 }]);
  assert.equal((await call).count, 7);
});
