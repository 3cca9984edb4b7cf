// Keeping leases alive, on a manual clock.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import { ClientError, Status } from "../../light/index.ts";
import { Client } from "../client.ts";
import { streamLimits } from "../limits.ts";
import { FakeServer, streaming } from "../testing/fake-server.ts";
import { ServedStreams } from "../testing/served-streams.ts";

const { LeaseKeepAlive } = services["etcdserverpb.Lease"];
const { LeaseKeepAliveResponse } = etcdserverpb;

type Request = etcdserverpb.LeaseKeepAliveRequest;
type Response = etcdserverpb.LeaseKeepAliveResponse;

async function setUp(t: TestContext) {
  const streams = new ServedStreams<Request, Response>();
  const server = await FakeServer.start(t, [streaming(LeaseKeepAlive, streams.serve)]);
  const clock = new ManualClock();
  const deps = Object.assign(clock, { fraction: () => 0.5 });
  const client = new Client({ endpoints: [server.endpoint], deps });
  t.after(() => client.close());
  return { client, clock, server, streams };
}

function answer(id: bigint, ttl: bigint): Response {
  return LeaseKeepAliveResponse.create({ id, ttl });
}

test("a lease is renewed at once, and whenever a third of its TTL has passed", async (t) => {
  const { client, clock, streams } = await setUp(t);
  const responses = client.keepAlive(7n);
  const stream = await streams.next();
  for (const ttl of [3n, 9n, 3n]) {
    assert.equal((await stream.request()).id, 7n);
    stream.call.write(answer(7n, ttl));
    assert.equal((await responses.next()).value.ttl, ttl);
    await clock.advance(Number(ttl) * 333 - 50);
    assert.equal(stream.pending, 0);
    await clock.advance(Number(ttl) + 50);
  }
  assert.equal((await stream.request()).id, 7n);
});

test("all leases share a stream, and all readers of a lease share its renewals", async (t) => {
  const { client, streams } = await setUp(t);
  const one = [client.keepAlive(1n), client.keepAlive(1n)];
  const two = client.keepAlive(2n);
  const stream = await streams.next();
  assert.deepEqual([(await stream.request()).id, (await stream.request()).id], [1n, 2n]);
  stream.call.write(answer(2n, 20n));
  stream.call.write(answer(1n, 10n));
  for (const reader of one) assert.equal((await reader.next()).value.ttl, 10n);
  assert.equal((await two.next()).value.ttl, 20n);
});

test("it ends when the server no longer has the lease", async (t) => {
  const { client, clock, streams } = await setUp(t);
  const responses = client.keepAlive(7n);
  const stream = await streams.next();
  await stream.request();
  stream.call.write(answer(7n, 0n));
  assert.deepEqual(await responses.next(), { done: true, value: undefined });
  assert.equal(clock.pendingTimers, 0);
});

test("it ends when the lease's TTL has passed without a response", async (t) => {
  const { client, clock, streams } = await setUp(t);
  const responses = client.keepAlive(7n);
  const stream = await streams.next();
  await stream.request();
  stream.call.write(answer(7n, 6n));
  await responses.next();
  await clock.advance(5_999);
  const end = responses.next();
  await clock.advance(1);
  assert.deepEqual(await end, { done: true, value: undefined });
});

test("without a first response it times out", async (t) => {
  const { client, clock, streams } = await setUp(t);
  const responses = client.keepAlive(7n);
  await (await streams.next()).request();
  await clock.advance(streamLimits.firstKeepAliveMs);
  assert.deepEqual(await responses.next(), { done: true, value: undefined });
});

test("a broken stream is reopened, and pending renewals are sent again", async (t) => {
  const { client, clock, streams } = await setUp(t);
  const responses = client.keepAlive(7n);
  const first = await streams.next();
  await first.request();
  first.call.write(answer(7n, 60n));
  await responses.next();
  first.fail(Status.unavailable, "etcdserver: no leader");
  const read = responses.next();
  const second = streams.next();
  const opened = second.then(() => true);
  // The pause starts when the client learns of the end.
  while (!(await Promise.race([opened, clock.yield().then(() => false)]))) clock.advance(10);
  assert.equal((await (await second).request()).id, 7n);
  (await second).call.write(answer(7n, 50n));
  assert.equal((await read).value.ttl, 50n);
});

test("a non-retryable error is reported", async (t) => {
  const { client, streams } = await setUp(t);
  const responses = client.keepAlive(7n);
  (await streams.next()).fail(Status.unauthenticated, "etcdserver: no");
  await assert.rejects(responses.next(), (error) => {
    assert.ok(error instanceof ClientError);
    assert.equal(error.message, "etcdserver: no");
    return true;
  });
});

test("renewals stop when the last reader stops", async (t) => {
  const { client, clock, streams } = await setUp(t);
  const abort = new AbortController();
  const first = client.keepAlive(7n, { signal: abort.signal });
  const second = client.keepAlive(7n);
  const stream = await streams.next();
  await stream.request();
  const cancelled = new Promise((resolve) => stream.call.once("cancelled", resolve));
  stream.call.write(answer(7n, 6n));
  for await (const { ttl } of second) {
    assert.equal(ttl, 6n);
    break;
  }
  assert.equal((await first.next()).value.ttl, 6n);
  const end = first.next();
  abort.abort();
  assert.deepEqual(await end, { done: true, value: undefined });
  await cancelled;
  assert.equal(clock.pendingTimers, 0);
});

test("a slow reader loses the oldest responses", async (t) => {
  const { client, clock, streams } = await setUp(t);
  const slow = client.keepAlive(7n);
  const quick = client.keepAlive(7n);
  const stream = await streams.next();
  const rounds = streamLimits.keepAliveResponses + 2;
  for (let round = 1; round <= rounds; round += 1) {
    await stream.request();
    stream.call.write(answer(7n, BigInt(round)));
    assert.equal((await quick.next()).value.ttl, BigInt(round));
    await clock.advance(round * 334);
  }
  assert.equal((await slow.next()).value.ttl, 3n);
});

test("a renewal without a response is sent again over another connection, in time", async (t) => {
  const { client, clock, server, streams } = await setUp(t);
  const responses = client.keepAlive(7n, { endsMs: clock.monotonicMs() + 9_000 });
  const first = await streams.next();
  await first.request();
  first.call.write(answer(7n, 9n));
  await responses.next();
  const left = new Promise((resolve) => first.call.once("cancelled", resolve));
  await clock.advance(3_000);
  await first.request();
  await clock.advance(3_000);
  await left;
  const second = await streams.next();
  assert.equal((await second.request()).id, 7n);
  assert.notEqual(second.call.getPeer(), first.call.getPeer());
  second.call.write(answer(7n, 9n));
  assert.equal((await responses.next()).value.ttl, 9n);
  assert.equal(server.callsOf(LeaseKeepAlive.path).length, 2);
});

test("the TTL of a lease counts from the request, not from the response", async (t) => {
  const { client, clock, streams } = await setUp(t);
  const responses = client.keepAlive(7n, { endsMs: clock.monotonicMs() + 6_000 });
  const stream = await streams.next();
  await stream.request();
  await clock.advance(1_500);
  stream.call.write(answer(7n, 6n));
  await responses.next();
  const end = responses.next();
  await clock.advance(4_500);
  assert.deepEqual(await end, { done: true, value: undefined });
});
