import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../../platform/base/testing/fast-check.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { SliceMeter } from "../../../platform/base/testing/slice-meter.ts";
import {
  applyRequest,
  type RangeResult,
  rangeQuery,
  shapeRange,
  sizeOfField,
  type TxnResult,
} from "../../../store/apply/index.ts";
import { finish, openState } from "../../../store/apply/testing/key-space.ts";
import { heldStepBytes, heldStepRecords, type Payload, type Store } from "../../../store/mvcc/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { TestReadClient } from "../testing/read-client.ts";
import { LargeReads } from "./large-reads.ts";
import { readLarge, readRange } from "./read.ts";
import { turnsPerIteration } from "./read-turns.ts";

const { DeleteRangeRequest, InternalRaftRequest, RangeRequest, RequestOp, SortOrder, SortTarget, TxnRequest } =
  etcdserverpb;
const keys = 2_500;
const all = { key: Buffer.from("k"), rangeEnd: Buffer.from("l") };

/** Keys in 100 revisions, out of order, of which some were written again or deleted. */
async function filled(pageCacheBytesMax: number) {
  const state = await openState({ pageCacheBytesMax });
  for (let first = 0; first < 1.6 * keys; first += 40) {
    const txn = state.store.write();
    for (let n = first; n < first + 40; n++) {
      const key = `k${(n * 37) % keys}`;
      if (n >= keys && n % 10 === 0) txn.deleteRange(key, "");
      else txn.put(key, Buffer.alloc(n % 300, n % 7), 0n);
    }
    txn.end();
  }
  await state.backend.commit();
  return state;
}

function joined(payloads: readonly Payload[]): string {
  return payloads.map(({ bytes, start, end }) => bytes.toString("latin1", start, end)).join("|");
}

/** The result's key-values, wherever they are. */
async function readAll({ payloads, stored }: RangeResult, largeReads: LargeReads): Promise<readonly Payload[]> {
  if (stored === undefined) return payloads;
  const found: Payload[] = [];
  const reader = largeReads.pace(stored.read(), stored.held);
  for (let step = await reader.next(); step !== undefined; step = await reader.next()) {
    assert.ok(sizeOfField(step) <= heldStepBytes + stored.largestBytes + 3 * step.length);
    found.push(...step);
  }
  assert.deepEqual([found.length, sizeOfField(found), payloads], [stored.count, stored.bytes, []]);
  return found;
}

/** A descending range is read in ascending order and reversed, so that the result does not depend on that walk. */
function readAtOnce(store: Store, request: etcdserverpb.RangeRequest): RangeResult {
  const { isDescending, ...query } = rangeQuery(request);
  const found = store.range(isDescending ? { ...query, limit: 0 } : query);
  assert.ok(found.kind === "found");
  return shapeRange(request, isDescending ? { ...found, payloads: found.payloads.toReversed() } : found);
}

test("a range has the same result at once, in steps and from the store, with any cache", async () => {
  const [warm, cold] = [await filled(64 << 20), await filled(400_000)];
  const bound = fc.constantFrom(0n, 0n, 0n, 30n, 70n);
  const fields = fc.record({
    key: fc.constantFrom("k", "k", "k2", "k77").map((text) => Buffer.from(text)),
    rangeEnd: fc.constantFrom("l", "\0", "k3", "").map((text) => Buffer.from(text)),
    revision: fc.constantFrom(0n, 50n, 80n),
    limit: fc.constantFrom(0n, 0n, -1n, 1n, 256n, 700n, 2_350n),
    sortOrder: fc.constantFrom(...Object.values(SortOrder)),
    sortTarget: fc.constantFrom(SortTarget.KEY, ...Object.values(SortTarget)),
    keysOnly: fc.boolean(),
    countOnly: fc.constantFrom(false, false, false, true),
    minModRevision: bound,
    maxCreateRevision: bound,
  });
  await fc.assert(
    fc.property(fields, fc.boolean(), fc.constantFrom(0, 100_000, 1e9), async (drawn, isCold, keptBytesMax) => {
      const request = RangeRequest.create(drawn);
      const expected = readAtOnce(warm.store, request);
      const largeReads = new LargeReads(new ManualClock(), keptBytesMax);
      for (const read of [readRange, readLarge]) {
        const client = new TestReadClient();
        const result = await read({ store: (isCold ? cold : warm).store, largeReads, client }, request);
        assert.deepEqual(
          [result.revision, result.count, result.more],
          [expected.revision, expected.count, expected.more],
        );
        assert.ok(joined(await readAll(result, largeReads)) === joined(expected.payloads));
        client.close();
      }
    }),
    { numRuns: 120 },
  );
});

