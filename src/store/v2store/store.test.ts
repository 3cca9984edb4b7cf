import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../platform/base/testing/seeded-random.ts";
import { testSeed as seed } from "../../platform/base/testing/test-run.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import type { Backend } from "../backend/index.ts";
import { createMemoryBackend } from "../backend/testing/memory-backend.ts";
import { V2Error } from "./errors.ts";
import type { V2Event } from "./event.ts";
import { eventJson } from "./event.ts";
import { V2History } from "./history.ts";
import { nodesPerTick } from "./limits.ts";
import { loadV2Store } from "./load.ts";
import { NodeSnapshot } from "./node-snapshot.ts";
import { parseV2Records, snapshotJson } from "./snapshot-json.ts";
import type { V2Result, V2Store } from "./store.ts";

const { Request } = etcdserverpb;
const second = 1_000_000_000n;
const startNs = 1_800_000_000n * second;

async function openStore(backend?: Backend): Promise<{ store: V2Store; backend: Backend }> {
  const opened = backend ?? (await createMemoryBackend());
  return { store: await loadV2Store({ backend: opened, nowNs: () => startNs }), backend: opened };
}

function apply(store: V2Store, fields: Partial<etcdserverpb.Request>): V2Result {
  const steps = store.apply(Request.create({ method: "PUT", ...fields }), "3.7.0");
  for (;;) {
    const { done, value } = steps.next();
    if (done) return value;
  }
}

function everythingIn(store: V2Store): string {
  return [...snapshotJson(store, "{}")].join("");
}

function listOf(store: V2Store): string {
  return [...store.read("/1", { isRecursive: true, isSorted: true }).json()].join("");
}

function writeRandomly(store: V2Store, random: SeededRandom): void {
  for (let n = 0; n < 2_000; n++) {
    const path = `/1/${["a", "b", "_c"][random.below(3)]}/${random.below(20)}/${random.below(3)}`;
    const expiration = random.below(3) === 0 ? startNs + BigInt(random.below(100)) * second : 0n;
    const kinds = [
      { path, val: `${n}`, expiration },
      { path, method: "POST", val: "\ufffd<é>" },
      { path: path.slice(0, 6), method: "DELETE", recursive: true },
      { method: "SYNC", time: startNs + BigInt(random.below(20)) * second },
    ];
    apply(store, kinds[random.below(20) === 0 ? 2 + random.below(2) : random.below(2)]!);
  }
}

test("a store is unchanged after a reload and after a snapshot round trip", async (t) => {
  t.diagnostic(`seed ${seed}`);
  const { store, backend } = await openStore();
  writeRandomly(store, new SeededRandom(seed));
  const { store: loaded } = await openStore(backend);
  assert.equal(listOf(loaded), listOf(store));
  assert.equal(loaded.index, store.index);
  const historyOf = ({ history }: V2Store) => history.map((event) => eventJson(event, ""));
  assert.deepEqual(historyOf(loaded), historyOf(store));
  assert.equal(loaded.nextExpirationNs, store.nextExpirationNs);
  const { store: sent } = await openStore();
  sent.adopt(parseV2Records(Buffer.from(everythingIn(store))));
  assert.equal(listOf(sent), listOf(store));
  assert.equal(sent.index, store.index);
  assert.deepEqual(historyOf(sent), historyOf(store));
  // Both behave the same from here on.
  for (const one of [store, sent]) apply(one, { method: "SYNC", time: startNs + 1_000n * second });
  assert.equal(listOf(sent), listOf(store));
});

test("a read sees a consistent snapshot, however long it takes", async () => {
  const { store } = await openStore();
  for (let n = 0; n < 3_000; n++) apply(store, { path: `/1/many/k${n}`, val: "old" });
  const before = listOf(store);
  const reading = store.read("/1", { isRecursive: true, isSorted: true });
  assert.ok(!reading.isShort);
  const pieces = reading.json();
  const first = pieces.next().value;
  for (let n = 0; n < 3_000; n += 7) apply(store, { path: `/1/many/k${n}`, val: "new" });
  apply(store, { method: "DELETE", path: "/1/many/k1" });
  assert.equal([first, ...pieces].join(""), before);
  assert.notEqual(listOf(store), before);
});

