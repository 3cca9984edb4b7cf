import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../platform/base/testing/fast-check.ts";
import { salvageMetadata } from "./damaged-log.ts";
import { WalCorruptionError } from "./errors.ts";
import { putFrameHeader, readFrameHeader } from "./frame.ts";
import { formatSegmentName, parseSegmentName } from "./segment-name.ts";
import { SegmentScan } from "./segment-scan.ts";
import { clock, dir, diskWith, firstSegment, metadata, open, segmentOf } from "./testing/log-fixture.ts";

async function assertReadsOrRefuses(bytes: Buffer, size = bytes.length): Promise<void> {
  const disk = await diskWith(bytes, size);
  try {
    const { wal } = await open(disk);
    await wal.close();
  } catch (error) {
    if (!(error instanceof WalCorruptionError)) throw error;
    assert.ok(error.file.startsWith(firstSegment) && error.offset <= bytes.length, error.message);
  }
  assert.equal(disk.openFiles, 0);
}

test("arbitrary bytes are read as a WAL or rejected as corrupt", async () => {
  const any = fc.uint8Array({ maxLength: 400 }).map((bytes) => Buffer.from(bytes));
  await fc.assert(fc.property(any, (bytes) => assertReadsOrRefuses(bytes, 4096)));
});

test("a WAL with bytes changed, removed or inserted is read or rejected as corrupt", async () => {
  const whole = await segmentOf(8, 700);
  const change = fc.record({
    at: fc.nat({ max: whole.length - 1 }),
    remove: fc.nat({ max: 40 }),
    insert: fc.uint8Array({ maxLength: 40 }),
  });
  await fc.assert(
    fc.property(fc.array(change, { minLength: 1, maxLength: 3 }), async (changes) => {
      let bytes = whole;
      for (const { at, remove, insert } of changes)
        bytes = Buffer.concat([bytes.subarray(0, at), insert, bytes.subarray(at + remove)]);
      await assertReadsOrRefuses(bytes, Math.max(bytes.length, 16_384));
    }),
    { numRuns: 200 },
  );
});

test("a segment that is truncated during a scan ends as if it had been that short before", async () => {
  const whole = await segmentOf(3);
  const options = { clock, crc: 0, visit: () => undefined };
  for (let length = 0; length <= whole.length; length++) {
    const file = await (await diskWith(whole.subarray(0, length))).open(firstSegment, "existing");
    const truncated = { read: file.read.bind(file), size: async () => 4096, close: () => file.close() };
    assert.deepEqual(await new SegmentScan(truncated, options).run(), await new SegmentScan(file, options).run());
  }
});

test("the metadata is salvaged from a segment that is shorter than a sector", async () => {
  const whole = await segmentOf(3);
  const metadataEnd = Math.ceil((whole.indexOf(metadata) + metadata.length) / 8) * 8;
  for (let length = 0; length <= whole.length; length++) {
    const found = await salvageMetadata(await diskWith(whole.subarray(0, length)), { dir, clock });
    assert.deepEqual(found, length < metadataEnd ? undefined : metadata, `${length} bytes`);
  }
});

test("a frame header survives writing and reading, and any other top byte is rejected", () => {
  const bytes = Buffer.alloc(8);
  for (const recordBytes of [1, 4, 8, 1023, 2 ** 31, 2 ** 40 + 3]) {
    putFrameHeader(bytes.fill(0), 0, recordBytes);
    assert.equal(readFrameHeader(bytes, 0), recordBytes);
    bytes[7] = bytes[7]! ^ 0x40;
    assert.equal(readFrameHeader(bytes, 0), undefined);
  }
});

test("a segment's name survives writing and reading", () => {
  const name = { seq: 0x1f, firstIndex: 0xabcdef };
  assert.equal(formatSegmentName(name), "000000000000001f-0000000000abcdef.wal");
  assert.deepEqual(parseSegmentName(formatSegmentName(name)), name);
  for (const other of ["0.tmp", "0000000000000000-0000000000000000.wal.broken", "x.wal"])
    assert.equal(parseSegmentName(other), undefined);
});