test("a list for which there is no memory stays in the store, and a compaction waits for its client", async () => {
  const { store } = await filled(64 << 20);
  const request = RangeRequest.create(all);
  const expected = joined(readAtOnce(store, request).payloads);
  const [largeReads, client] = [new LargeReads(new ManualClock()), new TestReadClient(100_000)];
  const result = await readRange({ store, largeReads, client }, request);
  assert.deepEqual([result.stored?.count, client.reservedBytes], [result.count, 0]);
  const txn = store.write();
  txn.deleteRange("k", "l");
  store.compact(txn.end().revision);
  const compacted = store.runCompaction();
  assert.ok(joined(await readAll(result, largeReads)) === expected);
  client.close();
  await compacted;
  await assert.rejects(readAll(result, largeReads), { kind: "Compacted" });
});

test("while memory is short, a list of ordinary size stays in the store too", async () => {
  const { store } = await filled(64 << 20);
  const largeReads = new LargeReads(new ManualClock());
  for (const isShort of [false, true]) {
    const client = new TestReadClient();
    Object.assign(client.memory, { isShort });
    const { stored, payloads } = await readRange({ store, largeReads, client }, RangeRequest.create(all));
    assert.deepEqual([stored !== undefined, client.reservedBytes], [isShort, sizeOfField(payloads)]);
  }
});

test("a range that cannot be sorted in memory at once has the same result in several passes", async () => {
  const [warm, cold] = [await filled(64 << 20), await filled(400_000)];
  const fields = fc.record({
    limit: fc.constantFrom(0n, 0n, 1_500n, 2_349n, 2_350n),
    sortTarget: fc.constantFrom(...Object.values(SortTarget)),
    keysOnly: fc.boolean(),
    minModRevision: fc.constantFrom(0n, 45n),
  });
  await fc.assert(
    fc.property(fields, fc.boolean(), fc.boolean(), async (drawn, isCold, isAscending) => {
      const sortOrder = isAscending && drawn.sortTarget !== SortTarget.KEY ? SortOrder.ASCEND : SortOrder.DESCEND;
      const request = RangeRequest.create({ ...all, ...drawn, sortOrder });
      const expected = readAtOnce(warm.store, request);
      // One pass would take at least 190,000 bytes.
      const [largeReads, client] = [new LargeReads(new ManualClock(), 0), new TestReadClient(160_000)];
      const result = await readLarge({ store: (isCold ? cold : warm).store, largeReads, client }, request);
      assert.deepEqual([result.count, result.more], [expected.count, expected.more]);
      assert.ok(joined(await readAll(result, largeReads)) === joined(expected.payloads));
      client.close();
    }),
    { numRuns: 30 },
  );
});

test("a sort fails if it gets only a small part of its memory, and with a limit it needs little", async () => {
  const { store } = await filled(64 << 20);
  const sort = async (limit: bigint) =>
    readRange(
      { store, largeReads: new LargeReads(new ManualClock()), client: new TestReadClient(40_000) },
      RangeRequest.create({ ...all, limit, sortOrder: SortOrder.DESCEND, sortTarget: SortTarget.MOD }),
    );
  await assert.rejects(sort(0n), { kind: "RequestTooManyRequests" });
  assert.equal((await sort(5n)).payloads.length, 5);
});

test("a sorted list that waits for its client reserves only its keys", async () => {
  const { store } = await filled(64 << 20);
  const client = new TestReadClient();
  const request = RangeRequest.create({ ...all, sortOrder: SortOrder.ASCEND, sortTarget: SortTarget.VALUE });
  const { count } = await readRange({ store, largeReads: new LargeReads(new ManualClock(), 0), client }, request);
  assert.ok(client.reservedBytes > 32 * count && client.reservedBytes < 40 * count, `${client.reservedBytes} bytes`);
});

test("concurrent lists read a limited number of key-values in each iteration of the event loop", async (t) => {
  const { store } = await filled(64 << 20);
  const meter = new SliceMeter();
  const range = store.range.bind(store);
  t.mock.method(store, "range", (query: Parameters<Store["range"]>[0]) => {
    const found = range(query);
    if (found.kind === "found" && found.payloads.length > 32) meter.count(found.payloads.length);
    return found;
  });
  const deps = { store, largeReads: new LargeReads(meter) };
  await Promise.all(Array.from({ length: 200 }, () => readRange(deps, RangeRequest.create({ ...all, limit: 999n }))));
  assert.equal(meter.workTotal, 200 * 1_000);
  assert.ok(meter.workMax <= turnsPerIteration * heldStepRecords, `${meter.workMax} key-values`);
});

test("an applied transaction whose deferred reads fail says that it was applied", async () => {
  const state = await filled(64 << 20);
  const success = [
    RequestOp.create({
      requestRange: RangeRequest.create({ ...all, sortOrder: SortOrder.DESCEND, sortTarget: SortTarget.MOD }),
    }),
    RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create(all) }),
  ];
  const request = InternalRaftRequest.create({ txn: TxnRequest.create({ success }) });
  const applied = finish(applyRequest(state, request, { index: 1, hasClient: true })) as TxnResult;
  const { currentRevision: createdRevision } = state.store;
  const completed = new LargeReads(new ManualClock()).complete(applied, new TestReadClient(0));
  await assert.rejects(async () => completed, { kind: "AppliedWithoutResponse", createdRevision });
  assert.equal(state.store.keyCount, 0);
});
