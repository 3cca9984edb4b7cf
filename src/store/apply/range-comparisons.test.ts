import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../platform/base/testing/fast-check.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { compareInSteps } from "./compare.ts";
import { KeyTxn } from "./key-txn.ts";
import { compareInOnePass } from "./range-comparisons.ts";
import type { TxnResult } from "./results.ts";
import { begin, Unfinished } from "./steps.ts";
import { finish, type KeySpaceOptions, openState } from "./testing/key-space.ts";
import { txn } from "./txn.ts";

const { Compare, CompareResult, CompareTarget, RequestOp, TxnRequest } = etcdserverpb;
const bytes = (text: string): Buffer => Buffer.from(text, "latin1");

/** Each key is written in a revision of its own, from 2 on. */
async function filled(keyValues: readonly (readonly [string, Buffer])[], options: KeySpaceOptions) {
  const state = await openState(options);
  for (const [key, value] of keyValues) {
    const write = state.store.write();
    write.put(key, value, 0n);
    write.end();
  }
  await state.backend.commit();
  return state;
}

test("comparisons have the same results in one pass as singly", async () => {
  const key = fc.constantFrom("\0", "a", "a\0", "b", "c", "d", "\xff");
  const value = fc.constantFrom("", "x", "y").map(bytes);
  const number = fc.bigInt({ min: 0n, max: 8n });
  const compare = fc.record({
    key: fc.oneof({ arbitrary: key, weight: 7 }, fc.constant("")).map(bytes),
    rangeEnd: key.map(bytes),
    result: fc.constantFrom(...Object.values(CompareResult)),
    target: fc.constantFrom(...Object.values(CompareTarget)),
    ...{ value, version: number, createRevision: number, modRevision: number, lease: number },
  });
  const stepKeys = fc.constantFrom(1, 1_000);
  await fc.assert(
    fc.property(fc.array(fc.tuple(key, value)), fc.array(compare), stepKeys, async (puts, drawn, stepKeys) => {
      const state = await filled(puts, { stepKeys });
      const keyTxn = new KeyTxn(state, { write: state.store.write(), budget: undefined });
      const compares = drawn.map((fields) => Compare.create(fields));
      const results = finish(begin(compareInOnePass(compares, keyTxn)));
      assert.deepEqual(
        compares.map((one) => results.get(one)),
        compares.map((one) => finish(begin(compareInSteps(one, keyTxn)))),
      );
    }),
    { numRuns: 300 },
  );
});

test("a transaction with a thousand overlapping comparisons loads each page at most twice", async () => {
  const keys = 100;
  const keyValues = Array.from({ length: keys }, (_, n) => [`k${1_000 + n}`, Buffer.alloc(20_000)] as const);
  const state = await filled(keyValues, { pageCacheBytesMax: 0 });
  const lacking = (revision: number) =>
    Compare.create({
      ...{ key: bytes("k"), rangeEnd: bytes("l") },
      ...{ target: CompareTarget.MOD, result: CompareResult.NOT_EQUAL, modRevision: BigInt(revision) },
    });
  const revisions = Array.from({ length: 1_000 }, (_, n) => n);
  const success = revisions.map((n) => RequestOp.create({ requestTxn: TxnRequest.create({ compare: [lacking(n)] }) }));
  let result = txn(state, TxnRequest.create({ success }), { hasClient: true });
  let loads = 0;
  while (result instanceof Unfinished) {
    const pages = result.missing?.pages ?? [];
    loads += pages.length;
    const lease = await state.store.load(pages);
    result = result.step();
    lease.release();
  }
  assert.deepEqual(
    result.responses.map((response) => (response as TxnResult).succeeded),
    revisions.map((n) => n < 2 || n >= 2 + keys),
  );
  // The newest page stays in memory.
  assert.ok(loads >= keys - 1 && loads <= 2 * keys, `${loads} loads`);
});
