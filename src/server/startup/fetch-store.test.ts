import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { verifyAndStripChecksum } from "./fetch-store.ts";

const store = Buffer.from("a store, and more of it, longer than its sum");
const sum = createHash("sha256").update(store).digest();

async function read(bytes: Buffer, pieceBytes: number): Promise<string> {
  async function* pieces(): AsyncGenerator<Buffer> {
    for (let at = 0; at < bytes.length; at += pieceBytes) yield bytes.subarray(at, at + pieceBytes);
  }
  const found: Buffer[] = [];
  for await (const piece of verifyAndStripChecksum(pieces())) found.push(Buffer.from(piece));
  return Buffer.concat(found).toString();
}

test("a store is read without its checksum, in pieces of any size", async () => {
  const whole = Buffer.concat([store, sum]);
  for (const pieceBytes of [1, 7, 32, 40, 1_000]) {
    assert.equal(await read(whole, pieceBytes), store.toString());
  }
});

test("a truncated or changed store is rejected", async () => {
  const whole = Buffer.concat([store, sum]);
  const changed = Buffer.from(whole);
  changed[3]! ^= 1;
  for (const wrong of [Buffer.alloc(0), store, whole.subarray(0, -1), changed]) {
    await assert.rejects(read(wrong, 10), /truncated or corrupted/);
  }
});
