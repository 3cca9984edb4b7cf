import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { testBudget } from "../../platform/base/testing/test-budget.ts";
import { Metrics } from "../../platform/host/index.ts";
import { createWatchFixture } from "../../store/watch/testing/fixture.ts";
import { LocalCalls, Metadata } from "../../wire/grpc/index.ts";
import { FrameType, frame, uint32Bytes } from "../../wire/http2/testing/raw-client.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";
import { createPacer } from "../core/testing/pacer.ts";
import { guardMethods } from "./guard-methods.ts";
import { openCall } from "./testing/open-call.ts";
import { callOnce, messagesOf, openGate, openWindows } from "./testing/raw-call.ts";
import { watchService } from "./watch.ts";

const logger = { debug() {}, info() {}, warn() {}, error() {} };
const users = { check() {}, onChanges: () => () => undefined };

test("a watch stream that fails on an invalid request releases its watchers", async () => {
  let closes = 0;
  const member = { watches: { openStream: () => ({ close: () => closes++ }) }, users } as unknown as Member;
  const methods = guardMethods(
    watchService(member, { clock: new ManualClock(), metrics: new Metrics().etcd }),
    openGate(),
  );
  const call = new LocalCalls(methods, { clock: new ManualClock(), logger }).begin(
    services["etcdserverpb.Watch"].Watch.path,
    { metadata: new Metadata([]), timeoutMs: undefined, peer: openCall().peer, memory: openCall().memory },
  )!;
  assert.equal(closes, 0);
  await call.send(Buffer.from([0xff]), { isLast: false });
  await assert.rejects(call.next(), /failed to unmarshal/);
  assert.equal(closes, 1);
});

const { WatchCreateRequest, WatchRequest, WatchResponse } = etcdserverpb;

/** A client that has read nothing yet of a delete of 10 MB, which a put follows. */
async function watchLargeDelete(fragment: boolean) {
  const fixture = await createWatchFixture({ pageCacheBytesMax: 0, requestBytesMax: 0 });
  for (let n = 0; n < 100; n++) fixture.put(`k${n}`, "v".repeat(100_000));
  const range = { key: Buffer.from("k"), rangeEnd: Buffer.from("l") };
  const createRequest = WatchCreateRequest.create({ ...range, prevKv: true, fragment });
  const { client, clock } = callOnce(
    (clock) => {
      const openStream: Member["watches"]["openStream"] = (sink) =>
        fixture.hub.openStream(sink, { progressIntervalMs: 1 });
      const member = {
        watches: { openStream },
        kv: { pace: createPacer(clock) },
        users,
      } as unknown as Member;
      return watchService(member, { clock, metrics: new Metrics().etcd })[0]!;
    },
    WatchRequest.encode(WatchRequest.create({ createRequest })),
  );
  await client.settled();
  fixture.delete("k", "l");
  fixture.put("k", "later");
  const turn = () => fixture.settle().then(() => clock.yield());
  for (let n = 0; n < 50; n++) await turn();
  return { fixture, client, turn };
}

for (const fragment of [false, true]) {
  const form = fragment ? "in fragments" : "as one message";
  test(`a large revision is read as fast as its client takes it, ${form}`, async () => {
    const { fixture, client, turn } = await watchLargeDelete(fragment);
    assert.ok(fixture.hub.eventsSent <= 5);
    openWindows(client);
    while (!client.received.at(-1)!.payload.includes("later")) await turn();
    const responses = messagesOf(client, WatchResponse).slice(1);
    assert.equal(responses.length, fragment ? 21 : 2);
    const lengths = responses.flatMap(({ events }) => events.map(({ prevKv }) => prevKv?.value.length));
    assert.deepEqual(lengths, [...Array(100).fill(100_000), undefined]);
  });

  test(`a client that leaves in a large revision ${form} does not delay compactions`, async () => {
    const { fixture, client } = await watchLargeDelete(fragment);
    client.write(frame(FrameType.rstStream, 0, 1, uint32Bytes(8)));
    fixture.store.compact(fixture.store.currentRevision);
    assert.equal((await fixture.store.runCompaction()).removedRecords, 200);
  });
}

/** A watch stream beside another client that holds all of the budget that large reservations may use. */
async function watchWithoutRoom() {
  const fixture = await createWatchFixture();
  const { clock, call: hold } = testBudget(1_000_000);
  const other = hold("other", 750_000);
  const openStream: Member["watches"]["openStream"] = (sink) => fixture.hub.openStream(sink, { progressIntervalMs: 1 });
  const member = { watches: { openStream }, users } as unknown as Member;
  const methods = guardMethods(watchService(member, { clock, metrics: new Metrics().etcd }), openGate());
  const head = { metadata: new Metadata([]), timeoutMs: undefined, peer: openCall().peer, memory: hold("watch") };
  const call = new LocalCalls(methods, { clock, logger }).begin(services["etcdserverpb.Watch"].Watch.path, head)!;
  const create = (key: string) => {
    const createRequest = WatchCreateRequest.create({ key: Buffer.from(key) });
    return call.send(WatchRequest.encode(WatchRequest.create({ createRequest })), { isLast: false });
  };
  const next = async () => WatchResponse.decode((await call.next()) as Buffer);
  return { fixture, clock, other, create, next };
}

test("a large event waits for room in the memory budget, and later ones stay behind it", async () => {
  const { fixture, clock, other, create, next } = await watchWithoutRoom();
  await create("k");
  await next();
  fixture.put("k", "v".repeat(200_000));
  fixture.put("k", "later");
  await fixture.settle();
  assert.equal(fixture.hub.eventsSent, 0);
  other.close();
  await clock.yield();
  await fixture.settle();
  assert.deepEqual(
    (await next()).events.map(({ kv }) => kv!.value.length),
    [200_000, 5],
  );
});

test("a watch that finds no room ends with Unavailable, which clients resume, instead of being cancelled", async () => {
  const { fixture, clock, create, next } = await watchWithoutRoom();
  await create("k");
  await next();
  fixture.put("k", "v".repeat(200_000));
  await clock.advance(10_000);
  await assert.rejects(next(), { code: 14, message: "etcdserver: too many requests" });
});

test("a watcher that does not fit is created when there is room", async () => {
  const { fixture, clock, other, create, next } = await watchWithoutRoom();
  for (let n = 0; n < 200; n++) {
    await create(`k${n}`);
    if (fixture.hub.metrics.watchers === n) break;
    assert.equal((await next()).canceled, false);
  }
  const { watchers } = fixture.hub.metrics;
  assert.ok(watchers < 200);
  other.close();
  await clock.yield();
  assert.deepEqual([(await next()).created, fixture.hub.metrics.watchers], [true, watchers + 1]);
});
