import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { crc32c as native } from "@node-rs/crc32";
import { accelerateCrc32c, crc32c } from "./crc32c.ts";

test("crc32c matches the check value of RFC 3720", () => {
  assert.equal(crc32c(0, Buffer.from("123456789")), 0xe3069283);
  assert.equal(crc32c(0, Buffer.alloc(32)), 0x8a9136aa);
  assert.equal(crc32c(0, Buffer.alloc(32, 0xff)), 0x62a8ab43);
});

test("crc32c does not depend on where the bytes are in memory or on earlier calls", () => {
  const digits = Buffer.from("..123456789.123456789");
  const both = [digits.subarray(2, 11), digits.subarray(12)] as const;
  for (const bytes of [...both, Uint8Array.from(both[0]), ...both]) {
    assert.equal(crc32c(0, bytes), 0xe3069283);
  }
  both[0][8] = 0x30;
  assert.notEqual(crc32c(0, both[0]), 0xe3069283);
});

test("crc32c of parts equals crc32c of the whole, at every split point", () => {
  const whole = Buffer.from("the checksum continues over the parts of a message");
  for (let cut = 0; cut <= whole.length; cut++) {
    const first = crc32c(0, whole, 0, cut);
    assert.equal(crc32c(first, whole, cut), crc32c(0, whole));
  }
});

test("the native function gives the checksums of the lookup tables, at every alignment and length", () => {
  const bytes = createHash("shake256", { outputLength: 70_000 }).digest();
  const lengths = [...Array.from({ length: 48 }, (_, n) => 496 + n), 65_536];
  const sums = () =>
    [0, 1, 0x8000_0000, 0xffff_ffff].flatMap((previous) =>
      lengths.flatMap((length) => Array.from({ length: 9 }, (_, at) => crc32c(previous, bytes, at, at + length))),
    );
  const byTables = sums();
  accelerateCrc32c(native);
  assert.deepEqual(sums(), byTables);
});
