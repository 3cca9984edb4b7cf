import assert from "node:assert/strict";
import { test } from "node:test";
import { monotonicMs } from "../recorder/trace.ts";
import { type Change, type FoundStore, History } from "./history.ts";

function put(key: string, text: string): Change {
  return { key, value: Buffer.from(text), lease: 0n };
}

function store(revision: number, pairs: Record<string, readonly [string, number]>): FoundStore {
  const found = Object.entries(pairs).map(
    ([key, [text, modRevision]]) => [key, { value: Buffer.from(text), lease: 0n, modRevision }] as const,
  );
  return { revision, pairs: new Map(found), leases: new Set() };
}

/** Writes `a` and `b` in one transaction, then `a` again; returns when the first was acknowledged. */
async function twoWrites(): Promise<{ history: History; betweenMs: number }> {
  const history = new History();
  await history.write([put("a", "1"), put("b", "1")], async () => 2);
  const betweenMs = monotonicMs();
  await history.write([put("a", "2")], async () => 3);
  return { history, betweenMs };
}

test("a store with all acknowledged writes is correct", async () => {
  const { history } = await twoWrites();
  const found = store(3, { a: ["2", 3], b: ["1", 2] });
  assert.deepEqual(history.problems(found, monotonicMs()), []);
});

test("a store may lack the last write only if it was not acknowledged", async () => {
  const { history, betweenMs } = await twoWrites();
  const found = store(2, { a: ["1", 2], b: ["1", 2] });
  assert.deepEqual(history.problems(found, betweenMs), []);
  assert.deepEqual(history.problems(found, monotonicMs()), ["revision 2, but 3 was acknowledged"]);
});

test("half a write is wrong, acknowledged or not", async () => {
  const { history, betweenMs } = await twoWrites();
  const [problem] = history.problems(store(2, { a: ["1", 2] }), betweenMs - 1_000);
  assert.match(problem!, /^1 of 2 keys are not as of revision 2: b is missing; expected 1 bytes/);
});

test("a write without a response may exist or not", async () => {
  const { history } = await twoWrites();
  await history.write([put("b", "late")], async () => undefined);
  const without = store(3, { a: ["2", 3], b: ["1", 2] });
  const withIt = store(4, { a: ["2", 3], b: ["late", 4] });
  assert.deepEqual(history.problems(without, monotonicMs()), []);
  assert.deepEqual(history.problems(withIt, monotonicMs()), []);
});

test("a granted lease exists until it is revoked", async () => {
  const history = new History();
  const found = store(1, {});
  await history.grant(7n, async () => true);
  assert.deepEqual(history.problems(found, monotonicMs()), ["lease 7 is lost"]);
  await history.revoke(7n, async () => true);
  assert.deepEqual(history.problems(found, monotonicMs()), []);
  const leases = new Set([7n]);
  const [problem] = history.problems({ ...found, leases }, monotonicMs());
  assert.equal(problem, "lease 7 is there, but was revoked");
});
