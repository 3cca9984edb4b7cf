import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../platform/base/testing/seeded-random.ts";
import { testSeed } from "../../platform/base/testing/test-run.ts";
import { createMemoryDisk } from "../backend/testing/memory-backend.ts";
import { withoutValue } from "./key-value.ts";
import { openStore } from "./mvcc-store.ts";
import { continueAt, isMissing, type Payload, type RangeQuery, type Store } from "./store-contract.ts";
import { EagerClock } from "./testing/eager-clock.ts";

const everything: RangeQuery = { key: "\0", end: "\0", revision: 0, limit: 0, countOnly: false };
const clock = new EagerClock();

function encode(payloads: readonly Payload[]): string[] {
  return payloads.map(withoutValue).map(({ bytes, start, end }) => bytes.toString("hex", start, end));
}

async function readAtOnce(store: Store, query: RangeQuery): Promise<string[]> {
  return encode((await store.whenLoaded(() => store.range(query))).payloads);
}

async function readInSteps(store: Store, query: RangeQuery): Promise<string[]> {
  const held = store.hold(query.revision);
  const found: string[] = [];
  for (let rest: RangeQuery | undefined = query; rest !== undefined;) {
    const range: RangeQuery = rest;
    const step = await store.whenLoaded(() => held.range(range, { recordsMax: 37, sizesOnly: false }));
    found.push(...encode(step.payloads));
    rest = step.nextKey === undefined ? undefined : continueAt(range, step.nextKey);
  }
  held.release();
  return found;
}

test("a read that ignores values returns the same keys, revisions and leases, also after a restart", async () => {
  const random = new SeededRandom(testSeed);
  const backend = await createMemoryDisk().open();
  const options = { backend, clock, pageCacheBytesMax: 32 << 10 };
  const written = await openStore(options);
  const keys = Array.from({ length: 300 }, (_, n) => `${n}\xff`.padEnd([0, 47, 49, 130, 20_000][n % 5]!, "k"));
  for (let n = 0; n < 1_000; n++) {
    // The revisions then need more than 32 bits.
    if (n === 500) written.raise(2 ** 40);
    const txn = written.write();
    for (let writes = 1 + random.below(2); writes > 0; writes--) {
      const key = keys[random.below(keys.length)]!;
      if (random.below(6) === 0) txn.deleteRange(key, "");
      else txn.put(key, random.bytes(random.below(300)), [0n, 0n, 7n, -1n][random.below(4)]!);
    }
    txn.end();
  }
  const compare = async (store: Store): Promise<void> => {
    for (const revision of [store.currentRevision, store.currentRevision - 200]) {
      for (const variant of [{}, { isDescending: true }, { key: "1", end: "2" }]) {
        const query = { ...everything, revision, ...variant };
        const expected = await readAtOnce(store, query);
        assert.ok(expected.length > 20);
        assert.deepEqual(await readAtOnce(store, { ...query, ignoresValues: true }), expected);
        assert.deepEqual(await readInSteps(store, { ...query, ignoresValues: true }), expected);
      }
    }
  };
  await compare(written);
  await backend.commit();
  await written.close();
  await compare(await openStore(options));
});

test("a read that ignores values needs no page for keys without a lease", async () => {
  const backend = await createMemoryDisk().open();
  const written = await openStore({ backend, clock });
  const txn = written.write();
  for (let n = 0; n < 100; n++) txn.put(`key ${n}`, Buffer.alloc(1_000), 0n);
  const { revision } = txn.end();
  await backend.commit();
  await written.close();
  const store = await openStore({ backend, clock });
  const query = { ...everything, revision, ignoresValues: true };
  assert.ok(isMissing(store.range(everything)));
  assert.ok(!isMissing(store.range(query)));
  assert.ok(!isMissing(store.hold(revision).range(query, { recordsMax: 100, sizesOnly: false })));
});
