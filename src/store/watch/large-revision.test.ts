import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { CompactedError, heldStepBytes, isMissing } from "../mvcc/index.ts";
import { catchUpBytesMax, fragmentOverheadBytes } from "./limits.ts";
import { createWatchFixture } from "./testing/fixture.ts";

const valueBytes = 100_000;
const keys = Array.from({ length: 60 }, (_, n) => `k${String(n).padStart(2, "0")}`);
const all = { key: "k", rangeEnd: "l", prevKv: true };
const caches = { warm: 64 << 20, cold: 0 };

/** Each key has been put once, with a value that repeats its name. */
async function filled(pageCacheBytesMax: number) {
  const fixture = await createWatchFixture({ pageCacheBytesMax, requestBytesMax: 0 });
  for (const key of keys) fixture.put(key, "".padEnd(valueBytes, key));
  await fixture.backend.commit();
  return fixture;
}

function sizeOf(response: etcdserverpb.WatchResponse): number {
  return etcdserverpb.WatchResponse.size(response);
}

/** The keys of the events, each of which must have its previous value. */
function deletedKeys(responses: readonly Pick<etcdserverpb.WatchResponse, "events">[]): string[] {
  return responses.flatMap(({ events }) =>
    events.map(({ kv, prevKv }) => {
      assert.ok(String(prevKv!.value) === "".padEnd(valueBytes, String(kv!.key)));
      return String(kv!.key);
    }),
  );
}

for (const [name, cacheBytes] of Object.entries(caches)) {
  test(`previous key-values count towards the size of a step, with a ${name} cache`, async () => {
    const fixture = await filled(cacheBytes);
    const startRevision = BigInt(fixture.store.currentRevision + 1);
    for (const key of keys) fixture.delete(key);
    const client = fixture.client();
    client.create({ ...all, startRevision });
    await fixture.settle();
    const responses = client.take();
    assert.deepEqual(deletedKeys(responses), keys);
    assert.ok(responses.every((response) => sizeOf(response) < catchUpBytesMax + 2 * valueBytes));
  });

  test(`a large delete is one response or its fragments, before later events, with a ${name} cache`, async () => {
    const fixture = await filled(cacheBytes);
    const [whole, fragments, narrow] = [fixture.client(), fixture.client(), fixture.client()];
    whole.create(all);
    fragments.create({ ...all, fragment: true });
    narrow.create({ key: "k07", prevKv: true });
    for (const client of [whole, fragments, narrow]) client.take();
    fixture.delete("k", "l");
    assert.deepEqual([whole.responses, fragments.responses], [[], []], "it is not built when it is applied");
    fixture.put("k07", "later");
    await fixture.settle();
    for (const client of [whole, fragments, narrow]) {
      const events = client.responses.flatMap((response) => response.events);
      assert.equal(String(events.pop()!.kv!.value), "later");
      assert.deepEqual(deletedKeys([{ events }]), client === narrow ? ["k07"] : keys);
    }
    assert.equal(whole.responses.length, 2);
    const parts = fragments.responses.slice(0, -1);
    assert.ok(parts.every((part) => sizeOf(part) < fragmentOverheadBytes && part.fragment === (part !== parts.at(-1))));
    assert.equal(fixture.hub.eventsSent, 2 * keys.length + 4);
  });
}

test("each watcher of a large transaction gets exactly the changes of its range", async () => {
  const fixture = await filled(caches.cold);
  const startRevision = BigInt(fixture.store.currentRevision + 1);
  const watchAll = () =>
    [{ key: "k10", rangeEnd: "k13" }, { key: "k59" }, { key: "x" }].map((range) => {
      const client = fixture.client();
      client.create({ ...range, startRevision });
      return () => client.responses.slice(1).map(({ events }) => events.map(({ kv }) => kv!.key).join());
    });
  const earlier = watchAll();
  fixture.txn(Object.fromEntries(keys.toReversed().map((key) => [key, "n".repeat(2 * valueBytes)])));
  fixture.txn({ k10: "later", k11: undefined });
  await fixture.settle();
  const later = watchAll();
  await fixture.settle();
  assert.deepEqual(
    earlier.map((read) => read()),
    [["k12,k11,k10", "k10,k11"], ["k59"], []],
  );
  assert.deepEqual(
    later.map((read) => read().join()),
    ["k12,k11,k10,k10,k11", "k59", ""],
  );
});

/** A watcher that the hub has begun to send a large delete to. */
async function sending() {
  const fixture = await filled(caches.cold);
  const client = fixture.client();
  client.create(all);
  fixture.delete("k", "l");
  while (client.large === undefined) await fixture.store.whenLoaded(() => fixture.hub.catchUp());
  client.take();
  return { fixture, client, large: client.large };
}

test("a large revision is loaded and encoded in small steps", async () => {
  const { fixture, large } = await sending();
  for (const output of large.read()) {
    if (isMissing(output)) {
      const bytes = output.pages.reduce((sum, page) => sum + fixture.store.sizeOf(page), 0);
      assert.ok(bytes < heldStepBytes + 2 * valueBytes);
      await large.held.load(output.pages);
    } else if (output?.kind === "slice") assert.ok(output.bytes.length < heldStepBytes + 2 * valueBytes);
    else assert.notEqual(output?.kind, "response");
  }
});

test("a compaction waits for a large revision, whose previous key-values stay complete", async () => {
  const { fixture, client } = await sending();
  fixture.store.compact(fixture.store.currentRevision);
  const compacted = fixture.store.runCompaction();
  await client.takeLarge();
  assert.deepEqual(deletedKeys(client.take()), keys);
  assert.equal((await compacted).removedRecords, keys.length);
});

test("a revision that is no longer held cannot be read", async () => {
  const { client, large } = await sending();
  large.held.release();
  await assert.rejects(client.takeLarge(), CompactedError);
});

test("a large revision is read to its end if the cache cannot hold its last page and the next one", async () => {
  const fixture = await createWatchFixture({ pageCacheBytesMax: 0 });
  const large = "v".repeat(1 << 20);
  const small = Object.fromEntries(Array.from({ length: 1_001 }, (_, n) => [`k${n}`, ""]));
  fixture.txn({ ...small, ka: large, kb: large, kc: large });
  for (const key of ["x", "y"]) fixture.put(key, large);
  await fixture.backend.commit();
  const client = fixture.client();
  client.create({ ...all, startRevision: 2n });
  await fixture.settle();
  assert.equal(client.take()[1]!.events.length, 1_004);
  await fixture.close();
});
