// What catching up costs. history.property.gate.test.ts checks the events.
import assert from "node:assert/strict";
import { test } from "node:test";
import { catchUpRevisionsMax, lookupKeysMax } from "./limits.ts";
import { createWatchFixture } from "./testing/fixture.ts";

/** Writes a history, and counts the changes and pages that are read from then on. */
async function filled(revisions: number, options: { keyAt(n: number): string; pageCacheBytesMax?: number }) {
  const fixture = await createWatchFixture(options);
  const { store } = fixture;
  for (let n = 0; n < revisions; n++) fixture.put(options.keyAt(n), "v");
  await fixture.backend.commit();
  const read = { changesFrom: 0, changesOf: 0, load: 0 };
  for (const name of ["changesFrom", "changesOf", "load"] as const) {
    const original = store[name];
    const counting = (...args: unknown[][]) => {
      const result = Reflect.apply(original, store, args);
      read[name] += name === "load" ? args[0]!.length : (result?.changes?.length ?? 0);
      return result;
    };
    Object.assign(store, { [name]: counting });
  }
  const watch = (prefix: string, from: number) => {
    const client = fixture.client();
    client.create({ key: prefix, rangeEnd: `${prefix}~`, startRevision: BigInt(from) });
    return () => client.responses.reduce((sum, { events }) => sum + events.length, 0);
  };
  return { ...fixture, read, watch };
}

/** The pages that one scan of such a history loads. */
async function countPages(keyAt: (n: number) => string, revisions: number): Promise<number> {
  const { watch, settle, read } = await filled(revisions, { keyAt, pageCacheBytesMax: 0 });
  watch("k", 2);
  await settle();
  return read.load;
}

test("watches on a few keys read only their events and pages, whether they arrive together or apart", async () => {
  for (const isApart of [false, true]) {
    const { watch, settle, read } = await filled(10_000, { keyAt: (n) => `k${n % 5_000}/`, pageCacheBytesMax: 0 });
    const counts = [];
    for (let n = 0; n < 10; n++) {
      counts.push(watch(`k${100 * n}/`, 2 + n));
      if (isApart) await settle();
    }
    await settle();
    assert.deepEqual(
      counts.map((count) => count()),
      Array(10).fill(2),
    );
    assert.deepEqual([read.changesFrom, read.changesOf], [0, 20]);
    assert.ok(read.load <= 20, `${read.load} pages`);
  }
});

test("equal watches share a lookup, in whatever order they arrive", async () => {
  const { watch, settle, read } = await filled(1_000, { keyAt: (n) => `k${n % 100}/` });
  for (let n = 0; n < 20; n++) watch(`k${n % 2}/`, 2);
  await settle();
  assert.deepEqual([read.changesFrom, read.changesOf], [0, 20]);
});

test("a range with too many changed keys is scanned only until the rest can be looked up", async () => {
  const keys = lookupKeysMax + 2_000;
  const { watch, settle, read } = await filled(keys + 10_000, { keyAt: (n) => (n < keys ? `k${1e6 + n}` : "other") });
  const count = watch("k", 2);
  await settle();
  assert.deepEqual([count(), read.changesOf], [keys, 0]);
  assert.ok(read.changesFrom <= keys + 2 * catchUpRevisionsMax, `${read.changesFrom} changes`);
});

test("watches with many of the events share one scan, also from different revisions", async () => {
  const { watch, settle, read } = await filled(30_000, { keyAt: (n) => `k${n % 3}/` });
  const skipped = [6_300, 0, 9_000, 2_100, 4_500];
  const counts = skipped.map((revisions, n) => watch(`k${n % 3}/`, 2 + revisions));
  await settle();
  assert.deepEqual(
    counts.map((count) => count()),
    skipped.map((revisions) => (30_000 - revisions) / 3),
  );
  assert.ok(read.changesFrom <= 30_000, `${read.changesFrom} changes`);
});

test("watches on many wide prefixes share one scan, although each has few of the events", async () => {
  const keyAt = (n: number) => `k${n % 40}/${n}`;
  const { watch, settle, read } = await filled(80_000, { keyAt, pageCacheBytesMax: 0 });
  const counts = Array.from({ length: 40 }, (_, n) => watch(`k${n}/`, 2));
  await settle();
  assert.deepEqual(
    counts.map((count) => count()),
    Array(40).fill(2_000),
  );
  assert.ok(read.changesFrom + read.changesOf <= 1.5 * 80_000, JSON.stringify(read));
  // Separate lookups would load each page once for every prefix.
  assert.ok(read.load <= 4 * (await countPages(keyAt, 80_000)), `${read.load} pages`);
});

test("a watch near the current revision does not wait for a scan that is far behind", async () => {
  const { watch, hub } = await filled(20_000, { keyAt: () => "k" });
  watch("k", 2);
  const count = watch("k", 17_002);
  for (let steps = 0; steps < 6; steps++) hub.catchUp();
  assert.equal(count(), 3_000);
});

test("a watch catches up although new scans keep starting just behind it", async () => {
  const { watch, hub, client } = await filled(10_000, { keyAt: () => "k" });
  const count = watch("k", 2_002);
  const other = client();
  for (let id = 1n; id <= 20n; id++) {
    other.create({ key: "k", startRevision: 2n, watchId: id });
    other.stream.cancel(id - 2n);
    for (let steps = 0; steps < 3; steps++) hub.catchUp();
  }
  assert.equal(count(), 8_000);
});

test("neither a lookup nor a scan returns a part of the revision that is being written", async () => {
  for (const revisions of [10, catchUpRevisionsMax + 10]) {
    const { watch, settle, store, read } = await filled(revisions, { keyAt: (n) => `k${n % 2}` });
    const txn = store.write();
    txn.deleteRange("k", "l", 1);
    const count = watch("k", 2);
    await settle();
    assert.deepEqual([count(), read.changesFrom > 0], [revisions, revisions > catchUpRevisionsMax]);
    txn.deleteRange("k", "l");
    txn.end();
    assert.equal(count(), revisions + 2);
  }
});
