// Watches at a server scripted by the test.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import { ClientError, type ClientOptions, Status } from "../../light/index.ts";
import { policyLimits } from "../../policy/index.ts";
import { Client } from "../client.ts";
import { streamLimits } from "../limits.ts";
import { FakeServer, unaryHandler } from "../testing/fake-server.ts";
import { FakeWatches, putEvent } from "../testing/fake-watch.ts";
import { ManualDeps } from "../testing/manual-deps.ts";
import type { WatchOptions } from "./watch-options.ts";

const { Authenticate } = services["etcdserverpb.Auth"];
const { AuthenticateResponse, RangeResponse, ResponseHeader, StatusResponse } = etcdserverpb;

type Responses = AsyncGenerator<etcdserverpb.WatchResponse>;

interface Setup {
  readonly client: Client;
  readonly watches: FakeWatches;
  readonly server: FakeServer;
}

async function setUp(
  t: TestContext,
  options: Partial<ClientOptions> = {},
  { version = "", revision = 0 } = {},
): Promise<Setup> {
  const watches = new FakeWatches();
  const server = await FakeServer.start(t, [
    watches.method,
    unaryHandler(services["etcdserverpb.Maintenance"].Status, () => StatusResponse.create({ version })),
    unaryHandler(services["etcdserverpb.KV"].Range, () =>
      RangeResponse.create({ header: ResponseHeader.create({ revision }) }),
    ),
    unaryHandler(Authenticate, () => AuthenticateResponse.create({ token: "t" })),
  ]);
  const client = new Client({ endpoints: [server.endpoint], ...options });
  t.after(() => client.close());
  return { client, watches, server };
}

const key = { key: Buffer.from("k") };

/** The revisions of the events in the next response. */
async function revisionsOf(responses: Responses): Promise<number[]> {
  const { value } = await responses.next();
  return value.events.map((event: { kv: { modRevision: number } }) => event.kv.modRevision);
}

async function failureOf(responses: Responses): Promise<ClientError> {
  const error = await responses.next().then(
    () => undefined,
    (reason: unknown) => reason,
  );
  assert.ok(error instanceof ClientError, String(error));
  return error;
}

test("the request contains the options", async (t) => {
  const { client, watches } = await setUp(t);
  const options: WatchOptions = {
    key: Buffer.from("a"),
    rangeEnd: Buffer.from("b"),
    startRevision: 7,
    prevKv: true,
    progressNotify: true,
    fragment: true,
    noPut: true,
    noDelete: true,
  };
  client.watch(options);
  const request = await (await watches.next()).creation();
  assert.equal(request.key.toString(), "a");
  assert.equal(request.rangeEnd.toString(), "b");
  assert.equal(request.startRevision, 7n);
  assert.deepEqual([request.prevKv, request.progressNotify, request.fragment], [true, true, true]);
  assert.deepEqual(request.filters, [0, 1]);
});

test("all watches share a stream, and those that require a leader share another one", async (t) => {
  const { client, watches, server } = await setUp(t);
  const responses = [client.watch(key), client.watch(key), client.watch(key)];
  const stream = await watches.next();
  for (const at of [0, 1, 2]) await stream.create(at, 10);
  stream.events(2, [12]);
  stream.events(0, [11]);
  stream.events(1, [13]);
  assert.deepEqual(await Promise.all(responses.map(revisionsOf)), [[11], [13], [12]]);
  client.watch({ ...key, requiresLeader: true });
  await (await watches.next()).creation();
  assert.deepEqual(
    server.calls.map(({ metadata }) => metadata.get("hasleader")),
    [[], ["true"]],
  );
});

test("after a broken stream a watch resumes after the last event delivered", async (t) => {
  const { client, watches } = await setUp(t);
  const responses = client.watch(key);
  const first = await watches.next();
  assert.equal((await first.create(0, 10)).startRevision, 0n);
  first.events(0, [11, 12]);
  assert.deepEqual(await revisionsOf(responses), [11, 12]);
  // Delivered to the client, but not yet read: it must not arrive twice either.
  first.events(0, [15]);
  first.fail(Status.unavailable, "gone");
  const second = await watches.next();
  assert.equal((await second.create(5, 20)).startRevision, 16n);
  second.events(5, [16, 21]);
  assert.deepEqual(await revisionsOf(responses), [15]);
  assert.deepEqual(await revisionsOf(responses), [16, 21]);
});

