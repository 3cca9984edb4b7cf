import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryDisk } from "../../platform/base/testing/memory-disk.ts";
import { SeededRandom } from "../../platform/base/testing/seeded-random.ts";
import { byTier, testSeeds } from "../../platform/base/testing/test-run.ts";
import { type Backend, storedBuckets } from "./backend.ts";
import { Databases, type DatabasesOptions } from "./databases.ts";
import type { MigrationProgress } from "./migrate.ts";
import { openBackend } from "./open-backend.ts";
import { collectCrashPoints } from "./testing/crash-points.ts";
import { encodePut, listHistory } from "./testing/history-records.ts";
import { OldDatabase } from "./testing/old-format.ts";
import { simulatedEngine } from "./testing/simulated-level.ts";
import { listSegmentFiles, listSegmentNames } from "./testing/store-files.ts";

const records = Array.from({ length: 6 }, (_, n) => encodePut(n + 2, Buffer.alloc(300, n)));
const position = { index: 9, term: 3 };
/** A user's name may end like the key of a mark. */
const user = "a\0consistent_index";
const smallBuckets = storedBuckets.filter((bucket) => bucket !== "key" && bucket !== "meta");

function locate(disk: MemoryDisk): DatabasesOptions {
  return { dir: "/store", disk, engine: simulatedEngine({ disk, writeBufferBytes: 1_000 }), segmentBytes: 1_000 };
}

function open(disk: MemoryDisk, options: Partial<DatabasesOptions> = {}): Promise<Backend> {
  return openBackend({ ...locate(disk), ...options, clock: undefined });
}

function createOld({ generation = 0, format = 2 } = {}): OldDatabase {
  const old = new OldDatabase(generation);
  for (const bucket of smallBuckets) old.put(bucket, Buffer.from(user), Buffer.from(bucket));
  old.putPosition(format === 1 ? position : { index: 2, term: 1 });
  for (let at = 0; at < records.length; at += 2) {
    old.putPage(Buffer.concat(records.slice(at, at + 2)), format === 1 ? undefined : { index: 5 + at, term: 3 });
  }
  return old;
}

async function write(...parts: readonly Pick<OldDatabase, "operations">[]): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  const databases = new Databases(locate(disk));
  const { level, path } = await databases.openInUse();
  for (const { operations } of parts) await level.batch(operations, { sync: true });
  await databases.makeDurable(path);
  await level.close();
  return disk;
}

/** LevelDB's key-values with the prefixes of the old formats, and the root record, in hex. */
async function listOldPairs(disk: MemoryDisk): Promise<string[]> {
  const { level } = await new Databases(locate(disk)).openInUse();
  const pairs = await level.iterate({ gte: Buffer.of(0), lt: Buffer.of(0x20) }).nextv(1_000);
  await level.close();
  return pairs.map(([key, value]) => `${key.toString("hex")} ${value.toString("hex")}`);
}

/** Starts a backend, and asserts that it has the content of `createOld` and nothing of the old format. */
async function assertMigrated(disk: MemoryDisk, message = "migrated"): Promise<void> {
  const backend = await open(disk).catch((error: unknown) => assert.fail(`${message}: ${error}`));
  assert.deepEqual(backend.consistentIndex, position, message);
  assert.deepEqual(await listHistory(backend), records, message);
  for (const bucket of smallBuckets) {
    const pairs = (await Array.fromAsync(backend.entries(bucket))).flat().map(({ key, value }) => `${key}=${value}`);
    assert.deepEqual(pairs, [`${user}=${bucket}`], message);
  }
  assert.deepEqual(await listSegmentFiles(disk), listSegmentNames(backend), message);
  await backend.close();
  assert.equal(disk.openFiles, 0, message);
  for (const { name } of await disk.readDirectory("/store")) {
    if (name.endsWith(".seg")) continue;
    assert.ok(!(await disk.readFile(`/store/${name}`)).includes(records[1]!), `${message}: ${name} has old data`);
  }
  assert.match((await listOldPairs(disk)).join(), /^00 03\w+$/, message);
}

for (const format of [1, 2]) {
  for (const generation of [0, 1]) {
    test(`generation ${generation} of format ${format} is migrated once, without the other generation`, async () => {
      const other = new OldDatabase(1 - generation);
      other.put("lease", Buffer.from("leftover"), Buffer.from("v"));
      other.putPage(encodePut(99), { index: 99, term: 9 });
      const leftovers = { operations: other.operations.filter(({ key }) => key.length > 1) };
      const disk = await write(createOld({ generation, format }), leftovers);
      await assertMigrated(disk);
      await (await open(disk, { onMigration: () => assert.fail("it is migrated again") })).close();
      await assertMigrated(disk);
    });
  }
}

test("the position in meta takes precedence over an earlier mark, and over a mark before the last page", async () => {
  const later = createOld();
  later.putPosition({ index: 10, term: 4 });
  assert.deepEqual((await open(await write(later))).consistentIndex, { index: 10, term: 4 });
  const unmarked = createOld();
  unmarked.putPage(encodePut(8));
  assert.deepEqual((await open(await write(unmarked))).consistentIndex, { index: 2, term: 1 });
});

