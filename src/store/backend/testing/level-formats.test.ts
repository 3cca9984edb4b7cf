// The simulated engine uses LevelDB's formats: each opens the other's logs and manifests.
import assert from "node:assert/strict";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { Level } from "level";
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import type { LevelOperation } from "../level-port.ts";
import { encodeRecord } from "../recovery/log-records.ts";
import { LevelFiles } from "./level-files.ts";
import { readLog } from "./level-log.ts";
import { parseName } from "./level-names.ts";
import { decodeVersionEdit } from "./level-records.ts";

const dir = "/db";
const blockBytes = 32_768;
const encodings = { keyEncoding: "buffer", valueEncoding: "buffer" };
/** No memory table gets this large. */
const writeBufferBytes = 1 << 26;

async function temporary(t: TestContext): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), "level-formats-"));
  t.after(() => rm(path, { recursive: true }));
  return path;
}

/** Sizes around those of blocks, and some deletes. */
function batches(random: SeededRandom): LevelOperation[][] {
  const sizes = [0, 1, 127, 128, 5_000, blockBytes - 40, blockBytes, 3 * blockBytes + 5];
  return Array.from({ length: 40 }, (_, n) => {
    const value = random.bytes(sizes[random.below(sizes.length)]!);
    const puts = [n, n % 7].map((key) => ({ type: "put" as const, key: Buffer.from([key]), value }));
    return [...puts, { type: "del", key: Buffer.from([random.below(40)]) }];
  });
}

function pairsAfter(all: readonly LevelOperation[][]): Map<string, Buffer> {
  const pairs = new Map<string, Buffer>();
  for (const operation of all.flat()) {
    const name = operation.key.toString("latin1");
    if (operation.type === "put") pairs.set(name, operation.value);
    else pairs.delete(name);
  }
  return new Map([...pairs].sort(([a], [b]) => (a < b ? -1 : 1)));
}

test("LevelDB opens a log and a manifest that the simulated engine wrote", async (t) => {
  const path = await temporary(t);
  const disk = new MemoryDisk();
  const files = await LevelFiles.open({ disk, writeBufferBytes }, dir, { create: true });
  const all = batches(new SeededRandom(1));
  for (const operations of all) await files.write(operations, { sync: false });
  await files.close();
  for (const { name } of await disk.readDirectory(dir)) {
    await writeFile(join(path, name), await disk.readFile(`${dir}/${name}`));
  }
  const database = new Level<Buffer, Buffer>(path, encodings);
  await database.open({ createIfMissing: false });
  const found = await database.iterator().all();
  await database.close();
  const pairs = found.map(([key, value]) => [key.toString("latin1"), value] as const);
  assert.deepEqual(new Map(pairs), pairsAfter(all));
});

test("the simulated engine opens a log and a manifest that LevelDB wrote", async (t) => {
  const path = await temporary(t);
  const database = new Level<Buffer, Buffer>(path, encodings);
  await database.open({ writeBufferSize: writeBufferBytes } as object);
  const all = batches(new SeededRandom(2));
  for (const operations of all) await database.batch(operations);
  await database.close();
  const disk = new MemoryDisk();
  await disk.makeDirectory(dir);
  for (const name of await readdir(path)) {
    const file = await disk.open(`${dir}/${name}`, "create");
    await file.write(await readFile(join(path, name)), 0);
  }
  const files = await LevelFiles.open({ disk, writeBufferBytes }, dir, { create: false });
  assert.deepEqual(new Map([...files.pairs].sort(([a], [b]) => (a < b ? -1 : 1))), pairsAfter(all));
  await files.close();
});

test("a manifest of LevelDB names the existing tables", async (t) => {
  const path = await temporary(t);
  const database = new Level<Buffer, Buffer>(path, encodings);
  await database.open({ writeBufferSize: 1 << 16 } as object);
  for (const operations of batches(new SeededRandom(3))) await database.batch(operations);
  await database.close();
  const names = await readdir(path);
  const manifest = names.find((name) => parseName(name)?.kind === "manifest")!;
  const { payloads, isDamaged } = readLog(await readFile(join(path, manifest)));
  assert.equal(isDamaged, false);
  const tables = new Set<number>();
  for (const { deleted, added } of payloads.map(decodeVersionEdit)) {
    for (const { number } of deleted ?? []) tables.delete(number);
    for (const { number, smallest, largest } of added ?? []) {
      tables.add(number);
      assert.ok(smallest.key.length === 1 && smallest.sequence > 0);
      assert.ok(smallest.key[0]! <= largest.key[0]!);
    }
  }
  // Tables that it was about to merge when it was closed exist as well.
  const found = names.map(parseName).filter((parsed) => parsed?.kind === "table");
  const numbers = new Set(found.map((parsed) => parsed!.number));
  assert.ok(tables.size > 0);
  assert.deepEqual(
    [...tables].filter((number) => !numbers.has(number)),
    [],
  );
});

test("LevelDB skips damage to the end of its block, and so does the simulated engine", async (t) => {
  const random = new SeededRandom(4);
  for (let n = 0; n < 12; n++) {
    const path = await temporary(t);
    const database = new Level<number, Buffer>(path, { keyEncoding: "json", valueEncoding: "buffer" });
    await database.open({ writeBufferSize: writeBufferBytes } as object);
    const sizes = [100, 9_000, 40_000];
    for (let key = 100; key < 200; key++) {
      await database.put(key, random.bytes(sizes[random.below(sizes.length)]!));
    }
    await database.close();
    const log = (await readdir(path)).find((name) => parseName(name)?.kind === "log")!;
    const bytes = await readFile(join(path, log));
    const from = random.below(bytes.length);
    // A page that was never written is zeros; other damage is random.
    if (n % 2 === 0) bytes.fill(0, from, from + 4_096);
    else random.bytes(512).copy(bytes, from);
    const end = n % 3 === 0 ? from + random.below(bytes.length - from) : bytes.length;
    await writeFile(join(path, log), bytes.subarray(0, end));
    const disk = new MemoryDisk();
    await disk.makeDirectory(dir);
    for (const name of await readdir(path)) {
      const file = await disk.open(`${dir}/${name}`, "create");
      await file.write(await readFile(join(path, name)), 0);
    }
    await database.open();
    const wanted = (await database.keys().all()).map(String);
    await database.close();
    const files = await LevelFiles.open({ disk, writeBufferBytes }, dir, { create: false });
    assert.deepEqual([...files.pairs.keys()].sort(), wanted, `damage ${n}`);
    assert.ok(wanted.length < 100);
    await files.close();
  }
});

test("a payload is read back wherever in a block it begins", () => {
  const random = new SeededRandom(5);
  let log = Buffer.alloc(0);
  const payloads = Array.from({ length: 300 }, () => random.bytes(random.below(1_200)));
  for (const payload of payloads) log = Buffer.concat([log, encodeRecord(payload, log.length)]);
  assert.deepEqual(readLog(log), { payloads, isDamaged: false });
});
