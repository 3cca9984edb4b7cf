import assert from "node:assert/strict";
import { test } from "node:test";
import { encodePut, listHistory } from "../testing/history-records.ts";
import { createMemoryDisk, type MemoryStores } from "../testing/memory-backend.ts";
import { changeFile } from "../testing/store-files.ts";
import { isOutlineKey } from "./outline.ts";

/** Commits each record by itself. Three of them form a block. */
async function fill(firstMain = 10) {
  const stores = createMemoryDisk();
  const backend = await stores.open();
  const records = Array.from({ length: 100 }, (_, n) => encodePut(firstMain + n, Buffer.alloc(100, n)));
  for (const [n, record] of records.entries()) {
    backend.history.append(record, n % 3 === 0);
    await backend.commit({ sync: true });
  }
  const heads = await backend.history.segments[0]!.readHeads();
  await backend.close();
  return { stores, records, heads };
}

function takePieces(stores: MemoryStores): [string, Buffer][] {
  let pieces: [string, Buffer][] = [];
  stores.tamper((pairs) => {
    pieces = [...pairs].filter(([key]) => isOutlineKey(Buffer.from(key, "latin1")));
    for (const [key] of pieces) pairs.delete(key);
  });
  return pieces;
}

test("garbage in an unsealed segment affects only its block, and the outline is deleted with the segment", async () => {
  const { stores, records, heads } = await fill();
  await changeFile(stores.files, "000001.seg", (bytes) => bytes.fill(0xff, 0, 300));
  const backend = await stores.open();
  assert.deepEqual(await backend.history.segments[0]!.readHeads(), heads);
  await assert.rejects(listHistory(backend), { code: "corrupt" });
  for (const main of [10, 11, 12]) backend.history.remove(main, 0);
  await backend.defragment();
  await backend.recheck(stores.files);
  assert.deepEqual([await listHistory(backend), backend.damage], [records.slice(3), undefined]);
  await backend.close();
  assert.deepEqual(takePieces(stores), []);
});

test("an outline that is missing, incomplete or of another segment is ignored, and deleted later", async () => {
  const other = takePieces((await fill(500)).stores);
  assert.ok(other.length > 2 && other.length < 50);
  const orphans = other.map(([key, value]) => [`${key.slice(0, 4)}\x09${key.slice(5)}`, value] as const);
  for (const pieces of [[], other, orphans, takePieces((await fill()).stores).toSpliced(1, 1)]) {
    const { stores, records } = await fill();
    takePieces(stores);
    stores.tamper((pairs) => {
      for (const [key, value] of pieces) pairs.set(key, value);
    });
    const backend = await stores.open();
    assert.deepEqual(await listHistory(backend), records);
    await backend.defragment();
    await backend.close();
    assert.deepEqual(takePieces(stores), []);
  }
});
