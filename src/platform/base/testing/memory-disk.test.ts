import assert from "node:assert/strict";
import { test } from "node:test";
import { testDiskContract } from "./disk-contract.ts";
import { MemoryDisk } from "./memory-disk.ts";
import { SeededRandom } from "./seeded-random.ts";

testDiskContract("memory disk", async () => {
  const disk = new MemoryDisk();
  await disk.makeDirectory("/dir");
  return { disk, dir: "/dir" };
});

async function syncedFile(disk: MemoryDisk, length: number) {
  const file = await disk.open("/file", "create");
  await file.write(Buffer.alloc(length, 1), 0);
  await file.sync();
  await disk.syncDirectory("/");
  return file;
}

test("a crash keeps what was synced and loses what was not", async () => {
  const disk = new MemoryDisk();
  const file = await syncedFile(disk, 2000);
  await file.write(Buffer.alloc(2000, 2), 1000);
  const left = disk.crashed({ unsynced: "lost" });
  assert.deepEqual(await left.readFile("/file"), Buffer.alloc(2000, 1));
  const kept = disk.crashed({ unsynced: "kept" });
  assert.deepEqual(await kept.readFile("/file"), await disk.readFile("/file"));
});

test("a durable write covers only its own bytes", async () => {
  const disk = new MemoryDisk();
  const file = await syncedFile(disk, 1024);
  await file.write(Buffer.alloc(1024, 2), 1024);
  await file.writeDurable(Buffer.alloc(512, 3), 2048);
  const bytes = await disk.crashed({ unsynced: "lost" }).readFile("/file");
  assert.equal(bytes.length, 2560);
  assert.ok(bytes.subarray(1024, 2048).every((byte) => byte === 0));
  assert.ok(bytes.subarray(2048).every((byte) => byte === 3));
});

test("after a torn write each sector is old or new, and the same seed gives the same result", async () => {
  const disk = new MemoryDisk();
  const file = await syncedFile(disk, 8192);
  await file.write(Buffer.alloc(8192, 2), 0);
  const counts = new Set<number>();
  for (let seed = 1; seed <= 100; seed++) {
    const tear = () => disk.crashed({ unsynced: "torn", random: new SeededRandom(seed) });
    const bytes = await tear().readFile("/file");
    assert.deepEqual(await tear().readFile("/file"), bytes);
    const sectors = Array.from({ length: 16 }, (_, n) => bytes.subarray(n * 512, n * 512 + 512));
    assert.ok(sectors.every((sector) => sector.every((byte) => byte === sector[0])));
    counts.add(sectors.filter((sector) => sector[0] === 2).length);
  }
  for (const count of [0, 8, 15, 16]) assert.ok(counts.has(count), `${count} new ones`);
});

test("a later write may survive without an earlier one, with the file size it needs", async () => {
  const disk = new MemoryDisk();
  const file = await syncedFile(disk, 0);
  for (let n = 0; n < 16; n++) await file.write(Buffer.alloc(512, 1), n * 512);
  const hasHole = async (seed: number): Promise<boolean> => {
    const random = new SeededRandom(seed);
    const bytes = await disk.crashed({ unsynced: "torn", random }).readFile("/file");
    return bytes.length === 8192 && bytes.includes(0) && bytes.at(-1) === 1;
  };
  const found = await Promise.all(Array.from({ length: 50 }, (_, seed) => hasHole(seed)));
  assert.ok(found.includes(true));
});

test("a file closed without a sync is not durable until it is opened again and synced", async () => {
  const disk = new MemoryDisk();
  const file = await syncedFile(disk, 0);
  await file.write(Buffer.from("written"), 0);
  await file.close();
  const afterPowerCut = async () => {
    return (await disk.crashed({ unsynced: "lost" }).readFile("/file")).toString();
  };
  assert.equal(await afterPowerCut(), "");
  const again = await disk.open("/file", "existing");
  await again.sync();
  assert.equal(await afterPowerCut(), "written");
});

test("a power cut may lose unsynced writes of an earlier process", async () => {
  const disk = new MemoryDisk();
  const file = await syncedFile(disk, 0);
  await file.write(Buffer.from("written"), 0);
  await (await disk.open("/new", "create")).close();
  await disk.rename("/new", "/renamed");
  const next = disk.crashed({ unsynced: "kept" });
  assert.equal((await next.readFile("/file")).toString(), "written");
  assert.equal(await next.exists("/renamed"), true);
  const left = next.crashed({ unsynced: "lost" });
  assert.equal((await left.readFile("/file")).toString(), "");
  assert.deepEqual([await left.exists("/new"), await left.exists("/renamed")], [false, false]);
  await (await next.open("/file", "existing")).sync();
  await next.syncDirectory("/");
  const synced = next.crashed({ unsynced: "lost" });
  assert.equal((await synced.readFile("/file")).toString(), "written");
  assert.equal(await synced.exists("/renamed"), true);
});

