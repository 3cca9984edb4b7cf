import assert from "node:assert/strict";
import { test } from "node:test";
import { crc32c } from "../../../platform/base/index.ts";
import { fc } from "../../../platform/base/testing/fast-check.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import type { BoltSource } from "./blocks.ts";
import { type BoltFile, openBolt } from "./bolt-file.ts";
import { BoltError, type BoltErrorCode } from "./errors.ts";
import { writePageHeader, writeUint64 } from "./format.ts";
import { blockBytes } from "./limits.ts";
import { type Meta, readMeta, writeMeta } from "./meta.ts";
import { planBolt } from "./plan-bolt.ts";
import { bucketOf, bytesOf, numberedPairs, pair, pairsOf, sourceOf } from "./testing/fixture.ts";

const pageBytes = 512;

/** One bucket `key` of three levels and an empty one, `lease`. */
async function image(): Promise<Buffer> {
  const buckets = [bucketOf("key", numberedPairs(2_000, 30)), bucketOf("lease", [])];
  return bytesOf(await planBolt(buckets, { clock: new ManualClock(), pageBytes }));
}

function metaOf(file: Buffer, id = 0): Meta {
  const meta = readMeta(file.subarray(id * pageBytes));
  assert.ok(!("fault" in meta));
  return meta;
}

function changeMeta(file: Buffer, id: number, change: Partial<Meta>): void {
  writeMeta(file.subarray(id * pageBytes), id, { ...metaOf(file, id), ...change });
}

/** The root page of the first bucket. */
function firstBucketRoot(file: Buffer): number {
  const element = metaOf(file).rootPage * pageBytes + 16;
  return file.readUInt32LE(element + file.readUInt32LE(element + 4) + 3);
}

async function readAll(file: Buffer): Promise<void> {
  const opened = await openBolt(sourceOf(file));
  for (const name of await opened.bucketNames()) {
    for await (const pairs of opened.pairs(name)) {
      for (const { key } of pairs.slice(0, 3)) await opened.get(name, key);
    }
  }
}

function refused(code: BoltErrorCode, message: RegExp) {
  return (error: unknown): boolean => {
    assert.ok(error instanceof BoltError, String(error));
    assert.equal(error.code, code);
    assert.match(error.message, message);
    return true;
  };
}

test("missing keys and buckets are not found", async () => {
  const opened = await openBolt(sourceOf(await image()));
  assert.equal(await opened.get("key", Buffer.from("none")), undefined);
  assert.equal(await opened.get("key", Buffer.alloc(1)), undefined);
  assert.equal(await opened.get("lease", Buffer.alloc(1)), undefined);
  await assert.rejects(opened.get("auth", Buffer.alloc(1)), refused("no-bucket", /auth/));
  await assert.rejects(pairsOf(opened, "auth"), refused("no-bucket", /auth/));
});

test("the valid meta page with the higher transaction ID is used", async () => {
  const file = await image();
  const rootPage = 3;
  changeMeta(file, 0, { rootPage, transaction: 7 });
  assert.deepEqual(await (await openBolt(sourceOf(file))).bucketNames(), []);
  changeMeta(file, 1, { transaction: 8 });
  assert.deepEqual(await (await openBolt(sourceOf(file))).bucketNames(), ["key", "lease"]);
});

test("a file with one broken meta page is read with the other one", async () => {
  for (const id of [0, 1]) {
    const file = await image();
    file.fill(0xff, id * pageBytes, (id + 1) * pageBytes);
    assert.deepEqual(await (await openBolt(sourceOf(file))).bucketNames(), ["key", "lease"]);
  }
});

