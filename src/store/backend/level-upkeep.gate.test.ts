import assert from "node:assert/strict";
import { appendFile, mkdtemp, readdir, readFile, rm, stat, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { MemoryDisk } from "../../platform/base/testing/memory-disk.ts";
import type { MemoryFile } from "../../platform/base/testing/memory-file.ts";
import { SeededRandom } from "../../platform/base/testing/seeded-random.ts";
import { testSeed } from "../../platform/base/testing/test-run.ts";
import { hostDisk } from "../../platform/host/index.ts";
import type { Backend } from "./backend.ts";
import { isLog, isManifest } from "./database-files.ts";
import { openLevelBackend } from "./open-level.ts";
import { flushLogs } from "./recovery/flush-logs.ts";
import { findLiveFiles } from "./recovery/live-files.ts";
import { encodeRecord } from "./recovery/log-records.ts";
import { collectCrashPoints } from "./testing/crash-points.ts";
import { encodeVersionEdit } from "./testing/level-records.ts";
import { openSimulatedBackend } from "./testing/simulated-backend.ts";

const writeBufferBytes = 64 << 10;

async function write(backend: Backend, bytes = writeBufferBytes, sync = false): Promise<void> {
  const index = backend.consistentIndex.index + 1;
  backend.put("lease", Buffer.of(index), Buffer.alloc(bytes));
  backend.setConsistentIndex({ index, term: 1 });
  await backend.commit({ sync });
}

const count = async (source: Pick<Backend, "entries">) =>
  (await Array.fromAsync(source.entries("lease"))).flat().length;

/** The next large batch finds a rotation due. */
async function openAged(t: TestContext) {
  const path = await mkdtemp(join(tmpdir(), "upkeep-"));
  t.after(() => rm(path, { recursive: true }));
  const backend = await openLevelBackend({ path, disk: hostDisk(), writeBufferBytes });
  await write(backend, 1);
  await truncate(join(path, "LOG"), writeBufferBytes);
  const find = async (isWanted: (name: string) => boolean) => join(path, (await readdir(path)).find(isWanted)!);
  const manifest = await find(isManifest);
  return { path, backend, find, manifest, hasRotated: async () => manifest !== (await find(isManifest)) };
}

test("a rotation waits for snapshots and iterations, and disturbs no checkpoint or scrub", async (t) => {
  const { path, backend, hasRotated } = await openAged(t);
  const snapshot = await backend.snapshot();
  await write(backend);
  assert.deepEqual([await hasRotated(), await count(snapshot)], [false, 1]);
  await snapshot.close();
  const entries = backend.entries("lease");
  await write(backend);
  assert.deepEqual([await hasRotated(), await count({ entries: () => entries })], [false, 2]);
  const [, checkpoint] = await Promise.all([write(backend), backend.checkpoint(), backend.scrub(hostDisk())]);
  await checkpoint.close();
  assert.deepEqual([await hasRotated(), await count(backend), backend.damage], [true, 4, undefined]);
  assert.ok((await stat(join(path, "LOG"))).size < 4_096);
  await backend.close();
});

test("a rotation loses nothing if LevelDB's log has been deleted", async (t) => {
  const { backend, find, hasRotated } = await openAged(t);
  await rm(await find(isLog));
  await write(backend);
  assert.deepEqual([await hasRotated(), await count(backend)], [true, 2]);
  await backend.close();
});

test("a database with a damaged manifest stays open", async (t) => {
  const { backend, manifest, hasRotated } = await openAged(t);
  await writeFile(manifest, (await readFile(manifest)).fill(1, 0, 4));
  await write(backend);
  assert.deepEqual([await hasRotated(), await count(backend)], [false, 2]);
  await backend.close();
});

test("a long manifest is read in slices, and shortened before LevelDB reads it", async (t) => {
  const { path, backend, manifest } = await openAged(t);
  await backend.defragment();
  await backend.close();
  const [disk, random] = [hostDisk(), new SeededRandom(testSeed)];
  const { tables, manifest: short } = (await findLiveFiles(disk, path))!;
  const records: Buffer[] = [];
  for (let size = short.end, number = 1_000; size < 6 << 20; number++) {
    const key = { sequence: 1, key: Buffer.alloc(1 + random.below(number % 300 === 0 ? 200_000 : 200)) };
    const files = [{ level: 0, number, bytes: 1, smallest: key, largest: key }];
    for (const edit of [{ added: files }, { deleted: files }]) {
      records.push(encodeRecord(encodeVersionEdit(edit), size));
      size += records.at(-1)!.length;
    }
  }
  await appendFile(manifest, Buffer.concat(records));
  const intact = await readFile(manifest);
  for (const at of [1_000, 128 << 10, 5 << 20]) {
    await writeFile(manifest, Buffer.from(intact).fill(7, at, at + 512));
    await assert.rejects(findLiveFiles(disk, path), /no manifest is intact/);
  }
  await writeFile(manifest, intact);
  assert.deepEqual((await findLiveFiles({ ...disk, readFile: () => assert.fail() }, path))!.tables, tables);
  await flushLogs(disk, path);
  assert.ok((await stat(manifest)).size < 1_000);
  const again = await openLevelBackend({ path, disk });
  assert.equal(await count(again), 1);
  await again.close();
});

const simulated = { dir: "/store", writeBufferBytes: 1_000, rotationBytes: 1 };

test("a crash at any disk operation of a rotation loses no synced batch", async () => {
  const disk = new MemoryDisk();
  const backend = await openSimulatedBackend({ ...simulated, disk });
  let syncedIndex = 0;
  const run = async (): Promise<void> => {
    for (let index = 1; index <= 6; index++) {
      const snapshot = index === 3 ? await backend.snapshot() : undefined;
      await write(backend, 600, index % 2 === 0);
      if (index % 2 === 0) syncedIndex = index;
      await snapshot?.close();
    }
  };
  const points = await collectCrashPoints(disk, { random: new SeededRandom(testSeed), note: () => syncedIndex, run });
  assert.ok(points.filter(({ name }) => /^kill.* remove .*MANIFEST/.test(name)).length >= 2);
  for (const { name, note, ...point } of points) {
    const found = await openSimulatedBackend({ ...simulated, disk: point.disk });
    const { index } = found.consistentIndex;
    assert.ok(index >= note && index === (await count(found)), `seed ${testSeed}: ${name}`);
    await found.close();
  }
});

test("a rotation waits if the disk is full at any of its writes", async () => {
  for (let fullAt = 0, writes = 1; fullAt < writes; fullAt++) {
    const disk = new MemoryDisk();
    const clock = Object.assign(new ManualClock(), {
      after: (_: number, run: () => void) => ({ cancel: clearImmediate.bind(null, setImmediate(run)) }),
    });
    const backend = await openSimulatedBackend({ ...simulated, disk, clock });
    writes = 0;
    disk.configure({
      onOperation: ({ kind }) => (kind === "write" && writes++ === fullAt ? "ENOSPC" : undefined),
    });
    await write(backend, 10);
    assert.ok(writes > 4);
    await write(backend, 10, true);
    assert.equal(
      await count(await openSimulatedBackend({ ...simulated, disk: disk.crashed({ unsynced: "lost" }) })),
      2,
    );
  }
});

/** Returns an open backend, and its one file of each of LevelDB's kinds. */
async function openWithAllFiles() {
  const disk = new MemoryDisk();
  const backend = await openSimulatedBackend({ dir: "/store", writeBufferBytes: 1_000, disk });
  await write(backend, 10, true);
  await backend.defragment();
  await write(backend, 10, true);
  const find = (pattern: RegExp) => [...disk.walk("/store")].findLast(([path]) => pattern.test(path))![1];
  const files = { CURRENT: find(/CURRENT$/), log: find(/\.log$/), manifest: find(/MANIFEST/), table: find(/\.ldb$/) };
  return { disk, backend, files };
}

test("with any two of LevelDB's files damaged, the checks replace both or report damage", async () => {
  const ways = {
    overwritten: (file: MemoryFile) => file.damage(Buffer.of(1, 1, 1, 1), 0),
    unreadable: (file: MemoryFile) => file.breakSector(0),
  };
  const kinds = ["CURRENT", "log", "manifest", "table"] as const;
  const faults = kinds.flatMap((kind) => Object.entries(ways).map(([way, apply]) => ({ kind, way, apply })));
  for (const pair of faults.flatMap((one, at) => faults.slice(at).map((other) => [one, other]))) {
    const name = pair.map(({ kind, way }) => `${kind} ${way}`).join(", ");
    const { disk, backend, files } = await openWithAllFiles();
    for (const { kind, apply } of pair) apply(files[kind]);
    const isReplaceable = pair.every(({ kind }) => kind === "CURRENT" || kind === "log");
    await assert.doesNotReject(backend.scrub(disk), name);
    await assert.doesNotReject(backend.recheck(disk), name);
    assert.equal(backend.damage === undefined, isReplaceable, name);
  }
});

test("a file that cannot be replaced counts as damage until it has been", async () => {
  for (const failure of ["ENOSPC", "EIO"] as const) {
    const { disk, backend, files } = await openWithAllFiles();
    files.CURRENT.damage(Buffer.of(1), 0);
    disk.configure({ onOperation: ({ kind }) => (kind === "write" ? failure : undefined) });
    await backend.scrub(disk);
    await backend.recheck(disk);
    assert.match(String(backend.damage), /CURRENT is damaged/);
    disk.configure({ onOperation: () => undefined });
    await backend.recheck(disk);
    assert.equal(backend.damage, undefined);
  }
});