test("the content of a directory is lost with the directory's own name", async () => {
  const disk = new MemoryDisk();
  await disk.makeDirectory("/parent/dir");
  const file = await disk.open("/parent/dir/file", "create");
  await file.sync();
  await disk.syncDirectory("/parent/dir");
  await disk.syncDirectory("/parent");
  assert.deepEqual(await disk.crashed({ unsynced: "lost" }).readDirectory("/"), []);
  await disk.syncDirectory("/");
  assert.equal(await disk.crashed({ unsynced: "lost" }).exists("/parent/dir/file"), true);
});

/** Which of some names survive different power cuts, each result as a text. */
async function namesLeft(disk: MemoryDisk, names?: "any"): Promise<Set<string>> {
  const found = new Set<string>();
  for (let seed = 0; seed < 200; seed++) {
    const random = new SeededRandom(seed);
    const left = disk.crashed({ unsynced: "torn", random, ...(names && { names }) });
    found.add((await left.readDirectory("/")).map(({ name }) => name).join(" "));
  }
  return found;
}

test("names survive a power cut up to some point in time, or independently", async () => {
  const disk = new MemoryDisk();
  await (await disk.open("/a", "create")).close();
  await disk.syncDirectory("/");
  await (await disk.open("/b", "create")).close();
  await disk.rename("/b", "/c");
  await disk.remove("/a");
  assert.deepEqual(await namesLeft(disk), new Set(["a", "a b", "a c", "c"]));
  assert.deepEqual(await namesLeft(disk, "any"), new Set(["", "a", "b", "a b", "a c", "c"]));
});

test("a file may have two names, and each is made durable separately", async () => {
  const disk = new MemoryDisk();
  const file = await syncedFile(disk, 3);
  await disk.link("/file", "/second");
  assert.equal(await disk.crashed({ unsynced: "lost" }).exists("/second"), false);
  await disk.remove("/file");
  await disk.syncDirectory("/");
  await file.write(Buffer.from("new"), 0);
  await file.sync();
  const left = disk.crashed({ unsynced: "lost" });
  assert.equal((await left.readFile("/second")).toString(), "new");
  assert.equal(await left.exists("/file"), false);
  await assert.rejects(disk.link("/second", "/second"), { code: "EEXIST" });
});

test("a name survives a crash only if its directory was synced", async () => {
  const disk = new MemoryDisk();
  const file = await disk.open("/tmp", "create");
  await file.write(Buffer.from("x"), 0);
  await file.sync();
  assert.equal(await disk.crashed({ unsynced: "lost" }).exists("/tmp"), false);
  await disk.syncDirectory("/");
  await disk.rename("/tmp", "/name");
  const before = disk.crashed({ unsynced: "lost" });
  assert.deepEqual([await before.exists("/tmp"), await before.exists("/name")], [true, false]);
  await disk.syncDirectory("/");
  const after = disk.crashed({ unsynced: "lost" });
  assert.deepEqual([await after.exists("/tmp"), await after.exists("/name")], [false, true]);
});

test("a truncation that was not synced is undone by a crash", async () => {
  const disk = new MemoryDisk();
  const file = await syncedFile(disk, 6000);
  await file.truncate(100);
  await file.truncate(6000);
  assert.deepEqual(await disk.crashed({ unsynced: "lost" }).readFile("/file"), Buffer.alloc(6000, 1));
  await file.sync();
  const bytes = await disk.crashed({ unsynced: "lost" }).readFile("/file");
  assert.ok(bytes.subarray(100).every((byte) => byte === 0));
});

test("an operation fails as configured, and after a power cut all do", async () => {
  const disk = new MemoryDisk();
  const file = await syncedFile(disk, 10);
  disk.configure({ onOperation: ({ kind }) => (kind === "sync" ? "EIO" : undefined) });
  await file.write(Buffer.from("lost"), 0);
  await assert.rejects(file.sync(), { code: "EIO" });
  disk.configure({});
  await file.sync();
  assert.deepEqual(await disk.crashed({ unsynced: "lost" }).readFile("/file"), Buffer.alloc(10, 1));
  disk.configure({ onOperation: () => "power-cut" });
  await assert.rejects(file.write(Buffer.from("x"), 0), { code: "EPOWER" });
  disk.configure({});
  await assert.rejects(disk.readFile("/file"), { code: "EPOWER" });
});

test("a full disk rejects writes that do not fit, and holes cost nothing", async () => {
  const disk = new MemoryDisk({ capacityBytes: 16_384 });
  const file = await disk.open("/file", "create");
  await file.truncate(1_000_000);
  await file.write(Buffer.alloc(12_288), 0);
  await assert.rejects(file.write(Buffer.alloc(8192, 1), 500_000), { code: "ENOSPC" });
  await file.truncate(4096);
  await file.write(Buffer.alloc(8192, 1), 100 * 4096);
  assert.equal(disk.usedBytes, 12_288);
});
