import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { listedChangesMax } from "../mvcc/index.ts";
import { createWatchFixture } from "./testing/fixture.ts";

const { FilterType } = etcdserverpb;

test("a watcher gets the changes of its key from its creation on", async () => {
  const world = await createWatchFixture();
  const client = world.client();
  world.put("a", "0");
  client.create({ key: "a" });
  world.put("a", "1");
  world.put("b", "1");
  world.delete("a");
  assert.deepEqual(client.takeLines(), ["id 0 rev 2 created", "id 0 rev 3: put a=1@3", "id 0 rev 5: delete a@5"]);
});

test("a revision with too many changes to list reaches the watchers of its range, and no others", async () => {
  const world = await createWatchFixture();
  const names = Array.from({ length: listedChangesMax + 1 }, (_, n) => `k${100_000 + n}`);
  world.txn(Object.fromEntries(names.map((name) => [name, "1"])));
  assert.equal(world.store.currentRevision, 2);
  const client = world.client();
  for (const range of [
    { key: names[7]! },
    { key: "k", rangeEnd: "l" },
    { key: "a", rangeEnd: names[0]! },
    { key: "l", rangeEnd: "\0" },
    { key: "b" },
    { key: names[8]!, startRevision: 4n },
  ]) {
    client.create(range);
  }
  client.take();
  world.delete("k", "l");
  assert.equal(world.hub.metrics.slowWatchers, 2);
  assert.equal(world.store.keyCount, 0);
  await world.settle();
  const [one, many] = client.takeLines().sort((a, b) => a.length - b.length);
  assert.equal(one, `id 0 rev 3: delete ${names[7]}@3`);
  assert.equal(many, `id 1 rev 3: ${names.map((name) => `delete ${name}@3`).join(", ")}`);
  world.put(names[8]!, "2");
  assert.equal(client.takeLines().length, 2);
});

test("ranges exclude their end, are open-ended, or contain all keys", async () => {
  const world = await createWatchFixture();
  const client = world.client();
  client.create({ key: "b", rangeEnd: "d" });
  client.create({ key: "c", rangeEnd: "\0" });
  client.create({ key: "", rangeEnd: "\0" });
  client.take();
  for (const key of ["a", "b", "d", "\xff\xff"]) world.put(key, "1");
  assert.deepEqual(client.takeLines().sort(), [
    "id 0 rev 3: put b=1@3",
    "id 1 rev 4: put d=1@4",
    "id 1 rev 5: put \xff\xff=1@5",
    "id 2 rev 2: put a=1@2",
    "id 2 rev 3: put b=1@3",
    "id 2 rev 4: put d=1@4",
    "id 2 rev 5: put \xff\xff=1@5",
  ]);
});

test("an empty key stands for the key of one zero byte", async () => {
  const world = await createWatchFixture();
  const client = world.client();
  client.create({ key: "" });
  client.take();
  world.put("\0", "1");
  assert.deepEqual(client.takeLines(), ["id 0 rev 2: put \0=1@2"]);
});

test("a transaction's events come in one response", async () => {
  const world = await createWatchFixture();
  const client = world.client();
  world.put("a/3", "0");
  client.create({ key: "a/", rangeEnd: "a0" });
  client.take();
  world.txn({ "a/1": "1", b: "1", "a/2": "2", "a/3": undefined });
  assert.deepEqual(client.takeLines(), ["id 0 rev 3: put a/1=1@3, put a/2=2@3, delete a/3@3"]);
});

test("a watcher with a start revision first gets the history, then new events", async () => {
  const world = await createWatchFixture();
  const client = world.client();
  for (const value of ["0", "1", "2"]) world.put("a", value);
  client.create({ key: "a", startRevision: 3n });
  assert.equal(world.lags(), 1);
  world.put("a", "3");
  assert.deepEqual(client.takeLines(), ["id 0 rev 4 created"]);
  await world.settle();
  world.put("a", "4");
  assert.deepEqual(client.takeLines(), ["id 0 rev 5: put a=1@3, put a=2@4, put a=3@5", "id 0 rev 6: put a=4@6"]);
});

