import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../platform/base/testing/fast-check.ts";
import { compareRevisions, encodeEtcdRevision, readEtcdRevision } from "./revision.ts";

test("a revision key is main, underscore, sub, as etcd writes it", () => {
  const key = encodeEtcdRevision({ main: 258, sub: 3 });
  assert.equal(key.toString("hex"), "00000000000001025f0000000000000003");
  assert.equal(readEtcdRevision(key)?.main, 258);
});

test("bytes that are not a revision key are not read as one", () => {
  const key = encodeEtcdRevision({ main: 1, sub: 0 });
  assert.equal(readEtcdRevision(key.subarray(1)), undefined);
  assert.equal(readEtcdRevision(Buffer.alloc(17)), undefined);
  key.fill(0xff, 0, 8);
  assert.equal(readEtcdRevision(key)?.main, undefined);
});

test("revisions order as their encoded keys do", async () => {
  const revision = fc.record({ main: fc.maxSafeNat(), sub: fc.nat() });
  await fc.assert(
    fc.property(revision, revision, (a, b) => {
      const bytes = Buffer.compare(encodeEtcdRevision(a), encodeEtcdRevision(b));
      assert.equal(Math.sign(compareRevisions(a, b)), bytes);
    }),
  );
});

test("a revision round-trips through its key", async () => {
  await fc.assert(
    fc.property(fc.maxSafeNat(), fc.nat(0xffff_ffff), (main, sub) => {
      const key = encodeEtcdRevision({ main, sub });
      assert.equal(key.readBigUInt64BE(0), BigInt(main));
      assert.deepEqual(readEtcdRevision(key), { main, sub });
    }),
  );
});
