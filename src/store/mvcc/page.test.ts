import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../platform/base/testing/fast-check.ts";
import {
  type Revision,
  recordEnd,
  recordHeaderBytes,
  recordIsTombstone,
  recordMain,
  recordSub,
  writeRecordHeader,
} from "../backend/index.ts";
import { findRecord } from "./page.ts";

interface TestRecord extends Revision {
  readonly isTombstone: boolean;
  readonly length: number;
}

function makePage(records: readonly TestRecord[]): Buffer {
  const parts = records.map((record) => {
    const bytes = Buffer.alloc(recordHeaderBytes + record.length, 0x55);
    writeRecordHeader(bytes, 0, record);
    return bytes;
  });
  return Buffer.concat(parts);
}

const records = fc
  .array(fc.record({ main: fc.maxSafeNat(), sub: fc.nat(5), isTombstone: fc.boolean(), length: fc.nat(40) }), {
    minLength: 1,
    maxLength: 20,
  })
  .map((all) => {
    const unique = new Map(all.map((record) => [`${record.main} ${record.sub}`, record]));
    return [...unique.values()].sort((a, b) => a.main - b.main || a.sub - b.sub);
  });

test("a page returns its records and finds them by revision", async () => {
  await fc.assert(
    fc.property(records, (all) => {
      const bytes = makePage(all);
      let offset = 0;
      for (const record of all) {
        assert.equal(recordMain(bytes, offset), record.main);
        assert.equal(recordSub(bytes, offset), record.sub);
        assert.equal(recordIsTombstone(bytes, offset), record.isTombstone);
        assert.equal(findRecord({ bytes, byteLength: bytes.length }, record), offset);
        offset = recordEnd(bytes, offset);
      }
      assert.equal(offset, bytes.length);
      const beyond = { main: all.at(-1)!.main, sub: all.at(-1)!.sub + 1 };
      assert.equal(findRecord({ bytes, byteLength: bytes.length }, beyond), bytes.length);
    }),
  );
});