test("a watcher that starts in the future waits for its revision", async () => {
  const world = await createWatchFixture();
  const client = world.client();
  client.create({ key: "a", startRevision: 4n });
  for (const value of ["0", "1", "2"]) world.put("a", value);
  assert.deepEqual(client.takeLines(), ["id 0 rev 1 created", "id 0 rev 4: put a=2@4"]);
});

test("watchers read the history round-robin, a thousand revisions at a time", async () => {
  const world = await createWatchFixture();
  const client = world.client();
  for (let n = 0; n < 2_500; n++) world.put("a", "1");
  client.create({ key: "", rangeEnd: "\0", startRevision: 1n });
  client.create({ key: "a", startRevision: 1n });
  client.take();
  await world.settle();
  const sizes = client.take().map(({ watchId, events }) => `${watchId}: ${events.length}`);
  assert.deepEqual(sizes, ["0: 1000", "1: 1000", "0: 1000", "1: 1000", "0: 500", "1: 500"]);
});

test("a watch from the compact revision is served; a lower one is canceled with that revision", async () => {
  const world = await createWatchFixture();
  const client = world.client();
  for (const value of ["0", "1", "2"]) world.put("a", value);
  world.store.compact(3);
  client.create({ key: "a", startRevision: 2n });
  client.create({ key: "a", startRevision: 3n });
  await world.settle();
  assert.deepEqual(client.takeLines(), [
    "id 0 rev 4 created",
    "id 1 rev 4 created",
    "id 0 rev 0 canceled compacted 3",
    "id 1 rev 4: put a=1@3, put a=2@4",
  ]);
  assert.equal(world.hub.metrics.watchers, 1);
});

test("a negative start revision and an empty range are rejected", async () => {
  const world = await createWatchFixture();
  const client = world.client();
  client.create({ key: "a", startRevision: -1n });
  client.create({ key: "b", rangeEnd: "b" });
  client.create({ key: "b", rangeEnd: "a" });
  assert.deepEqual(client.takeLines(), [
    'id -1 rev 1 created canceled "etcdserver: mvcc: required revision has been compacted"',
    'id -1 rev 1 created canceled "mvcc: watcher range is empty"',
    'id -1 rev 1 created canceled "mvcc: watcher range is empty"',
  ]);
});

test("ids are assigned from 0 upward, skipping those in use, and a used one is rejected", async () => {
  const world = await createWatchFixture();
  const client = world.client();
  client.create({ key: "a", watchId: 1n });
  client.create({ key: "a" });
  client.create({ key: "a" });
  client.create({ key: "a", watchId: 2n });
  client.create({ key: "a", watchId: 0x7fff_ffff_ffff_ffffn });
  client.stream.cancel(0n);
  client.create({ key: "a" });
  assert.deepEqual(
    client.take().map((response) => `${response.watchId} ${response.cancelReason}`),
    ["1 ", "0 ", "2 ", "-1 mvcc: duplicate watch ID provided on the WatchStream", "9223372036854775807 ", "0 ", "3 "],
  );
});

test("a cancelled watcher gets one cancel response, and nothing more", async () => {
  const world = await createWatchFixture();
  const client = world.client();
  client.create({ key: "a" });
  client.stream.cancel(0n);
  client.stream.cancel(0n);
  client.stream.cancel(7n);
  world.put("a", "1");
  assert.deepEqual(client.takeLines(), ["id 0 rev 1 created", "id 0 rev 1 canceled"]);
});

test("filters leave events out, and responses that would be empty", async () => {
  const world = await createWatchFixture();
  const client = world.client();
  client.create({ key: "a", filters: [FilterType.NOPUT] });
  client.create({ key: "a", filters: [FilterType.NODELETE] });
  client.create({ key: "a", filters: [FilterType.NOPUT, FilterType.NODELETE] });
  client.take();
  world.put("a", "1");
  world.delete("a");
  client.create({ key: "a", filters: [FilterType.NOPUT], startRevision: 1n });
  await world.settle();
  assert.deepEqual(client.takeLines(), [
    "id 1 rev 2: put a=1@2",
    "id 0 rev 3: delete a@3",
    "id 3 rev 3 created",
    "id 3 rev 3: delete a@3",
  ]);
});

