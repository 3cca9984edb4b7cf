// Goal: the reader finds what LevelDB finds after a repair. Method: the real LevelDB writes random batches.
import assert from "node:assert/strict";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { Level } from "level";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import { testSeed } from "../../../platform/base/testing/test-run.ts";
import { hostDisk } from "../../../platform/host/index.ts";
import { isLog, isTable } from "../database-files.ts";
import type { LevelOperation } from "../level-port.ts";
import { flushLogs } from "./flush-logs.ts";
import { readDatabase } from "./read-database.ts";
import { repairDatabase } from "./repair-database.ts";

const disk = hostDisk();

async function createDirectory(t: TestContext): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), "read-database-"));
  t.after(() => rm(path, { recursive: true }));
  return path;
}

/** Returns the content before the batches. */
async function write(path: string, batches: LevelOperation[][]) {
  const options = { keyEncoding: "buffer", valueEncoding: "buffer", writeBufferSize: 64 << 10 };
  const level = new Level<Buffer, Buffer>(path, options);
  const found = await level.iterator().all();
  assert.deepEqual(
    await level.getMany(found.map(([key]) => key)),
    found.map(([, value]) => value),
  );
  for (const batch of batches) await level.batch(batch);
  await level.close();
  return found;
}

async function flip(path: string, share: number): Promise<void> {
  const bytes = await readFile(path);
  bytes[Math.floor(bytes.length * share)]! ^= 1;
  await writeFile(path, bytes);
}

test("the reader agrees with LevelDB after overwrites, deletions, merges and gaps in the log", async (t) => {
  const path = await createDirectory(t);
  const random = new SeededRandom(testSeed);
  const change = (): LevelOperation => {
    const key = Buffer.alloc(1 + random.below(12), random.below(256));
    const bytes = random.below(random.below(100) === 0 ? 70_000 : 300);
    if (random.below(4) === 0) return { type: "del", key };
    return { type: "put", key, value: random.below(2) === 0 ? random.bytes(bytes) : Buffer.alloc(bytes, bytes) };
  };
  for (let round = 0; round < 30; round++) {
    const log = (await readdir(path)).find(isLog);
    if (log !== undefined && round % 3 === 0) await flip(join(path, log), random.below(100) / 100);
    const read = (await Array.fromAsync(readDatabase(disk, path))).flat();
    await repairDatabase(disk, path);
    if (round % 2 === 1) {
      await flushLogs(disk, path);
      // LevelDB no longer needs to read its logs.
      for (const name of (await readdir(path)).filter(isLog)) await writeFile(join(path, name), "unreadable");
    }
    const batches = Array.from({ length: random.below(100) }, () => Array.from({ length: 10 }, change));
    assert.deepEqual(read, await write(path, batches), `TEST_SEED=${testSeed}, round ${round}`);
  }
});

for (const [file, matches, lostMax] of [
  ["table", isTable, 50],
  ["log", isLog, 1],
  ["manifest", (name: string) => name.startsWith("MANIFEST"), 0],
] as const) {
  test(`on request, damage in a ${file} is reported and skipped`, async (t) => {
    const path = await createDirectory(t);
    const random = new SeededRandom(testSeed);
    for (const prefix of [1, 2]) {
      await write(
        path,
        Array.from({ length: 200 }, (_, n) => [{ type: "put", key: Buffer.of(prefix, n), value: random.bytes(100) }]),
      );
    }
    await flip(join(path, (await readdir(path)).find(matches)!), 0.3);
    if (file !== "log") await assert.rejects(Array.fromAsync(readDatabase(disk, path)), { code: "corrupt" });
    const reports: string[] = [];
    const found = (await Array.fromAsync(readDatabase(disk, path, { onDamage: (text) => reports.push(text) }))).flat();
    assert.equal(reports.length, 1);
    assert.ok(found.length >= 400 - lostMax);
  });
}

test("a log that becomes several tables keeps the newest version of each key", async (t) => {
  const path = await createDirectory(t);
  const put = (n: number): LevelOperation => ({
    type: "put",
    key: Buffer.from(`${n % 9_000}`),
    value: Buffer.from(`${n}`),
  });
  await write(path, [Array.from({ length: 20_000 }, (_, n) => put(n))]);
  const read = (await Array.fromAsync(readDatabase(disk, path))).flat();
  await flushLogs(disk, path);
  assert.equal((await readdir(path)).filter(isTable).length, 3);
  assert.deepEqual(await write(path, []), read);
});
