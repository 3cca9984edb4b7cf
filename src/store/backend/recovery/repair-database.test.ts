import assert from "node:assert/strict";
import { cp, mkdtemp, readdir, readFile, rename, rm, stat, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { Level } from "level";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import { testSeed as seed } from "../../../platform/base/testing/test-run.ts";
import { hostDisk } from "../../../platform/host/index.ts";
import { readRecords } from "./log-records.ts";
import { repairDatabase } from "./repair-database.ts";

const disk = hostDisk();
const pageBytes = 4096;

async function temporary(t: TestContext): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), "mend-database-"));
  t.after(() => rm(path, { recursive: true, force: true }));
  return path;
}

/** The files of a database that was not closed, with `count` batches: n puts key n and "last". */
async function killed(t: TestContext, count: number, valueBytes = 100): Promise<string> {
  const path = join(await temporary(t), "open");
  const level = new Level(path);
  await level.open();
  for (let n = 1; n <= count; n++) {
    const value = `${n}`.padEnd(valueBytes);
    await level.batch([
      { type: "put", key: `key ${n}`, value },
      { type: "put", key: "last", value: `${n}` },
    ]);
  }
  const copy = join(path, "../copy");
  await cp(path, copy, { recursive: true });
  await level.close();
  return copy;
}

/** The number of batches present: none may be missing before the last. */
async function batchesOf(path: string): Promise<number> {
  const level = new Level(path);
  await level.open();
  const keys = (await level.keys().all()).filter((key) => key !== "last");
  const last = Number((await level.get("last")) ?? 0);
  await level.close();
  assert.equal(keys.length, last, "no batch is missing before the last");
  for (let n = 1; n <= last; n++) assert.ok(keys.includes(`key ${n}`));
  return last;
}

async function fill(path: string, { from, to }: { from: number; to: number }): Promise<void> {
  const bytes = await readFile(path);
  await writeFile(path, bytes.fill(0, from, Math.min(to, bytes.length)));
}

test("the database of a killed process is not changed", async (t) => {
  const path = await killed(t, 50);
  const log = await readFile(join(path, "000003.log"));
  assert.deepEqual(await repairDatabase(disk, path), { droppedBytes: 0 });
  assert.deepEqual(await readFile(join(path, "000003.log")), log);
  assert.equal(await batchesOf(path), 50);
});

test("a log ends before the first page that is missing in it", async (t) => {
  const path = await killed(t, 1_000);
  const log = join(path, "000003.log");
  const { size } = await stat(log);
  await fill(log, { from: 3 * pageBytes, to: 4 * pageBytes });
  const { droppedBytes } = await repairDatabase(disk, path);
  assert.ok(droppedBytes > size - 4 * pageBytes && droppedBytes < size - 2 * pageBytes);
  const left = await batchesOf(path);
  assert.ok(left > 50 && left < 150, `${left}`);
});

test("for any missing pages, the first batches are left", async (t) => {
  t.diagnostic(`TEST_SEED=${seed}`);
  const random = new SeededRandom(seed);
  const whole = await killed(t, 400, 1_000);
  const { size } = await stat(join(whole, "000003.log"));
  for (let run = 0; run < 20; run++) {
    const path = join(whole, `../run-${run}`);
    await cp(whole, path, { recursive: true });
    const log = join(path, "000003.log");
    const first = random.below(size);
    const from = first - (first % pageBytes);
    await fill(log, { from, to: from + pageBytes });
    if (random.below(2) === 0) await truncate(log, random.below(size));
    await repairDatabase(disk, path);
    await batchesOf(path);
    assert.deepEqual(await repairDatabase(disk, path), { droppedBytes: 0 });
  }
});

/** As LevelDB does when its memory table is full: the batches after `n` are in another log. */
async function splitAfter(path: string, n: number): Promise<readonly [string, string]> {
  const log = join(path, "000003.log");
  const next = join(path, "000004.log");
  const bytes = await readFile(log);
  const { end } = [...readRecords(bytes)][n - 1]!;
  await writeFile(log, bytes.subarray(0, end));
  await writeFile(next, bytes.subarray(end));
  return [log, next];
}

