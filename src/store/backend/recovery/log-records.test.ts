import assert from "node:assert/strict";
import { test } from "node:test";
import { writeFile } from "../../../platform/base/index.ts";
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import { encodeRecord, walkRecords } from "./log-records.ts";

test("a valid record is read even if it is longer than the limit for a torn one", async () => {
  const disk = new MemoryDisk();
  await disk.makeDirectory("/db");
  const bytes = encodeRecord(Buffer.alloc(9 << 20, 1), 0);
  await writeFile(disk, "/db/log", bytes);
  const lengths: number[] = [];
  const ending = await walkRecords(await disk.open("/db/log", "existing"), ({ length }) => lengths.push(length) > 0);
  assert.deepEqual([lengths, ending], [[9 << 20], { end: bytes.length, fileBytes: bytes.length, hasGap: false }]);
});
