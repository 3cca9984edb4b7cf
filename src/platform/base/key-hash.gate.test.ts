import assert from "node:assert/strict";
import { test } from "node:test";
import { hashOfBytes, hashOfId, hashOfKey } from "./key-hash.ts";
import { fc } from "./testing/fast-check.ts";

/**
 * If two keys collide, so do all pairs with the same difference. That costs little: a map is slow only if many keys
 * share one hash.
 */
const keysPerHashMax = 8;

function assertSpread(hashes: readonly number[]): void {
  const sorted = Int32Array.from(hashes).sort();
  const crowded = sorted.find((hash, at) => hash === sorted[at + keysPerHashMax]);
  assert.equal(crowded, undefined, "many keys share this hash");
  const lowest = new Set(hashes.map((hash) => hash & 0xfff));
  assert.equal(lowest.size, 0x1000, "the lowest bits differ, too");
}

const many = 100_000;
const numbers = Array.from({ length: many }, (_, n) => n);

test("similar keys have different hashes, wherever they differ", () => {
  const block = "x".repeat(1_024);
  const families: readonly ((n: number) => string)[] = [
    (n) => `/registry/pods/default/${n}`,
    (n) => `${n}/of/all/others`,
    (n) => `${block.slice(0, 500)}${n}${block.slice(0, 500)}`,
    (n) => `${block}${n}${block}`,
    // These would collide if each character were only multiplied by a fixed number.
    (n) => n.toString(2).padStart(17, "0").replaceAll("0", "Aa").replaceAll("1", "BB"),
  ];
  for (const keyOf of families) {
    const keys = numbers.map(keyOf);
    assertSpread(keys.map(hashOfKey));
    assertSpread(keys.map((key) => hashOfBytes(Buffer.from(key))));
  }
});

test("parts of a long key cannot be exchanged", () => {
  const [one, other] = ["a".repeat(1_024), "b".repeat(1_024)];
  assert.notEqual(hashOfKey(one + other), hashOfKey(other + one));
  assert.notEqual(hashOfKey("key"), hashOfKey("key\0"));
});

test("identifiers that differ in any part have different hashes", () => {
  for (const shift of [0n, 16n, 32n, 47n]) {
    assertSpread(numbers.map((n) => hashOfId(BigInt.asIntN(64, BigInt(n) << shift))));
  }
});

test("the hash of a key is that of its latin1 bytes, a 32-bit integer", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 3_000 }), (bytes) => {
      const hash = hashOfBytes(bytes);
      assert.equal(hash, hash | 0);
      assert.equal(hashOfKey(Buffer.from(bytes).toString("latin1")), hash);
    }),
  );
});
