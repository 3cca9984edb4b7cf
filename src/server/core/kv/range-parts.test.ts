import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../../platform/base/testing/fast-check.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { type RangeResult, rangeQuery, shapeRange } from "../../../store/apply/index.ts";
import { openState } from "../../../store/apply/testing/key-space.ts";
import { decodeKeyValue, heldStepBytes, heldStepRecords, type Store } from "../../../store/mvcc/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { TestReadClient } from "../testing/read-client.ts";
import { LargeReads } from "./large-reads.ts";
import { RangeParts } from "./range-parts.ts";

const { RangeRequest, SortTarget } = etcdserverpb;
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

function open(store: Store, asked: etcdserverpb.RangeRequest): Promise<RangeParts> {
  const deps = { store, largeReads: new LargeReads(new ManualClock()), client: new TestReadClient(), checkAccess() {} };
  return RangeParts.open(deps, asked);
}

async function restOf(parts: RangeParts) {
  const found: RangeResult[] = [];
  for (let isLast = false; !isLast;) {
    const next = await parts.next();
    isLast = next.isLast;
    found.push(next.part);
  }
  return found;
}

test("the parts of a range make up its response, and none is large", async () => {
  const store = await filled();
  const fields = fc.record({
    limit: fc.constantFrom(0n, -1n, 1n, 999n, 1_000n, 2_500n, 9_999n),
    revision: fc.constantFrom(0n, 1_000n, 2_501n, 4_000n),
    sortTarget: fc.constantFrom(SortTarget.KEY, SortTarget.KEY, SortTarget.MOD),
    keysOnly: fc.boolean(),
    countOnly: fc.constantFrom(false, false, true),
    rangeEnd: fc.constantFrom("l", "k01234", "").map((text) => Buffer.from(text)),
    key: fc.constantFrom("k", "k00000", "k01000", "x").map((text) => Buffer.from(text)),
  });
  await fc.assert(
    fc.property(fields, async (drawn) => {
      const asked = request(drawn);
      const whole = await store.whenLoaded(() => store.range(rangeQuery(asked)));
      const parts = await restOf(await open(store, asked));
      const last = parts.at(-1)!;
      const { payloads, ...totals } = shapeRange(asked, whole);
      assert.deepEqual([last.revision, last.more, last.count], [totals.revision, totals.more, totals.count]);
      assert.deepEqual(parts.flatMap(pairsOf), pairsOf({ ...totals, payloads }));
      for (const part of parts) {
        const bytes = part.payloads.reduce((sum, { start, end }) => sum + end - start, 0);
        assert.ok(part.payloads.length < 2 * heldStepRecords && bytes < 2 * heldStepBytes + 3_000);
        if (part !== last) assert.deepEqual([part.more, part.count], [false, 0]);
      }
    }),
    { numRuns: 60 },
  );
});

test("a compaction does not wait long for a client that stalls, whose next part then fails", async () => {
  const store = await filled();
  const parts = await open(store, request({}));
  await parts.next();
  write(store, "k02000", Buffer.alloc(1));
  store.compact(store.currentRevision);
  await store.runCompaction();
  await assert.rejects(parts.next(), { kind: "Compacted" });
});

test("a compacted or future revision is rejected at once", async () => {
  const store = await filled();
  await assert.rejects(open(store, request({ revision: 1n << 40n })), { kind: "FutureRev" });
  store.compact(5);
  await assert.rejects(open(store, request({ revision: 2n })), { kind: "Compacted" });
});
