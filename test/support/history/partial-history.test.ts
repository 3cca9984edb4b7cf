import assert from "node:assert/strict";
import { test } from "node:test";
import { mvccpb } from "../../../src/wire/protobuf/index.ts";
import { PartialHistory, type RecordedClient } from "./partial-history.ts";

const responding = (revision: number, ...kvs: mvccpb.KeyValue[]): RecordedClient => ({
  name: "client",
  call: async () => ({ header: { revision }, kvs }) as never,
});

/** One key, with the value "0" from revision 10. */
async function afterOnePut() {
  const history = new PartialHistory("app/");
  const key = history.newKey();
  await history.put(responding(10), key);
  const kv = (value: string, modRevision: number, version = 1) =>
    mvccpb.KeyValue.create({
      key: Buffer.from(key),
      value: Buffer.from(value),
      createRevision: 10,
      modRevision,
      version,
    });
  return { history, key, kv, rules: () => history.findViolations().map(({ rule }) => rule) };
}

test("revisions of others, a jump of the revision, and failed or pending puts are no violations", async () => {
  const { history, key, kv } = await afterOnePut();
  await assert.rejects(history.put({ name: "failing", call: () => Promise.reject(new Error("lost")) }, key));
  void history.put({ name: "pending", call: () => new Promise(() => {}) }, key);
  await history.read(responding(15, kv("0", 10)), key);
  [kv("1", 20), kv("2", 1e9)].forEach(history.addWatcher("watcher"));
  await history.read(responding(2e9, kv("2", 1e9, 3)));
  history.assertLinearizable();
});

test("a lost write is found", async () => {
  const { history, rules } = await afterOnePut();
  await history.read(responding(20));
  assert.deepEqual(rules(), ["answers fit the state"]);
});

test("a stale read is found", async () => {
  const { history, rules } = await afterOnePut();
  await history.read(responding(9));
  assert.deepEqual(rules(), ["order respects real time"]);
});

test("a write that was applied twice is found, whichever of them was acknowledged", async () => {
  const [first, second] = [await afterOnePut(), await afterOnePut()];
  await first.history.read(responding(20, first.kv("0", 12, 2)));
  assert.deepEqual(first.rules(), ["nothing happens that nobody asked for"]);
  await second.history.read(responding(20, second.kv("0", 10, 2)));
  assert.deepEqual(second.rules(), ["answers fit the state"]);
});

test("a missed event and a repeated event are found", async () => {
  const { history, key, kv, rules } = await afterOnePut();
  for (const revision of [20, 30]) await history.put(responding(revision), key);
  [kv("0", 10), kv("2", 30)].forEach(history.addWatcher("misses"));
  [kv("0", 10), kv("0", 10)].forEach(history.addWatcher("repeats", key));
  assert.deepEqual(rules(), Array(2).fill("watches are complete, ordered and unique"));
});