test("prev_kv is the previous key-value, unless the key was just created or that key-value is compacted", async () => {
  const world = await createWatchFixture();
  const client = world.client();
  client.create({ key: "a", prevKv: true });
  client.take();
  world.put("a", "1");
  world.put("a", "2");
  world.delete("a");
  assert.deepEqual(client.takeLines(), [
    "id 0 rev 2: put a=1@2",
    "id 0 rev 3: put a=2@3 (was 1)",
    "id 0 rev 4: delete a@4 (was 2)",
  ]);
  world.store.compact(3);
  client.create({ key: "a", prevKv: true, startRevision: 3n });
  await world.settle();
  assert.deepEqual(client.takeLines(), ["id 1 rev 4 created", "id 1 rev 4: put a=2@3, delete a@4 (was 2)"]);
});

test("a deletion event has only the key and mod_revision", async () => {
  const world = await createWatchFixture();
  const client = world.client();
  world.put("a", "1");
  client.create({ key: "a" });
  client.take();
  world.delete("a");
  const { kv } = client.take()[0]!.events[0]!;
  assert.equal(kv!.modRevision, 3);
  assert.equal(kv!.createRevision, 0);
  assert.equal(kv!.version, 0);
});

test("the header identifies the responding member", async () => {
  const world = await createWatchFixture();
  const client = world.client();
  client.create({ key: "a" });
  world.put("a", "1");
  for (const { header } of client.take()) {
    assert.equal(header?.clusterId, 1n);
    assert.equal(header?.memberId, 2n);
    assert.equal(header?.raftTerm, 3);
  }
});

test("events larger than the request limit come in fragments if the watcher allows it", async () => {
  const world = await createWatchFixture({ requestBytesMax: 1_000 });
  const client = world.client();
  client.create({ key: "a", rangeEnd: "z", fragment: true });
  client.create({ key: "a", rangeEnd: "z" });
  client.take();
  const value = "x".repeat(262_000);
  world.txn({ a: value, b: value, c: value, d: value, e: value });
  const parts = client.take().map((r) => `${r.watchId}: ${r.events.length} ${r.fragment}`);
  assert.deepEqual(parts, ["0: 2 true", "0: 2 true", "0: 1 false", "1: 5 false"]);
});

test("watchers of a slow client fall behind, and later continue where they were", async () => {
  const world = await createWatchFixture();
  const slow = world.client({ roomMax: 2 });
  const fast = world.client();
  slow.create({ key: "a" });
  fast.create({ key: "a" });
  await world.settle();
  const lags = world.lags();
  for (const value of ["1", "2", "3", "4"]) world.put("a", value);
  assert.equal(world.hub.metrics.slowWatchers, 1);
  assert.equal(world.lags(), lags);
  assert.deepEqual(slow.takeLines(), ["id 0 rev 1 created", "id 0 rev 2: put a=1@2"]);
  assert.equal(fast.take().length, 5);
  slow.drain();
  assert.equal(world.lags(), lags + 1);
  await world.settle();
  assert.deepEqual(slow.takeLines(), ["id 0 rev 5: put a=2@3, put a=3@4, put a=4@5"]);
  assert.equal(world.hub.metrics.slowWatchers, 0);
});

test("a slow watcher overtaken by compaction is canceled once its client accepts responses", async () => {
  const world = await createWatchFixture();
  const client = world.client({ roomMax: 1 });
  client.create({ key: "a" });
  for (const value of ["1", "2", "3", "4"]) world.put("a", value);
  world.store.compact(4);
  await world.settle();
  assert.equal(client.take().length, 1);
  client.drain();
  await world.settle();
  assert.deepEqual(client.takeLines(), ["id 0 rev 0 canceled compacted 4"]);
});

