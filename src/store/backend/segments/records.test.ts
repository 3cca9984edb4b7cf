import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../../platform/base/testing/fast-check.ts";
import { encodePut } from "../testing/history-records.ts";
import { blockBytesMax, checkRecords, cutBlocks, recordEnd } from "./records.ts";

const beforeAll = { main: 0, sub: -1 };
const encodeSized = (sizes: readonly number[]): Buffer =>
  Buffer.concat(sizes.map((size, n) => encodePut(n + 2, Buffer.alloc(size, n))));

test("blocks are full, have whole records, and exceed the limit only with a single record", async () => {
  await fc.assert(
    fc.property(fc.array(fc.oneof(fc.nat(3_000), fc.nat(2 * blockBytesMax)), { maxLength: 30 }), (sizes) => {
      const records = encodeSized(sizes);
      const blocks = [...cutBlocks(records)];
      assert.deepEqual(Buffer.concat(blocks), records);
      for (const [at, block] of blocks.entries()) {
        assert.equal(typeof checkRecords(block, beforeAll), "object");
        assert.ok(block.length <= blockBytesMax || recordEnd(block, 0) === block.length);
        const next = blocks[at + 1];
        assert.ok(next === undefined || block.length + recordEnd(next, 0) > blockBytesMax);
      }
    }),
  );
});

test("the check of records returns the last revision, or what is wrong", () => {
  const records = encodeSized([5, 5]);
  assert.deepEqual(checkRecords(records, beforeAll), { main: 3, sub: 0 });
  assert.equal(checkRecords(records, { main: 2, sub: 0 }), "revisions are out of order");
  assert.equal(checkRecords(records.subarray(0, 16), beforeAll), "a record header is truncated");
  assert.equal(checkRecords(records.subarray(0, -1), beforeAll), "a payload is truncated");
  assert.equal(checkRecords(Buffer.from(records).fill(2, 12, 13), beforeAll), "a record has unknown flags");
  assert.equal(checkRecords(Buffer.from(records).fill(1, 0, 1), beforeAll), "a main revision is not a safe integer");
});

test("changed or truncated records are rejected, or are still whole records", async () => {
  const sizes = fc.array(fc.nat(40), { minLength: 1, maxLength: 20 });
  await fc.assert(
    fc.property(sizes, fc.nat(), fc.nat(255), fc.boolean(), (all, place, byte, isCut) => {
      let bytes = encodeSized(all);
      if (isCut) bytes = bytes.subarray(0, place % bytes.length);
      else bytes[place % bytes.length] = byte;
      if (typeof checkRecords(bytes, beforeAll) === "string") return;
      let offset = 0;
      while (offset < bytes.length) offset = recordEnd(bytes, offset);
      assert.equal(offset, bytes.length);
    }),
  );
});