test("a file that is not a bbolt file is rejected, and the error says what was found", async () => {
  await assert.rejects(readAll(Buffer.alloc(0)), refused("corrupt", /page 0 has no bytes/));
  await assert.rejects(readAll(Buffer.alloc(40)), refused("corrupt", /40 bytes; expected 80/));
  await assert.rejects(readAll(Buffer.alloc(9_000)), refused("corrupt", /magic 0x0; expected 0xed0c/));
  const swapped = (await image()).swap32();
  await assert.rejects(readAll(swapped), refused("corrupt", /written on a big-endian machine/));
  const faults: readonly [number, RegExp][] = [
    [20, /version \d+; expected 2/],
    [40, /checksum/],
  ];
  for (const [offset, message] of faults) {
    const file = await image();
    for (const id of [0, 1]) file[id * pageBytes + offset]! ^= 0x40;
    await assert.rejects(readAll(file), refused("corrupt", message));
  }
});

test("a page size that bbolt cannot have is rejected", async () => {
  for (const size of [0, 256, 600, 2 ** 21]) {
    const file = await image();
    for (const id of [0, 1]) changeMeta(file, id, { pageBytes: size });
    await assert.rejects(readAll(file), refused("corrupt", /a power of two from 512 to 1048576/));
  }
});

test("a truncated file is rejected, and the error names both sizes", async () => {
  const file = await image();
  await assert.rejects(
    readAll(file.subarray(0, file.length - 1)),
    refused("corrupt", new RegExp(`${file.length - 1} bytes, but its .* need ${file.length}`)),
  );
  const source: BoltSource = { ...sourceOf(file), read: async () => file.subarray(0, 100) };
  await assert.rejects(openBolt(source), refused("corrupt", /Unexpected end of the bbolt file at byte 100;/));
});

test("pages that are their own children are rejected", async () => {
  const file = await image();
  const root = firstBucketRoot(file);
  const opened = await openBolt(sourceOf(file));
  writeUint64(file, root * pageBytes + 16 + 8, root);
  const isOfNextPage = refused("corrupt", /a key that belongs to the next page/);
  await assert.rejects(pairsOf(opened, "key"), isOfNextPage);
  const isTooDeep = refused("corrupt", /more than 64 branches above/);
  await assert.rejects(opened.get("key", Buffer.alloc(8)), isTooDeep);
  file.writeUInt16LE(1, root * pageBytes + 10);
  await assert.rejects(pairsOf(opened, "key"), isTooDeep);
});

test("a page with two parents is rejected", async () => {
  const file = await image();
  const root = firstBucketRoot(file) * pageBytes;
  file.copy(file, root + 32 + 8, root + 16 + 8, root + 16 + 16);
  await assert.rejects(readAll(file), refused("corrupt", /a key below the one its branch names/));
});

test("references outside of the tree's pages are rejected", async () => {
  for (const id of [0, 1, 2, 1_000_000, 2 ** 52]) {
    const file = await image();
    writeUint64(file, firstBucketRoot(file) * pageBytes + 16 + 8, id);
    const message = id === 2 ? /page 2 has kind freelist/ : /has a reference to page \d+; expected 2 to/;
    await assert.rejects(readAll(file), refused("corrupt", message));
  }
});

test("a page with an oversized header is rejected before its contents are read", async () => {
  const leaf = 3 * pageBytes;
  const changes: readonly [(file: Buffer) => unknown, RegExp][] = [
    [(file) => file.writeUInt16LE(60_000, leaf + 10), /60000 elements, has room for 31/],
    [(file) => file.writeUInt32LE(0xffff_ffff, leaf + 12), /4294967295 pages of overflow/],
    [(file) => file.writeUInt16LE(8, leaf + 8), /kind 8; expected branch or leaf/],
    [(file) => file.writeUInt32LE(9, leaf), /page 3 has the number 9/],
    [(file) => file.writeUInt16LE(0, leaf + 10), /no elements/],
    [(file) => file.writeUInt32LE(0xffff_fff0, leaf + 16 + 12), /element, 0, that lies outside/],
    [(file) => file.writeUInt32LE(0xffff_fff0, leaf + 16 + 4), /element, 0, that lies outside/],
    [(file) => file.copy(file, leaf + 32, leaf + 48, leaf + 64), /out of order/],
  ];
  for (const [change, message] of changes) {
    const file = await image();
    change(file);
    await assert.rejects(readAll(file), refused("corrupt", message));
  }
});

