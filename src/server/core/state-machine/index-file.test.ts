import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import { IndexFile } from "./index-file.ts";

const dir = "/store";
const path = `${dir}/key-index`;
const position = { index: 7, term: 2 };
const random = new SeededRandom(1);
const blocks = [random.bytes(100), Buffer.alloc(0), random.bytes(5_000)];
const store = { saveIndex: async () => blocks };

async function place() {
  const disk = new MemoryDisk();
  await disk.makeDirectory(dir);
  const warnings: string[] = [];
  const file = new IndexFile(disk, dir, { warn: (message) => warnings.push(message) });
  return { disk, file, warnings };
}

test("a saved index is used once, by the store at the same log position", async () => {
  const { disk, file } = await place();
  assert.equal(await file.take(position), undefined);
  await file.save(store, position);
  assert.deepEqual(await file.take(position), blocks);
  assert.equal(await disk.exists(path), false);
  for (const other of [
    { index: 8, term: 2 },
    { index: 7, term: 3 },
  ]) {
    await file.save(store, position);
    assert.equal(await file.take(other), undefined);
    assert.equal(await disk.exists(path), false);
  }
});

test("a file that is truncated, longer or changed anywhere is not used", async () => {
  const { disk, file } = await place();
  await file.save(store, position);
  const whole = await disk.readFile(path);
  const wrong: Buffer[] = [Buffer.concat([whole, Buffer.from([0])]), Buffer.alloc(whole.length)];
  for (let n = 0; n < 200; n++) {
    const changed = Buffer.from(whole);
    changed[random.below(n < 100 ? 80 : whole.length)]! ^= 1 + random.below(255);
    wrong.push(changed, whole.subarray(0, random.below(whole.length)));
  }
  for (const bytes of wrong) {
    if (await disk.exists(path)) await disk.remove(path);
    const written = await disk.open(path, "create");
    await written.write(bytes, 0);
    await written.close();
    assert.equal(await file.take(position), undefined);
  }
});

test("a store without a usable index leaves no file, and does not fail", async () => {
  const { disk, file, warnings } = await place();
  await file.save({ saveIndex: async () => undefined }, position);
  assert.deepEqual(warnings, []);
  await file.save({ saveIndex: () => Promise.reject(new Error("no page")) }, position);
  assert.deepEqual(warnings, ["failed to save the key index"]);
  assert.equal(await disk.exists(path), false);
});
