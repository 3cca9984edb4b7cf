import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { applyRequest, Unfinished } from "../../../store/apply/index.ts";
import { openState } from "../../../store/apply/testing/key-space.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { largeReadsMax } from "../kv/large-reads.ts";
import { TestReadClient } from "../testing/read-client.ts";
import { MemberKv } from "./member-kv.ts";

type Deps = ConstructorParameters<typeof MemberKv>[0];

const { DeleteRangeRequest, InternalRaftRequest, PutRequest, RangeRequest, RequestOp, TxnRequest } = etcdserverpb;

test("a transaction that reads more than the page cache holds succeeds for any cache content", async () => {
  const state = await openState({ pageCacheBytesMax: 70_000 });
  const clock = new ManualClock();
  const keys = Array.from({ length: 40 }, (_, n) => Buffer.from(`k${100 + n}`));
  for (const key of keys) {
    const put = PutRequest.create({ key, value: Buffer.alloc(20_000, 1) });
    applyRequest(state, InternalRaftRequest.create({ put }));
    await state.backend.commit({ sync: true });
  }
  const kv = new MemberKv({ state, clock } as unknown as Deps);
  const read = (key: Buffer, rangeEnd = Buffer.alloc(0)) =>
    kv.txn(
      TxnRequest.create({
        success: [RequestOp.create({ requestRange: RangeRequest.create({ key, rangeEnd, serializable: true }) })],
      }),
    );
  // Each of these pages is in memory, alone or with a few others, when the whole transaction is read.
  for (const key of [keys[0]!, keys[17]!, keys[38]!]) {
    await read(key);
    const { responses } = await read(Buffer.from("k"), Buffer.from("l"));
    const [range] = responses;
    assert.equal(range?.kind === "range" && range.count, keys.length);
  }
});

test("a read-only transaction waits for the end of a delete in progress", async () => {
  const state = await openState({ stepKeys: 1 });
  for (const key of ["a", "b"]) {
    const put = PutRequest.create({ key: Buffer.from(key), value: Buffer.from("1") });
    applyRequest(state, InternalRaftRequest.create({ put }));
  }
  const clock = new ManualClock();
  const kv = new MemberKv({ state, clock } as unknown as Deps);
  const range = { key: Buffer.from("a"), rangeEnd: Buffer.from("c") };
  const deleteRange = DeleteRangeRequest.create(range);
  const halfway = applyRequest(state, InternalRaftRequest.create({ deleteRange }));
  assert.ok(halfway instanceof Unfinished);
  assert.equal(kv.keyState("a"), "changing");
  const requestRange = RangeRequest.create({ ...range, serializable: true });
  const response = kv.txn(TxnRequest.create({ success: [RequestOp.create({ requestRange })] }));
  const alone = await kv.range(requestRange);
  assert.deepEqual([alone.count, alone.revision], [2, 3]);
  await clock.yield();
  assert.ok(!(halfway.step() instanceof Unfinished));
  const { revision, responses } = await response;
  const [found] = responses;
  assert.deepEqual([revision, found?.kind === "range" && found.count], [4, 0]);
});

test("queued large reads are dropped when their caller cancels", async () => {
  const state = await openState();
  for (let n = 0; n < 13_000; n++) {
    const put = PutRequest.create({ key: Buffer.from(`k${n}`) });
    applyRequest(state, InternalRaftRequest.create({ put }));
  }
  const clock = new ManualClock();
  const metrics = { stages: { took() {} } };
  const kv = new MemberKv({ state, clock, metrics } as unknown as Deps);
  const keys = { key: Buffer.from("k"), rangeEnd: Buffer.from("l") };
  const requestRange = RangeRequest.create({ ...keys, serializable: true });
  const txn = TxnRequest.create({ success: [RequestOp.create({ requestRange })] });
  const running = Array.from({ length: largeReadsMax }, async () => kv.range(requestRange));
  const gone = new TestReadClient();
  const reads = [kv.range(requestRange, undefined, gone), kv.txn(txn, undefined, gone)];
  gone.close();
  await Promise.all(reads.map((read) => assert.rejects(async () => read, /request canceled/)));
  for (const { count } of await Promise.all(running)) assert.equal(count, 13_000);
});
