import assert from "node:assert/strict";
import { test } from "node:test";
import { crc32 } from "node:zlib";
import { fc } from "../../platform/base/testing/fast-check.ts";
import { loadNativeChecksums } from "./native-checksums.ts";
import { checksumRecords } from "./segments/block-checksum.ts";

test("the native checksum of records equals zlib's, at any offset and from any previous value", async () => {
  await loadNativeChecksums();
  const bytes = fc.uint8Array({ maxLength: 5_000, size: "max" });
  const property = fc.property(bytes, fc.nat(20), fc.nat(0xffff_ffff), (array, start, previous) => {
    const records = Buffer.from(array).subarray(start);
    assert.equal(checksumRecords(records, previous), crc32(records, previous));
  });
  await fc.assert(property);
});