/** A file whose only page, the root, is a leaf with these elements. */
function fileOf(elements: readonly { flags: number; key: string; value: Buffer }[]): Buffer {
  const file = Buffer.alloc(4 * pageBytes);
  for (const id of [0, 1]) {
    const meta = { pageBytes, rootPage: 3, freelistPage: 2, pageCount: 4, transaction: id };
    writeMeta(file.subarray(id * pageBytes), id, meta);
  }
  leafOf(elements).copy(file, 3 * pageBytes);
  file[3 * pageBytes] = 3;
  return file;
}

function leafOf(elements: readonly { flags: number; key: string; value: Buffer }[]): Buffer {
  const head = Buffer.alloc(16 + 16 * elements.length);
  writePageHeader(head, 0, { id: 0, kind: "leaf", count: elements.length, overflow: 0 });
  let data = Buffer.alloc(0);
  for (const [n, { flags, key, value }] of elements.entries()) {
    const at = 16 + 16 * n;
    head.writeUInt32LE(flags, at);
    head.writeUInt32LE(head.length + data.length - at, at + 4);
    head.writeUInt32LE(key.length, at + 8);
    head.writeUInt32LE(value.length, at + 12);
    data = Buffer.concat([data, Buffer.from(key), value]);
  }
  return Buffer.concat([head, data]);
}

test("an inline bucket is read, as bbolt writes small ones", async () => {
  const records = [
    { flags: 0, key: "a", value: Buffer.from("1") },
    { flags: 0, key: "b", value: Buffer.alloc(0) },
  ];
  const value = Buffer.concat([Buffer.alloc(16), leafOf(records)]);
  const file = fileOf([{ flags: 1, key: "meta", value }]);
  const opened = await openBolt(sourceOf(file));
  assert.deepEqual(await opened.bucketNames(), ["meta"]);
  assert.deepEqual(await pairsOf(opened, "meta"), [pair("a", "1"), pair("b", "")]);
  assert.deepEqual(await opened.get("meta", Buffer.from("a")), Buffer.from("1"));
});

test("invalid bucket values are rejected", async () => {
  const inline = (bytes: Buffer): Buffer =>
    fileOf([{ flags: 1, key: "meta", value: Buffer.concat([Buffer.alloc(16), bytes]) }]);
  const branch = Buffer.alloc(16);
  writePageHeader(branch, 0, { id: 0, kind: "branch", count: 0, overflow: 0 });
  const nested = leafOf([{ flags: 1, key: "a", value: Buffer.alloc(16) }]);
  const cases: readonly [Buffer, BoltErrorCode, RegExp][] = [
    [fileOf([{ flags: 1, key: "meta", value: Buffer.alloc(5) }]), "corrupt", /meta has 5 bytes/],
    [inline(Buffer.alloc(3)), "corrupt", /meta has 3 bytes/],
    [inline(branch), "corrupt", /meta has a branch page; expected a leaf/],
    [inline(nested), "unsupported", /a bucket within bucket meta/],
  ];
  for (const [file, code, message] of cases) {
    await assert.rejects(readAll(file), refused(code, message));
  }
});

test("a large file is read in few large blocks, of which a limited number is cached", async () => {
  const buckets = [bucketOf("key", numberedPairs(20_000, 1_000))];
  const file = await bytesOf(await planBolt(buckets, { clock: new ManualClock() }));
  let reads = 0;
  let longest = 0;
  const source: BoltSource = {
    sizeBytes: file.length,
    async read(offset, length) {
      assert.ok(offset + length <= file.length);
      reads++;
      longest = Math.max(longest, length);
      return file.subarray(offset, offset + length);
    },
  };
  const found = await pairsOf(await openBolt(source), "key");
  assert.equal(found.length, 20_000);
  assert.ok(reads < (file.length / 2 ** 20) * 2 + 5, `${reads} reads`);
  assert.ok(longest <= 2 ** 20);
});