test("idle synced watchers get a progress notification every interval", async () => {
  const world = await createWatchFixture();
  const client = world.client({ progressIntervalMs: 1_000 });
  client.create({ key: "a", progressNotify: true });
  client.create({ key: "b", progressNotify: true });
  client.create({ key: "c" });
  client.create({ key: "d", progressNotify: true, startRevision: 9n });
  client.take();
  world.hub.tick(0);
  world.put("a", "1");
  client.take();
  world.hub.tick(999);
  assert.deepEqual(client.takeLines(), []);
  world.hub.tick(1_000);
  assert.deepEqual(client.takeLines(), ["id 1 rev 2"]);
  world.hub.tick(1_999);
  world.hub.tick(2_000);
  assert.deepEqual(client.takeLines(), ["id 0 rev 2", "id 1 rev 2"]);
});

test("a progress request gets a response when all watchers of the stream have caught up", async () => {
  const world = await createWatchFixture();
  const client = world.client();
  world.put("a", "1");
  client.stream.requestProgress();
  assert.deepEqual(client.takeLines(), ["id -1 rev 2"]);
  client.create({ key: "b" });
  client.create({ key: "a", startRevision: 1n });
  client.take();
  client.stream.requestProgress();
  assert.deepEqual(client.takeLines(), []);
  await world.settle();
  assert.deepEqual(client.takeLines(), ["id 1 rev 2: put a=1@2", "id -1 rev 2"]);
});

test("a progress request waits for watchers that start in the future", async () => {
  const world = await createWatchFixture();
  const client = world.client();
  client.create({ key: "a", startRevision: 2n });
  client.take();
  client.stream.requestProgress();
  world.put("b", "1");
  assert.deepEqual(client.takeLines(), []);
  world.hub.tick(0);
  assert.deepEqual(client.takeLines(), ["id -1 rev 2"]);
});

test("closing a stream cancels only its own watchers", async () => {
  const world = await createWatchFixture();
  const client = world.client({ roomMax: 3 });
  const other = world.client();
  client.create({ key: "a", startRevision: 1n });
  client.create({ key: "a" });
  other.create({ key: "a" });
  world.put("a", "1");
  client.stream.close();
  await world.settle();
  world.put("a", "2");
  assert.equal(other.take().length, 3);
  assert.deepEqual(world.hub.metrics, { streams: 1, watchers: 1, slowWatchers: 0, eventsSent: 3 });
});

test("a stream that fails during a send cancels only its own watchers", async () => {
  const world = await createWatchFixture();
  const failing = world.client();
  const other = world.client();
  failing.create({ key: "a" });
  failing.create({ key: "a", prevKv: true });
  other.create({ key: "a", prevKv: true });
  other.create({ key: "a", filters: [FilterType.NODELETE] });
  other.take();
  failing.send = () => {
    failing.stream.close();
    return false;
  };
  world.put("a", "1");
  assert.deepEqual(other.takeLines(), ["id 0 rev 2: put a=1@2", "id 1 rev 2: put a=1@2"]);
  assert.equal(world.hub.metrics.watchers, 2);
});

test("no event is created for a key without watchers", async () => {
  const world = await createWatchFixture();
  const client = world.client();
  client.create({ key: "b" });
  client.create({ key: "b", rangeEnd: "c" });
  client.stream.cancel(1n);
  client.take();
  world.put("a", "1");
  world.put("bb", "1");
  assert.deepEqual(client.takeLines(), []);
  assert.equal(world.hub.metrics.eventsSent, 0);
});

