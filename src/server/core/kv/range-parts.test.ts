import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../../platform/base/testing/fast-check.ts";
import { type RangeResult, rangeQuery, shapeRange } from "../../../store/apply/index.ts";
import { openState } from "../../../store/apply/testing/key-space.ts";
import { decodeKeyValue, type Store } from "../../../store/mvcc/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { partBytes, partRecordsMax, RangeParts } from "./range-parts.ts";

const { RangeRequest } = etcdserverpb;
const keys = 2_500;

function write(store: Store, key: string, value: Buffer): void {
  const txn = store.write();
  txn.put(key, value, 0n);
  txn.end();
}

/** Two revisions of each key, with values in a few hundred pages more than the cache holds. */
async function filled(): Promise<Store> {
  const { store, backend } = await openState({ pageCacheBytesMax: 1 << 20 });
  for (const [round, bytes] of [1, 2_000].entries()) {
    for (let n = 0; n < keys; n++) {
      write(store, `k${String(n).padStart(5, "0")}`, Buffer.alloc(bytes, round + 97));
    }
    await backend.commit();
  }
  return store;
}

function request(fields: Partial<etcdserverpb.RangeRequest>): etcdserverpb.RangeRequest {
  return RangeRequest.create({ key: Buffer.from("k"), rangeEnd: Buffer.from("l"), ...fields });
}

function pairsOf({ payloads }: RangeResult): string[] {
  return payloads.map((payload) => {
    const { key, modRevision, value } = decodeKeyValue(payload);
    return `${key} ${modRevision} ${value.length}`;
  });
}

async function restOf(parts: RangeParts) {
  const found: RangeResult[] = [];
  for (let isLast = false; !isLast; ) {
    const next = await parts.next();
    isLast = next.isLast;
    found.push(next.part);
  }
  parts.release();
  return found;
}

test("the parts of a range make up its response, and none is large", async () => {
  const store = await filled();
  const fields = fc.record({
    limit: fc.constantFrom(0n, -1n, 1n, 999n, 1_000n, 2_500n, 9_999n),
    revision: fc.constantFrom(0n, 1_000n, 2_501n, 4_000n),
    keysOnly: fc.boolean(),
    countOnly: fc.constantFrom(false, false, true),
    rangeEnd: fc.constantFrom("l", "k01234", "").map((text) => Buffer.from(text)),
    key: fc.constantFrom("k", "k00000", "k01000", "x").map((text) => Buffer.from(text)),
  });
  await fc.assert(
    fc.asyncProperty(fields, async (drawn) => {
      const asked = request(drawn);
      const whole = await store.whenLoaded(() => store.range(rangeQuery(asked)));
      const parts = await restOf(new RangeParts(store, asked));
      const last = parts.at(-1)!;
      const { payloads, ...totals } = shapeRange(asked, whole);
      assert.deepEqual({ ...last, payloads: [] }, { ...totals, payloads: [] });
      assert.deepEqual(parts.flatMap(pairsOf), pairsOf({ ...totals, payloads }));
      for (const part of parts) {
        const bytes = part.payloads.reduce((sum, { start, end }) => sum + end - start, 0);
        assert.ok(part.payloads.length <= partRecordsMax && bytes < partBytes + 3_000);
        if (part !== last) assert.deepEqual([part.more, part.count], [false, 0]);
      }
    }),
    { numRuns: 60 },
  );
});

test("a compaction waits for the parts, but after a release the rest may be compacted", async () => {
  const store = await filled();
  const before = store.currentRevision;
  const [held, released] = [new RangeParts(store, request({})), new RangeParts(store, request({}))];
  await held.next();
  await released.next();
  for (let n = 0; n < keys; n++) write(store, `k${String(n).padStart(5, "0")}`, Buffer.alloc(1));
  released.release();
  assert.equal((await released.next()).part.payloads.length > 0, true);
  released.release();
  store.compact(store.currentRevision);
  const compacted = store.runCompaction();
  const pairs = (await restOf(held)).flatMap(pairsOf);
  assert.ok(pairs.every((pair) => pair.endsWith(" 2000") && Number(pair.split(" ")[1]) <= before));
  await compacted;
  await assert.rejects(released.next(), { kind: "Compacted" });
});

test("a compacted or future revision is rejected at once", async () => {
  const store = await filled();
  assert.throws(() => new RangeParts(store, request({ revision: 1n << 40n })), { kind: "FutureRev" });
  store.compact(5);
  assert.throws(() => new RangeParts(store, request({ revision: 2n })), { kind: "Compacted" });
});