test("a file with any bytes changed is read or rejected", async () => {
  const file = await image();
  await fc.assert(
    fc.property(fc.nat(), fc.integer({ min: 1, max: 20 }), async (seed, changes) => {
      const random = new SeededRandom(seed);
      const broken = Buffer.from(file);
      for (let n = 0; n < changes; n++) {
        // Headers and elements come first in a page, and are what matters.
        const page = 2 + random.below(file.length / pageBytes - 2);
        broken[page * pageBytes + random.below(80)] = random.below(4) * 85;
      }
      await readAll(broken).catch((error: unknown) => assert.ok(error instanceof BoltError));
    }),
    { numRuns: 150 },
  );
});

test("the last record of a bucket is found in small, deep and empty trees", async () => {
  for (const count of [0, 1, 7, 5_000]) {
    const pairs = numberedPairs(count, 20);
    const image = await planBolt([bucketOf("b", pairs)], { clock: new ManualClock(), pageBytes: 512 });
    const file = await openBolt(sourceOf(await bytesOf(image)));
    assert.deepEqual((await file.last("b"))?.key, pairs.at(-1)?.key);
    assert.equal(file.usedBytes, image.sizeBytes);
  }
});

async function assertChecksumOfPairs(opened: BoltFile, bucket: string): Promise<void> {
  const pairs = await pairsOf(opened, bucket);
  for (const previous of [0, 77, 77, 0]) {
    const expected = pairs.reduce((sum, { key, value }) => crc32c(crc32c(sum, key), value), previous);
    const { crc, count } = await opened.checksum(bucket, previous);
    assert.deepEqual({ crc, count }, { crc: expected, count: pairs.length });
  }
}

test("the checksum of a bucket is that of its pairs, even if a leaf has gaps", async () => {
  const file = await image();
  for (const bucket of ["key", "lease"]) await assertChecksumOfPairs(await openBolt(sourceOf(file)), bucket);
  // This shortens the second value of the first leaf.
  file.writeUInt32LE(7, 3 * pageBytes + 32 + 12);
  await assertChecksumOfPairs(await openBolt(sourceOf(file)), "key");
});

test("the keys of a leaf are in order exactly if Buffer.compare says so", async () => {
  const keys = ["a", "a\0", "a\xff", "ab", "b", "\x80", "\xff\xff"].map((key) => Buffer.from(key, "latin1"));
  for (const first of keys) {
    for (const second of keys) {
      const placeholders = [first, second].map((key, n) => ({ key: Buffer.alloc(key.length, n), value: Buffer.of(1) }));
      const file = await bytesOf(
        await planBolt([bucketOf("key", placeholders)], { clock: new ManualClock(), pageBytes }),
      );
      Buffer.concat([first, Buffer.of(1), second]).copy(file, 3 * pageBytes + 48);
      if (first.compare(second) < 0) await readAll(file);
      else await assert.rejects(readAll(file), refused("corrupt", /element 1 out of order/));
    }
  }
});

test("a block that is read ahead is read once, and its failure surfaces only if it is needed", async () => {
  const pairs = numberedPairs(5_000, 1_000);
  const file = await bytesOf(await planBolt([bucketOf("key", pairs)], { clock: new ManualClock() }));
  const blocks: number[] = [];
  let failing = -1;
  const source: BoltSource = {
    sizeBytes: file.length,
    async read(offset, length) {
      if (length === blockBytes) blocks.push(offset / blockBytes);
      if (offset === failing * blockBytes) throw new Error("unreadable");
      return file.subarray(offset, offset + length);
    },
  };
  assert.deepEqual(await pairsOf(await openBolt(source), "key"), pairs);
  assert.deepEqual(blocks, [...new Set(blocks)]);
  failing = 3;
  await assert.rejects(pairsOf(await openBolt(source), "key"), /unreadable/);
  for await (const chunk of (await openBolt(source)).pairs("key")) {
    if (chunk[0]!.key.readUInt32BE(4) > 2_000) break;
  }
});
