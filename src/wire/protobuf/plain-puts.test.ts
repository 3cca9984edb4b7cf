import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../platform/base/testing/fast-check.ts";
import { etcdserverpb, type PlainPuts, readPlainPuts } from "./index.ts";
import { KeySet } from "./key-set.ts";

const { Compare, PutRequest, RequestOp, TxnRequest } = etcdserverpb;

function put(fields: Partial<etcdserverpb.PutRequest>): etcdserverpb.RequestOp {
  return RequestOp.create({ requestPut: PutRequest.create(fields) });
}

function encoded(success: readonly etcdserverpb.RequestOp[]): Buffer {
  return TxnRequest.encode(TxnRequest.create({ success }));
}

function read(bytes: Buffer, putsMax = 1_000_000): PlainPuts | undefined {
  // The buffer continues after the transaction.
  const buffer = Buffer.concat([Buffer.from("head"), bytes, Buffer.alloc(9, 0x12)]);
  return readPlainPuts(buffer, { start: 4, end: 4 + bytes.length }, putsMax);
}

const bytes = (minLength: number, maxLength: number) =>
  fc.uint8Array({ minLength, maxLength }).map((array) => Buffer.from(array));
const pair = fc.record({
  key: fc.oneof(bytes(1, 3), bytes(1, 200)),
  value: fc.oneof(
    bytes(0, 3),
    bytes(0, 300),
    fc.nat(20_000).map((length) => Buffer.alloc(length, 7)),
  ),
});
const pairs = fc.array(pair, { minLength: 1, maxLength: 30 });

test("plain puts are read as the codec reads them", () => {
  fc.assert(
    fc.property(pairs, (sent) => {
      const message = encoded(sent.map(put));
      const puts = read(message);
      assert.ok(puts !== undefined);
      const keys = sent.map(({ key }) => key.toString("latin1"));
      assert.deepEqual(puts.keys, keys);
      assert.deepEqual(
        sent.map((_, n) => puts.value(n)),
        sent.map(({ value }) => value),
      );
      assert.equal(puts.hasDuplicateKey, new Set(keys).size < keys.length);
      const pairBytes = sent.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
      assert.equal(puts.pairBytes, pairBytes);
      assert.deepEqual(puts.success, TxnRequest.decode(message).success);
      assert.deepEqual(TxnRequest.encode(puts), message);
    }),
  );
});

test("any bytes accepted as plain puts are exactly what the codec would write", () => {
  let passed = 0;
  const change = fc.record({ at: fc.nat(), byte: fc.nat(255) });
  const small = fc.array(fc.record({ key: bytes(1, 4), value: bytes(0, 4) }), { minLength: 1 });
  fc.assert(
    fc.property(small, fc.array(change, { maxLength: 3 }), fc.nat(3), (sent, changes, cut) => {
      const whole = encoded(sent.map(put));
      const message = whole.subarray(0, whole.length - cut);
      for (const { at, byte } of changes) message[at % message.length] = byte;
      const puts = read(message);
      if (puts === undefined) return;
      passed++;
      const decoded = TxnRequest.decode(message);
      assert.deepEqual(TxnRequest.encode(decoded), message);
      assert.deepEqual(
        decoded.success.map(({ requestPut }) => requestPut?.key.toString("latin1")),
        puts.keys,
      );
      assert.deepEqual(
        decoded.success.map(({ requestPut }) => requestPut?.value),
        puts.keys.map((_, n) => puts.value(n)),
      );
    }),
    { numRuns: 2_000 },
  );
  assert.ok(passed > 100);
});

test("anything but plain puts is left to the codec", () => {
  const plain = put({ key: Buffer.from("k"), value: Buffer.from("v") });
  const others: readonly Partial<etcdserverpb.TxnRequest>[] = [
    {},
    { success: [plain], compare: [Compare.create({ key: Buffer.from("k") })] },
    { success: [plain], failure: [plain] },
    { success: [plain, put({ key: Buffer.from("l"), lease: 5n })] },
    { success: [plain, put({ key: Buffer.from("l"), prevKv: true })] },
    { success: [plain, put({ key: Buffer.from("l"), ignoreValue: true })] },
    { success: [plain, put({ value: Buffer.from("v") })] },
    { success: [plain, RequestOp.create()] },
    { success: [plain], unknown: Buffer.from("7a0131", "hex") },
  ];
  for (const fields of others) {
    assert.equal(read(TxnRequest.encode(TxnRequest.create(fields))), undefined);
  }
  assert.equal(read(encoded([plain, plain]), 1), undefined);
  // A length in two bytes although one is enough.
  assert.equal(read(Buffer.from("12850012030a016b", "hex")), undefined);
});

test("a duplicate key is found among keys chosen to collide", () => {
  const keys: Buffer[] = [];
  for (let n = 1; n <= 20_000; n++) {
    // The second word cancels the first one's effect on the hash.
    let hash = Math.imul(8 ^ n, 0x9e37_79b1);
    hash ^= hash >>> 15;
    const key = Buffer.alloc(8);
    key.writeInt32LE(n, 0);
    key.writeInt32LE(hash, 4);
    keys.push(key);
  }
  assert.equal(read(encoded(keys.map((key) => put({ key }))))?.hasDuplicateKey, false);
  const twice = [...keys, keys[9_000]!];
  assert.equal(read(encoded(twice.map((key) => put({ key }))))?.hasDuplicateKey, true);
  const set = new KeySet(Buffer.concat(keys));
  for (let n = 0; n < keys.length; n++) set.add(8 * n, 8 * n + 8);
  // Comparing all keys pairwise would take 200 million probes.
  assert.ok(set.probes < 10 * keys.length, `${set.probes} probes`);
});

test("moved puts no longer use the bytes that they were read from", () => {
  const message = encoded([put({ key: Buffer.from("k"), value: Buffer.from("value") })]);
  const copy = Buffer.from(message);
  const puts = readPlainPuts(message, { start: 0, end: message.length }, 1)!;
  assert.ok(puts.isIn(message));
  const into = Buffer.alloc(message.length + 10);
  puts.moveTo(into, 10);
  message.fill(0);
  assert.ok(!puts.isIn(message));
  assert.deepEqual(into.subarray(10), copy);
  assert.deepEqual(puts.value(0), Buffer.from("value"));
  assert.deepEqual(TxnRequest.encode(puts), copy);
});

test("puts whose operations were accessed still use the bytes that they were read from", () => {
  const message = encoded([put({ key: Buffer.from("k"), value: Buffer.from("value") })]);
  const puts = readPlainPuts(message, { start: 0, end: message.length }, 1)!;
  assert.equal(puts.success.length, 1);
  puts.moveTo(Buffer.alloc(message.length), 0);
  assert.ok(puts.isIn(message));
});