test("a watch from now on without events resumes where it began", async (t) => {
  const { client, watches } = await setUp(t);
  client.watch(key);
  const first = await watches.next();
  await first.create(0, 10);
  first.fail(Status.internal, "broken");
  const second = await watches.next();
  assert.equal((await second.create(0, 30)).startRevision, 11n);
  second.fail(Status.unavailable, "gone");
  assert.equal((await (await watches.next()).creation()).startRevision, 11n);
});

test("a progress notification moves the position of a watch; the response to a request does not", async (t) => {
  const { client, watches } = await setUp(t);
  const responses = client.watch({ ...key, progressNotify: true });
  const first = await watches.next();
  await first.create(0, 10);
  first.respond({ watchId: 0n, revision: 25 });
  assert.equal((await responses.next()).value.header.revision, 25);
  client.requestProgress();
  assert.ok((await first.request()).progressRequest);
  first.respond({ watchId: -1n, revision: 40 });
  assert.equal((await responses.next()).value.header.revision, 40);
  first.fail(Status.unavailable, "gone");
  assert.equal((await (await watches.next()).creation()).startRevision, 26n);
});

test("a progress request waits until there is a watch, and is repeated if its stream breaks", async (t) => {
  const { client, watches } = await setUp(t);
  const responses = client.watch(key);
  client.requestProgress();
  const broken = await watches.next();
  await broken.create(0, 10);
  await broken.request();
  broken.fail(Status.unavailable, "gone");
  const stream = await watches.next();
  await stream.create(0, 10);
  assert.ok((await stream.request()).progressRequest);
  stream.respond({ watchId: -1n, revision: 12 });
  assert.equal((await responses.next()).value.header.revision, 12);
});

test("fragments are joined, and dropped if the stream breaks between them", async (t) => {
  const { client, watches } = await setUp(t);
  const responses = client.watch({ ...key, fragment: true });
  const other = client.watch(key);
  const first = await watches.next();
  await first.create(0, 10);
  await first.create(1, 10);
  first.events(0, [11], true);
  first.events(1, [11]);
  first.events(0, [11], true);
  first.events(0, [11, 12]);
  assert.deepEqual(await revisionsOf(other), [11]);
  assert.deepEqual(await revisionsOf(responses), [11, 11, 11, 12]);
  first.events(0, [13], true);
  first.fail(Status.unavailable, "gone");
  const second = await watches.next();
  assert.equal((await second.create(0, 20)).startRevision, 13n);
});

test("compaction ends a watch, and the error has the compact revision", async (t) => {
  const { client, watches } = await setUp(t);
  const responses = client.watch({ ...key, startRevision: 3 });
  const stream = await watches.next();
  await stream.create(0, 10);
  stream.respond({ watchId: 0n, canceled: true, compactRevision: 8 });
  const error = await failureOf(responses);
  assert.equal(error.code, Status.outOfRange);
  assert.equal(error.message, "etcdserver: mvcc: required revision has been compacted");
  assert.equal(error.compactRevision, 8);
  assert.deepEqual(await responses.next(), { done: true, value: undefined });
});

test("a compacted watch is cancelled, so that its ID is free", async (t) => {
  const { client, watches } = await setUp(t);
  const [compacted] = [client.watch(key), client.watch(key)];
  const stream = await watches.next();
  for (const id of [0, 1]) await stream.create(id, 10);
  stream.respond({ watchId: 0n, canceled: true, compactRevision: 8 });
  await failureOf(compacted);
  assert.equal((await stream.request()).cancelRequest?.watchId, 0n);
});

test("a rejected watch reports the reason, and does not affect the others", async (t) => {
  const { client, watches } = await setUp(t);
  const refused = client.watch(key);
  const responses = client.watch(key);
  const stream = await watches.next();
  await stream.creation();
  const cancelReason = "rpc error: code = PermissionDenied desc = etcdserver: permission denied";
  stream.respond({ watchId: -1n, created: true, canceled: true, cancelReason });
  await stream.create(0, 10);
  stream.events(0, [11]);
  assert.equal((await failureOf(refused)).message, cancelReason);
  assert.deepEqual(await revisionsOf(responses), [11]);
});

