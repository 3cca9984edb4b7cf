// Goal: an inspection predicts what opening finds, and changes nothing. Method: a simulated LevelDB on a MemoryDisk.
import assert from "node:assert/strict";
import { test } from "node:test";
import { crc32 } from "node:zlib";
import { writeFile } from "../../platform/base/index.ts";
import { MemoryDisk } from "../../platform/base/testing/memory-disk.ts";
import { SeededRandom } from "../../platform/base/testing/seeded-random.ts";
import { testSeed } from "../../platform/base/testing/test-run.ts";
import type { Backend } from "./backend.ts";
import { rootKey } from "./checksums.ts";
import { inspectBackend } from "./inspect-backend.ts";
import type { LevelOperation } from "./level-port.ts";
import { collectCrashPoints } from "./testing/crash-points.ts";
import { encodePut } from "./testing/history-records.ts";
import { OldDatabase } from "./testing/old-format.ts";
import { openSimulatedBackend } from "./testing/simulated-backend.ts";
import { simulatedEngine } from "./testing/simulated-level.ts";

const dir = "/store";
const writeBufferBytes = 600;
const member = { key: Buffer.from("1"), value: Buffer.from("one") };
const open = (disk: MemoryDisk) => openSimulatedBackend({ disk, dir, writeBufferBytes });

async function inspect(disk: MemoryDisk, options: { isThorough?: boolean; preparedIndex?: number } = {}) {
  const kinds = new Set<string>();
  disk.configure({ onOperation: ({ kind }) => void kinds.add(kind) });
  const found = await inspectBackend(disk, { dir, uncached: disk, isThorough: false, ...options });
  disk.configure({});
  assert.deepEqual(
    [...kinds].filter((kind) => !/^(read|open|close)/.test(kind)),
    [],
  );
  return { damage: undefined, ...found, index: found.kind === "usable" ? found.position.index : 0 };
}

async function fill(backend: Backend, count: number): Promise<void> {
  backend.put("members", member.key, member.value);
  for (let index = 1; index <= count; index++) {
    backend.history.appendBlocks(encodePut(index, Buffer.alloc(500)));
    backend.setConsistentIndex({ index, term: 1 });
    await backend.commit();
  }
}

async function create(count: number, { disk = new MemoryDisk(), prepared = 0 } = {}): Promise<MemoryDisk> {
  const backend = await open(disk);
  await fill(backend, count);
  if (prepared > 0) {
    const successor = await backend.successor();
    await fill(successor.backend, prepared);
    await successor.complete();
    await successor.leave();
  }
  await backend.close();
  return disk;
}

async function createRaw(operations: LevelOperation[]): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  const level = await simulatedEngine({ disk, writeBufferBytes }).open(dir, { create: true });
  await level.batch(operations, { sync: true });
  await level.close();
  return disk;
}

function createWithRoot(content: Buffer): Promise<MemoryDisk> {
  const value = Buffer.concat([content, Buffer.alloc(4)]);
  value.writeUInt32LE(crc32(content, crc32(rootKey)), content.length);
  return createRaw([{ type: "put", key: rootKey, value }]);
}

async function flip(disk: MemoryDisk, name: string, at: number): Promise<void> {
  const bytes = await disk.readFile(`${dir}/${name}`);
  bytes[at]! ^= 1;
  await writeFile(disk, `${dir}/${name}`, bytes);
}

test("after any crash, the position is the one that opening finds", async () => {
  const disk = new MemoryDisk();
  const run = async () => (await open(await create(20, { disk }))).close();
  for (const point of await collectCrashPoints(disk, { random: new SeededRandom(testSeed), note() {}, run })) {
    const found = await inspect(point.disk, { isThorough: true });
    assert.match(found.kind, /^(empty|usable)$/, point.name);
    assert.equal(found.damage, undefined, point.name);
    const backend = await open(point.disk);
    assert.equal(found.index, backend.consistentIndex.index, point.name);
    await backend.close();
  }
});

test("values are verified on request, or if there is a marker", async () => {
  const disk = await create(10);
  await flip(disk, "000001.seg", 100);
  assert.partialDeepStrictEqual(await inspect(disk), { index: 10, damage: undefined, members: [member] });
  assert.match((await inspect(disk, { isThorough: true })).damage!, /000001.seg/);
  assert.equal(await disk.exists(`${dir}/VERIFY`), false);
  await writeFile(disk, `${dir}/VERIFY`, Buffer.alloc(0));
  assert.match((await inspect(disk)).damage!, /000001.seg/);
});

test("an unusable backend still reports its members", async () => {
  for (const damage of [
    (disk: MemoryDisk) => flip(disk, "MANIFEST-000002", 10),
    (disk: MemoryDisk) => disk.remove(`${dir}/000001.seg`),
    (disk: MemoryDisk) => writeFile(disk, `${dir}/IN-USE`, Buffer.from("?")),
  ]) {
    const disk = await create(1);
    await damage(disk);
    assert.partialDeepStrictEqual(await inspect(disk), { kind: "unusable", members: [member] });
    await assert.rejects(open(disk), { code: "corrupt" });
  }
});

test("a prepared database counts only if it is intact and has the snapshot's index", async () => {
  for (const name of ["PREPARED", "1/MANIFEST-000002", "1/000001.seg"]) {
    const disk = await create(1, { prepared: 3 });
    assert.equal((await inspect(disk, { preparedIndex: 3 })).index, 3);
    assert.equal((await inspect(disk, { preparedIndex: 2 })).index, 1);
    // A damaged value would leave the database usable.
    await (name.endsWith(".seg") ? disk.remove(`${dir}/${name}`) : flip(disk, name, 1));
    assert.equal((await inspect(disk, { preparedIndex: 3 })).index, 1);
    const backend = await open(disk);
    assert.equal(await backend.completeSuccessor(), undefined);
    await backend.close();
  }
});

test("an older format has the position of its mark", async () => {
  for (const generation of [0, 1]) {
    const old = new OldDatabase(generation);
    old.put("members", member.key, member.value);
    old.putPosition({ index: 3, term: 1 });
    old.putPage(encodePut(2), { index: 7, term: 1 });
    assert.partialDeepStrictEqual(await inspect(await createRaw(old.operations)), { index: 7, members: [member] });
  }
});

test("a newer format is not damage", async () => {
  const disk = await createWithRoot(Buffer.of(4, 1, 2));
  assert.partialDeepStrictEqual(await inspect(disk), { kind: "newer", format: 4 });
  const before = await disk.readDirectory(dir);
  await assert.rejects(open(disk), { code: "newer" });
  assert.deepEqual(await disk.readDirectory(dir), before);
});

test("a root record may omit empty buckets", async () => {
  const disk = await createWithRoot(Buffer.of(3, 0, 0, 0, 0));
  assert.equal((await inspect(await create(2, { disk }))).index, 2);
});

test("a damaged IN-USE is rewritten if there is only one database", async () => {
  const disk = await create(1, { prepared: 3 });
  const successor = (await (await open(disk)).completeSuccessor())!;
  await successor.takeOver();
  await successor.backend.close();
  await flip(disk, "IN-USE", 0);
  assert.equal((await inspect(disk)).index, 3);
  await (await open(disk)).close();
  assert.equal(`${await disk.readFile(`${dir}/IN-USE`)}`, "1\n");
});