test("client errors are returned as results, and change nothing", async () => {
  const { store } = await openStore();
  apply(store, { path: "/1/a", val: "1" });
  const refused = apply(store, { path: "/1/a/b", val: "2" });
  assert.ok(refused instanceof V2Error);
  assert.deepEqual([refused.number, refused.subject, refused.index], [104, "/1/a", 1]);
  assert.equal(store.index, 1);
  const read = apply(store, { method: "QGET", path: "/1/a" });
  assert.ok(read instanceof NodeSnapshot);
  assert.equal(read.value, "1");
});

test("watchers get their matching events, even after the store is replaced", async () => {
  const { store } = await openStore();
  const heard: string[] = [];
  const watch = (path: string, isRecursive: boolean): void =>
    store.watch({
      path,
      isRecursive,
      isStream: true,
      since: store.index + 1,
      onEvent: (event) => heard.push(`${path}: ${eventJson(event, "/1")}`),
      lost: () => heard.push(`${path}: lost`),
    });
  watch("/1/a", true);
  watch("/1/a/_h", false);
  apply(store, { path: "/1/a/_h", val: "1" });
  assert.equal(heard.length, 1);
  const { store: next } = await openStore();
  next.adopt(parseV2Records(Buffer.from(everythingIn(store))));
  apply(next, { path: "/1/a/b", val: "missed" });
  next.replace(store);
  assert.match(heard.at(-1)!, /^\/1\/a: .*missed/);
  for (let n = 0; n < 1_100; n++) apply(next, { path: "/1/other", val: `${n}` });
  const { store: later } = await openStore();
  later.adopt(parseV2Records(Buffer.from(everythingIn(next))));
  for (let n = 0; n < 1_100; n++) apply(later, { path: "/1/other", val: `${n}` });
  later.replace(next);
  assert.deepEqual(heard.slice(-2), ["/1/a: lost", "/1/a/_h: lost"]);
});

const manyKeys = 10 * nodesPerTick;

async function openWithManyKeys(): ReturnType<typeof openStore> {
  const opened = await openStore();
  for (let n = 0; n < manyKeys; n++) {
    apply(opened.store, { path: `/1/many/${n}`, val: "v", expiration: startNs + second });
  }
  return opened;
}

for (const [name, fields] of Object.entries({
  "a recursive delete": { method: "DELETE", path: "/1/many", recursive: true },
  "the expiry of many keys": { method: "SYNC", time: startNs + second },
})) {
  test(`${name} removes a limited number of nodes in each step`, async (t) => {
    const { store, backend } = await openWithManyKeys();
    const { mock } = t.mock.method(backend, "delete");
    const steps = store.apply(Request.create(fields), "3.7.0");
    let deletes = 0;
    for (let isDone = false; !isDone; deletes = mock.callCount()) {
      isDone = steps.next().done === true;
      // Each node may also evict an event from the history.
      assert.ok(mock.callCount() - deletes <= 2 * nodesPerTick + 1);
    }
    assert.ok(deletes >= manyKeys);
  });
}

test("a large directory is sorted in steps and listed node by node", async () => {
  const { store } = await openWithManyKeys();
  const pieces = [...store.read("/1/many", { isRecursive: true, isSorted: true }).json()];
  // One pass sorts runs, and at least three merge them.
  assert.ok(pieces.filter((piece) => piece === "").length >= (4 * manyKeys) / nodesPerTick);
  assert.ok(pieces.every((piece) => piece.split('"key"').length <= 2));
});

test("names are listed in the order of their UTF-8 bytes", async () => {
  const { store } = await openStore();
  const names = ["a", "ab", "é", "\ue000", "\u{10000}"];
  for (const name of names.toReversed()) apply(store, { path: `/1/${name}`, val: "" });
  const listed = JSON.parse(listOf(store)).node.nodes.map(({ key }: { key: string }) => key.slice(1));
  assert.deepEqual([listed, store.read("/1", { isRecursive: false, isSorted: false }).names], [names, names]);
});

test("a stored history of any size is loaded, and the next event evicts it down to its limit", () => {
  const history = new V2History(400);
  const value = "v".repeat(100);
  const event = (modifiedIndex: number) => ({ node: { key: "/a", value, modifiedIndex } }) as V2Event;
  for (let index = 1; index <= 6; index++) history.load(event(index));
  assert.equal(history.firstIndex, 1);
  assert.deepEqual([history.add(event(7)).length, history.firstIndex], [3, 4]);
});
