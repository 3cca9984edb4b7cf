// Goal: damage in a table is found before LevelDB reads it, and only damage is. Method: the real LevelDB writes tables.
import assert from "node:assert/strict";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import { testSeed } from "../../../platform/base/testing/test-run.ts";
import { hostDisk } from "../../../platform/host/index.ts";
import { BackendError } from "../backend-error.ts";
import { isDamage } from "../damage.ts";
import { isContent, isTable } from "../database-files.ts";
import { openLevelBackend } from "../open-level.ts";
import { encodeRecord, findRecordDamage } from "./log-records.ts";
import { decompress } from "./snappy.ts";
import { findDamage } from "./table.ts";
import { verifyOpenDatabase, verifyTables } from "./verify-tables.ts";

const root = await mkdtemp(join(tmpdir(), "tables-"));
after(() => rm(root, { recursive: true }));
const disk = hostDisk();

/** Values are compressible or not, in runs, so that blocks of both kinds exist. */
async function createDatabase(name: string, { keys, valueBytes }: { keys: number; valueBytes: number }) {
  const path = join(root, name);
  const random = new SeededRandom(testSeed);
  const backend = await openLevelBackend({ path, disk, writeBufferBytes: 64 << 10 });
  for (let n = 0; n < keys; n++) {
    const value = n & 64 ? random.bytes(valueBytes) : Buffer.alloc(valueBytes, `${n}`);
    backend.put("lease", Buffer.from(`key ${`${n}`.padStart(6, "0")}`), value);
    if (n % 100 === 0) await backend.commit();
  }
  await backend.defragment();
  await backend.close();
  const tables = (await readdir(path)).filter(isTable).map((table) => join(path, table));
  assert.ok(tables.length > 0);
  return { path, tables };
}

test("a flipped bit is found anywhere in a table, except in the footer's padding", async () => {
  const { tables } = await createDatabase("small", { keys: 80, valueBytes: 100 });
  const table = await readFile(tables[0]!);
  assert.equal(findDamage(table), undefined);
  const magicAt = table.length - 8;
  const paddingAt = table.subarray(0, magicAt).findLastIndex((byte) => byte !== 0) + 1;
  for (let at = 0; at < table.length; at++) {
    const damaged = Buffer.from(table);
    damaged[at]! ^= 1 << (at % 8);
    assert.equal(findDamage(damaged) === undefined, at >= paddingAt && at < magicAt, `offset ${at}`);
    assert.notEqual(findDamage(table.subarray(0, at)), undefined, `a truncation to ${at} bytes`);
  }
});

test("a database with a damaged block in any of its tables is not opened", async () => {
  const { path, tables } = await createDatabase("large", { keys: 6_000, valueBytes: 1_000 });
  const random = new SeededRandom(testSeed);
  assert.ok(tables.length > 1);
  await verifyTables(disk, path);
  for (const name of tables) {
    const table = await readFile(name);
    const damaged = Buffer.from(table);
    damaged[random.below(table.length - 48)]! ^= 1;
    await writeFile(name, damaged);
    await assert.rejects(
      openLevelBackend({ path, disk }),
      (error: Error) => isDamage(error) && error.message.includes(`${name} is damaged at offset`),
      `TEST_SEED=${testSeed}`,
    );
    await writeFile(name, table);
  }
});

test("a table that was being written at a crash is not damage", async () => {
  const { path, tables } = await createDatabase("crashed", { keys: 10, valueBytes: 10 });
  await writeFile(join(path, "000999.ldb"), (await readFile(tables[0]!)).subarray(0, 20));
  const backend = await openLevelBackend({ path, disk });
  assert.equal((await Array.fromAsync(backend.entries("lease"))).flat().length, 10);
  await backend.close();
});

test("every kind of Snappy element is decoded", () => {
  const long = Buffer.alloc(300, "0123456789");
  const elements = [
    [0xc1, 0x02],
    [1 << 2, ...Buffer.from("ab")],
    [((7 - 4) << 2) | 1, 2],
    [61 << 2, 0x2b, 0x01, ...long],
    [(1 << 5) | 1, 309 - 256],
    [((5 - 1) << 2) | 2, 14, 0],
    [((3 - 1) << 2) | 3, 1, 0, 0, 0],
  ];
  assert.equal(`${decompress(Buffer.from(elements.flat()))}`, `ababababa${long}abab01234444`);
});

test("any flipped bit in a log is damage, and no truncation is", () => {
  const first = encodeRecord(Buffer.alloc(32_700, 1), 0);
  const log = Buffer.concat([first, encodeRecord(Buffer.alloc(100, 2), first.length)]);
  for (let at = first.length; at < log.length; at++) {
    assert.equal(findRecordDamage(log.subarray(0, at)), undefined, `${at} bytes`);
    for (let bit = 0; bit < 8; bit++) {
      const damaged = Buffer.from(log);
      damaged[at]! ^= 1 << bit;
      assert.equal(findRecordDamage(damaged), first.length, `offset ${at}`);
    }
  }
});

test("damage in each file of an open database is found", async () => {
  const { path } = await createDatabase("open", { keys: 10, valueBytes: 10 });
  const backend = await openLevelBackend({ path, disk });
  backend.put("lease", Buffer.from("k"), Buffer.from("v"));
  await backend.commit();
  for (const name of (await readdir(path)).filter(isContent)) {
    const bytes = await readFile(join(path, name));
    await writeFile(join(path, name), bytes.with(-2, bytes.at(-2)! ^ 1));
    await assert.rejects(verifyOpenDatabase(disk, path), isDamage, name);
    await writeFile(join(path, name), bytes);
    await verifyOpenDatabase(disk, path);
  }
  await backend.close();
});

test("appends, new logs and merges during a verification are not damage", async () => {
  const path = join(root, "busy");
  const random = new SeededRandom(testSeed);
  const backend = await openLevelBackend({ path, disk, writeBufferBytes: 64 << 10 });
  let isWriting = true;
  const write = async (): Promise<void> => {
    for (let n = 0; n < 300; n++) {
      backend.put("lease", Buffer.of(n % 20), random.bytes(random.below(50_000)));
      await backend.commit();
    }
  };
  const written = write().finally(() => {
    isWriting = false;
  });
  while (isWriting) await verifyOpenDatabase(disk, path);
  await written;
  await backend.close();
});

test("an I/O error of LevelDB is damage in a read, but not in a write", () => {
  const cause = new Error("IO error: 000005.ldb: Input/output error");
  assert.equal(isDamage(new BackendError("read", "Cannot read", { cause })), true);
  assert.equal(isDamage(new BackendError("write", "Cannot write", { cause })), false);
});
