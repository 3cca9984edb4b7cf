import assert from "node:assert/strict";
import { test } from "node:test";
import { openBolt } from "../backend/bolt/index.ts";
import { sourceOf } from "../backend/bolt/testing/fixture.ts";
import { createMemoryDisk } from "../backend/testing/memory-backend.ts";
import { openStore } from "../mvcc/index.ts";
import { EagerClock } from "../mvcc/testing/eager-clock.ts";
import { importStore, planStoreImage } from "../snapshot/index.ts";
import { checkSameBuckets, checkSameStore, statusOf, summarizeFile } from "./store-file.ts";

const clock = new EagerClock();
const tools = { clock, logger: { debug() {}, info() {}, warn() {}, error() {} } };
const confState = { voters: [1n], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };

/** A file of several batches, with tombstones. */
async function createFile(): Promise<Buffer> {
  const backend = await createMemoryDisk().open();
  const store = await openStore({ backend, clock });
  for (let n = 0; n < 600; n++) {
    const txn = store.write();
    txn.put(`key ${n % 50}`, Buffer.alloc(10_000, `value ${n};`), 0n);
    if (n % 7 === 0) txn.deleteRange(`key ${(n + 1) % 50}`, "");
    txn.end();
  }
  const image = await planStoreImage({ snapshot: await backend.snapshot(), confState, clock });
  return Buffer.concat(await Array.fromAsync(image.chunks()));
}

test("an import has only sealed segments, and a changed byte of its file fails both comparisons", async () => {
  const bytes = await createFile();
  const file = await openBolt(sourceOf(bytes));
  const backend = await createMemoryDisk().open();
  await importStore({ ...tools, file, backend, metadata: { index: 1, term: 1 }, isNewLog: true });
  assert.ok(backend.history.segments.every(({ isSealed }) => isSealed));
  await checkSameBuckets(file, backend, tools);
  assert.equal((await checkSameStore(file, backend, tools)).revision, 601);
  const changed = Buffer.from(bytes);
  changed.write("V", changed.indexOf("value 300;"));
  const other = await openBolt(sourceOf(changed));
  await assert.rejects(checkSameBuckets(other, backend, tools), /The stores differ in bucket key/);
  await assert.rejects(checkSameStore(other, backend, tools), /The stores differ: the file has hash/);
});

test("the summary of a file is its status without the hash", async () => {
  const file = await openBolt(sourceOf(await createFile()));
  const { hash, ...status } = await statusOf(file);
  assert.equal(status.revision, 601n);
  assert.deepEqual(await summarizeFile(file), status);
  assert.equal((await statusOf(file)).hash, hash);
});