test("after the store was replaced, watchers continue in the new one", async () => {
  const world = await createWatchFixture();
  const later = await createWatchFixture();
  const client = world.client();
  world.put("a", "1");
  client.create({ key: "a" });
  client.create({ key: "a", startRevision: 5n });
  client.take();
  for (const value of ["1", "2", "3"]) later.put("a", value);
  world.hub.replaceStore(later.store);
  later.store.onChanges((written) => world.hub.notify(written));
  await world.settle();
  later.put("a", "4");
  assert.deepEqual(client.takeLines().sort(), [
    "id 0 rev 4: put a=2@3, put a=3@4",
    "id 0 rev 5: put a=4@5",
    "id 1 rev 5: put a=4@5",
  ]);
});

test("a thousand watchers of one key share the bytes of its events", async () => {
  const world = await createWatchFixture();
  const events = new Set<Buffer>();
  let responses = 0;
  for (let n = 0; n < 1_000; n++) {
    const client = world.client();
    client.create({ key: "a" });
    client.send = (pieces) => {
      responses++;
      events.add(pieces.at(-1)!);
      return true;
    };
  }
  world.put("a", "1");
  assert.equal(responses, 1_000);
  assert.equal(events.size, 1);
});

test("if a key has very many watchers, they are notified in batches, and each gets all changes in order", async () => {
  const world = await createWatchFixture({ syncNotifyWatchersMax: 500 });
  const client = world.client();
  for (let n = 0; n < 600; n++) client.create({ key: "a" });
  client.take();
  world.put("a", "1");
  assert.equal(client.take().length, 0);
  assert.equal(world.hub.metrics.slowWatchers, 600);
  world.hub.catchUp();
  world.put("a", "2");
  client.stream.requestProgress();
  assert.ok((await world.settle()) >= 600);
  const lines = client.takeLines();
  assert.equal(lines.at(-1), "id -1 rev 3", "progress is reported once all know the changes");
  const received = new Map<string, string[]>();
  for (const line of lines.slice(0, -1)) {
    const [, id, events] = /^id (\d+) rev \d: (.*)$/.exec(line)!;
    received.set(id!, [...(received.get(id!) ?? []), events!]);
  }
  assert.equal(received.size, 600);
  for (const events of received.values()) assert.equal(events.join(", "), "put a=1@2, put a=2@3");
  assert.equal(world.hub.metrics.eventsSent, 1_200);
  assert.equal(world.hub.metrics.slowWatchers, 0);
});

test("the watchers of a closed stream are removed in steps, and get nothing", async () => {
  const world = await createWatchFixture();
  const client = world.client();
  for (let n = 0; n < 1_000; n++) client.create({ key: "a", rangeEnd: `b${n}` });
  client.take();
  client.stream.close();
  const { streams, watchers } = world.hub.metrics;
  assert.deepEqual([streams, watchers], [0, 900]);
  world.put("a", "1");
  await world.settle();
  assert.deepEqual([client.take().length, world.hub.metrics.watchers], [0, 0]);
});

test("watchers are charged to their stream until they are cancelled", async () => {
  const { client } = await createWatchFixture();
  const one = client();
  for (const key of ["a", "b"]) one.create({ key });
  const { bytes } = one.memory;
  one.stream.cancel(0n);
  assert.ok(bytes > 0 && one.memory.bytes === bytes / 2);
});

test("a watcher that is cancelled inside a large revision learns of it afterwards, and gets no later one", async () => {
  const world = await createWatchFixture({ pageCacheBytesMax: 0 });
  for (let n = 0; n < 100; n++) world.put(`k${n}`, "v".repeat(100_000));
  const client = world.client();
  client.create({ key: "k", rangeEnd: "l", prevKv: true });
  client.create({ key: "other" });
  client.take();
  world.delete("k", "l");
  while (client.large === undefined) await world.store.whenLoaded(() => world.hub.catchUp());
  client.stream.cancelWhere(({ key }) => (key === "k" ? "denied" : undefined));
  world.txn({ k: "secret", other: "1" });
  assert.deepEqual(client.take(), []);
  await client.takeLarge();
  await world.settle();
  assert.deepEqual(client.takeLines().slice(1), ['id 0 rev 103 canceled "denied"', "id 1 rev 103: put other=1@103"]);
});