test("a migration reports what it has measured, and then what it has converted", async () => {
  const reports: MigrationProgress[] = [];
  await open(await write(createOld()), { onMigration: (progress) => reports.push(progress) });
  const measured = reports.filter(({ totalBytes }) => totalBytes === undefined).map(({ doneBytes }) => doneBytes);
  const totalBytes = measured.at(-1)!;
  assert.ok(totalBytes > Buffer.concat(records).length);
  assert.deepEqual(
    reports.slice(measured.length),
    measured.map((doneBytes) => ({ doneBytes, totalBytes })),
  );
});

test("a migration with too little free space names what it needs, and changes nothing", async () => {
  const disk = await write(createOld({ generation: 1 }));
  const before = await listOldPairs(disk);
  await assert.rejects(open(disk, { freeBytes: async () => 16 << 20 }), {
    code: "open",
    message: /Cannot migrate \/store to data format 3: it needs .+ of free disk space, and there is .+ unchanged/,
  });
  assert.deepEqual([await listOldPairs(disk), await listSegmentFiles(disk), disk.openFiles], [before, [], 0]);
  await assertMigrated(disk);
});

test("a migration that fills the disk leaves the old data, and returns the space of its segments", async () => {
  const disk = await write(createOld());
  const before = await listOldPairs(disk);
  disk.configure({ onOperation: ({ kind, path }) => (kind === "write" && /2\.seg/.test(path) ? "ENOSPC" : undefined) });
  await assert.rejects(open(disk), { code: "ENOSPC" });
  disk.configure({});
  assert.deepEqual([await listOldPairs(disk), await listSegmentFiles(disk), disk.openFiles], [before, [], 0]);
  await assertMigrated(disk);
});

test("truncated or overlapping pages and an invalid mark are rejected, and the old data stays", async () => {
  const lastMark = Buffer.concat([records[4]!.subarray(0, 12), Buffer.from("\0consistent_index")]);
  const cases: readonly (readonly [(old: OldDatabase) => void, RegExp])[] = [
    [(old) => old.putPage(encodePut(8).subarray(0, -1)), /after revision 7: a payload is truncated/],
    [(old) => old.putPage(records[1]!), /after revision 3: revisions are out of order/],
    [(old) => old.put("key", lastMark, Buffer.alloc(15)), /Cannot use the log position/],
  ];
  for (const [damage, message] of cases) {
    const old = createOld();
    damage(old);
    const disk = await write(old);
    const before = await listOldPairs(disk);
    await assert.rejects(open(disk), { code: "corrupt", message });
    assert.deepEqual([await listOldPairs(disk), await listSegmentFiles(disk)], [before, []]);
  }
});

test("after a crash at any disk operation of a migration, the old data is whole or the new data is", async () => {
  for (const [run, seed] of testSeeds(byTier({ gate: 1, full: 3, explore: 10 })).entries()) {
    const disk = await write(createOld({ generation: 1 - (run % 2) }));
    const before = await listOldPairs(disk);
    const migrate = async () => (await open(disk)).close();
    const points = await collectCrashPoints(disk, { random: new SeededRandom(seed), note: () => seed, run: migrate });
    const outcomes = new Set<boolean>();
    for (const { name, disk: left } of points) {
      const found = await listOldPairs(left.crashed({ unsynced: "kept" }));
      const isMigrated = found[0]!.startsWith("00 03");
      if (!isMigrated) assert.deepEqual(found, before, `seed ${seed}: ${name}`);
      outcomes.add(isMigrated);
      await assertMigrated(left, `seed ${seed}: ${name}`);
    }
    assert.equal(outcomes.size, 2);
  }
});

test("a migration of several batches starts again if it is killed between them", async () => {
  const old = new OldDatabase(0);
  const large = Array.from({ length: 5 }, (_, n) => encodePut(n + 2, Buffer.alloc(1 << 20, n)));
  for (const record of large) old.putPage(record, position);
  old.put("alarm", Buffer.from("a"), Buffer.from("1"));
  old.put("lease", Buffer.from("b"), Buffer.from("2"));
  const disk = await write(old);
  let killed: MemoryDisk | undefined;
  const onMigration = ({ doneBytes, totalBytes }: MigrationProgress): void => {
    if (doneBytes === totalBytes) killed = disk.crashed({ unsynced: "kept" });
  };
  await (await open(disk, { onMigration })).close();
  assert.equal((await listSegmentFiles(killed!)).length, 5);
  for (const left of [disk, killed!]) {
    const backend = await open(left);
    assert.deepEqual(await listHistory(backend), large);
    assert.equal(String(await backend.get("alarm", Buffer.from("a"))), "1");
    assert.equal(String(await backend.get("lease", Buffer.from("b"))), "2");
    assert.deepEqual(backend.consistentIndex, position);
    assert.deepEqual(await listSegmentFiles(left), listSegmentNames(backend));
  }
});