test("a non-retryable error ends all watches", async (t) => {
  for (const [code, message] of [
    [Status.permissionDenied, "no"],
    [Status.unavailable, "etcdserver: no leader"],
  ] as const) {
    const { client, watches } = await setUp(t);
    const responses = [client.watch(key), client.watch(key)];
    (await watches.next()).fail(code, message);
    for (const each of responses) assert.equal((await failureOf(each)).message, message);
    // The next watch starts anew.
    const again = client.watch(key);
    const stream = await watches.next();
    await stream.create(0, 1);
    stream.events(0, [2]);
    assert.deepEqual(await revisionsOf(again), [2]);
  }
});

test("a stale token is renewed and the watches resume, but not forever", async (t) => {
  const credentials = { user: "u", password: "p" };
  const { client, watches, server } = await setUp(t, { credentials });
  const cancelReason = "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token";
  const responses = client.watch({ ...key, startRevision: 5 });
  const first = await watches.next();
  await first.creation();
  first.respond({ watchId: -1n, created: true, canceled: true, cancelReason });
  const second = await watches.next();
  assert.equal((await second.create(0, 10)).startRevision, 5n);
  second.events(0, [6]);
  assert.deepEqual(await revisionsOf(responses), [6]);
  assert.equal(server.callsOf(Authenticate.path).length, 2);
  second.respond({ watchId: 0n, canceled: true, cancelReason });
  for (let login = 0; login < policyLimits.loginsMax; login++) {
    const next = await watches.next();
    await next.creation();
    next.respond({ watchId: -1n, created: true, canceled: true, cancelReason });
  }
  assert.equal((await failureOf(responses)).message, cancelReason);
});

test("a watch is cancelled when its reader stops, and the last one ends the stream", async (t) => {
  const { client, watches } = await setUp(t);
  const abort = new AbortController();
  const first = client.watch(key);
  const second = client.watch({ ...key, signal: abort.signal });
  const stream = await watches.next();
  await stream.create(0, 10);
  await stream.create(1, 10);
  stream.events(0, [11]);
  for await (const response of first) {
    assert.equal(response.events.length, 1);
    break;
  }
  assert.equal((await stream.request()).cancelRequest?.watchId, 0n);
  const cancelled = new Promise((resolve) => stream.call.once("cancelled", resolve));
  const end = second.next();
  abort.abort();
  assert.deepEqual(await end, { done: true, value: undefined });
  await cancelled;
});

test("a watch created while the last one ends is not confused with it", async (t) => {
  const { client, watches } = await setUp(t);
  for (let round = 0; round < 5; round += 1) {
    const responses = client.watch({ ...key, createdNotify: true });
    const stream = await watches.next();
    await stream.create(0, 10);
    assert.equal((await responses.next()).value.created, true);
    await responses.return(undefined);
  }
});

test("a watch abandoned before it is created is cancelled once it is", async (t) => {
  const { client, watches } = await setUp(t);
  const abort = new AbortController();
  client.watch({ ...key, signal: abort.signal });
  const responses = client.watch(key);
  const stream = await watches.next();
  await stream.creation();
  abort.abort();
  stream.respond({ watchId: 0n, created: true });
  await stream.create(1, 10);
  assert.equal((await stream.request()).cancelRequest?.watchId, 0n);
  stream.events(0, [11]);
  stream.events(1, [12]);
  assert.deepEqual(await revisionsOf(responses), [12]);
});

test("a watch with a slow reader leaves the stream and later resumes after its last event", async (t) => {
  const { client, watches } = await setUp(t);
  const slow = client.watch(key);
  const quick = client.watch(key);
  const stream = await watches.next();
  await stream.create(0, 10);
  await stream.create(1, 10);
  const value = Buffer.alloc(streamLimits.watchQueueBytes / 4 + 1);
  for (const revision of [11, 12, 13, 14, 15]) {
    stream.respond({ watchId: 0n, revision, events: [putEvent(revision, value)] });
  }
  assert.equal((await stream.request()).cancelRequest?.watchId, 0n);
  stream.events(1, [15]);
  assert.deepEqual(await revisionsOf(quick), [15]);
  const seen: number[] = [];
  for (let read = 0; read < 4; read += 1) seen.push(...(await revisionsOf(slow)));
  const again = await stream.create(2, 20);
  assert.equal(again.startRevision, 15n);
  stream.events(2, [15, 16]);
  seen.push(...(await revisionsOf(slow)));
  assert.deepEqual(seen, [11, 12, 13, 14, 15, 16]);
});