test("a log that continues where the previous one ends is used", async (t) => {
  const path = await killed(t, 100);
  await splitAfter(path, 60);
  assert.deepEqual(await repairDatabase(disk, path), { droppedBytes: 0 });
  assert.equal(await batchesOf(path), 100);
});

test("a log is discarded if the previous one has lost its end", async (t) => {
  const path = await killed(t, 100);
  const [log] = await splitAfter(path, 60);
  const { end } = [...readRecords(await readFile(log))][39]!;
  await truncate(log, end);
  assert.ok((await repairDatabase(disk, path)).droppedBytes > 0);
  assert.equal(await batchesOf(path), 40);
});

test("a log is discarded if the previous one has lost everything", async (t) => {
  const path = await killed(t, 100);
  const [log] = await splitAfter(path, 60);
  await truncate(log, 0);
  assert.ok((await repairDatabase(disk, path)).droppedBytes > 0);
  assert.equal(await batchesOf(path), 0);
});

test("a database whose first manifest was never written is created anew", async (t) => {
  const path = await killed(t, 0);
  await truncate(join(path, "MANIFEST-000002"), 0);
  await rename(join(path, "MANIFEST-000002"), join(path, "MANIFEST-000001"));
  await writeFile(join(path, "CURRENT"), "MANIFEST-000001\n");
  await assert.rejects(batchesOf(path));
  await repairDatabase(disk, path);
  assert.equal(await batchesOf(path), 0);
});

test("the newest complete manifest is used, whatever CURRENT names", async (t) => {
  const path = await killed(t, 30);
  for (const current of [undefined, "MANIFEST-000001\n"]) {
    if (current === undefined) await rm(join(path, "CURRENT"));
    else await writeFile(join(path, "CURRENT"), current);
    // Left by a start that a power failure interrupted.
    await writeFile(join(path, "MANIFEST-000009"), "");
    await repairDatabase(disk, path);
    assert.equal(await readFile(join(path, "CURRENT"), "latin1"), "MANIFEST-000002\n");
  }
  assert.equal(await batchesOf(path), 30);
});

test("an edit of the manifest that was being written is cut off", async (t) => {
  const path = await killed(t, 30);
  const manifest = join(path, "MANIFEST-000002");
  const bytes = await readFile(manifest);
  // A header without its data: LevelDB would reject the checksum.
  await writeFile(manifest, Buffer.concat([bytes, bytes.subarray(0, 7), Buffer.alloc(28)]));
  await assert.rejects(batchesOf(path));
  await repairDatabase(disk, path);
  assert.deepEqual(await readFile(manifest), bytes);
  assert.equal(await batchesOf(path), 30);
});

test("an edit that adds a table whose name was lost is cut off, and its log is replayed", async (t) => {
  const path = join(await temporary(t), "open");
  const level = new Level(path);
  await level.open();
  await level.put("key 1", "1");
  await level.put("last", "1");
  const log = await readFile(join(path, "000003.log"));
  const before = await readFile(join(path, "MANIFEST-000002"));
  assert.ok("compactRange" in level && typeof level.compactRange === "function");
  await level.compactRange("a", "z");
  await level.close();
  const manifest = await readFile(join(path, "MANIFEST-000002"));
  const [edit] = readRecords(manifest, before.length);
  await writeFile(join(path, "MANIFEST-000002"), manifest.subarray(0, edit!.end));
  await writeFile(join(path, "000003.log"), log);
  const tables = (await readdir(path)).filter((name) => name.endsWith(".ldb"));
  for (const name of tables) await rm(join(path, name));
  assert.ok(tables.length > 0 && edit!.end > before.length);
  await repairDatabase(disk, path);
  assert.equal(await batchesOf(path), 1);
});

test("tables without a valid manifest are damage", async (t) => {
  const path = await killed(t, 30);
  const manifest = join(path, "MANIFEST-000002");
  const bytes = await readFile(manifest);
  bytes[20]! ^= 1;
  await writeFile(manifest, bytes);
  await writeFile(join(path, "000007.ldb"), "a table");
  await assert.rejects(repairDatabase(disk, path), { code: "corrupt", message: /no manifest/ });
  assert.deepEqual(await readFile(manifest), bytes);
});