test("the created response is delivered once, if requested", async (t) => {
  const { client, watches } = await setUp(t);
  const responses = client.watch({ ...key, createdNotify: true });
  const first = await watches.next();
  await first.create(0, 10);
  assert.equal((await responses.next()).value.created, true);
  first.fail(Status.unavailable, "gone");
  const second = await watches.next();
  await second.create(0, 20);
  second.events(0, [21]);
  assert.deepEqual(await revisionsOf(responses), [21]);
});

test("closing the client ends its watches", async (t) => {
  const { client, watches } = await setUp(t);
  const responses = client.watch(key);
  const read = failureOf(responses);
  await (await watches.next()).create(0, 10);
  client.close();
  assert.match((await read).message, /closing/);
});

for (const [what, resumed, isRestore] of [
  ["another cluster", { clusterId: 2n, atMember: 90, atCluster: 90 }, true],
  ["a cluster that is back at an earlier revision", { clusterId: 1n, atMember: 20, atCluster: 21 }, true],
  ["a member that lags", { clusterId: 1n, atMember: 20, atCluster: 50 }, false],
  ["a proxy that reports no cluster", { clusterId: 0n, atMember: 50, atCluster: 50 }, false],
] as const) {
  test(`a watch that resumes at ${what} ${isRestore ? "reports a gap" : "continues"}`, async (t) => {
    const { client, watches } = await setUp(t, {}, { revision: resumed.atCluster });
    const responses = client.watch(key);
    const accept = async (clusterId: bigint, revision: number) => {
      const stream = await watches.next();
      await stream.creation();
      stream.respond({ created: true, header: ResponseHeader.create({ clusterId, revision }) });
      return stream;
    };
    (await accept(1n, 50)).fail(Status.unavailable, "gone");
    (await accept(resumed.clusterId, resumed.atMember)).events(0, [51]);
    if (isRestore) assert.equal((await failureOf(responses)).compactRevision, resumed.atCluster);
    else assert.deepEqual(await revisionsOf(responses), [51]);
  });
}

test("a quiet watch resumes at the server's progress, which does not cover a watch created meanwhile", async (t) => {
  const deps = new ManualDeps();
  const { client, watches } = await setUp(t, { deps }, { version: "3.5.13" });
  const quiet = client.watch({ ...key, createdNotify: true });
  const first = await watches.next();
  await first.create(0, 10);
  await quiet.next();
  await deps.advance(streamLimits.progressMs);
  assert.ok((await first.request()).progressRequest);
  client.watch({ ...key, startRevision: 3 });
  await first.create(1, 40);
  first.respond({ watchId: -1n, revision: 40 });
  first.fail(Status.unavailable, "gone");
  const second = await watches.next();
  assert.equal((await second.create(0, 40)).startRevision, 41n);
  assert.equal((await second.create(1, 40)).startRevision, 3n);
  second.events(0, [41]);
  assert.deepEqual(await revisionsOf(quiet), [41]);
});

test("the progress of a server that may report it too early moves no watch", async (t) => {
  const deps = new ManualDeps();
  const { client, watches } = await setUp(t, { deps }, { version: "3.5.12" });
  const quiet = client.watch({ ...key, createdNotify: true });
  const first = await watches.next();
  await first.create(0, 10);
  await quiet.next();
  await deps.advance(streamLimits.progressMs);
  // This response follows the one with the version.
  await client.unary(services["etcdserverpb.KV"].Range, etcdserverpb.RangeRequest.create());
  client.requestProgress();
  await first.request();
  first.respond({ watchId: -1n, revision: 40 });
  first.fail(Status.unavailable, "gone");
  assert.equal((await (await watches.next()).creation()).startRevision, 11n);
});
