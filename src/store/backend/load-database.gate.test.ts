// What a start finds after a crash, on a LevelDB that syncs as little as the real one.
import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryDisk } from "../../platform/base/testing/memory-disk.ts";
import { SeededRandom } from "../../platform/base/testing/seeded-random.ts";
import { byTier, testSeeds } from "../../platform/base/testing/test-run.ts";
import type { Backend } from "./backend.ts";
import { type CrashPoint, collectCrashPoints } from "./testing/crash-points.ts";
import { encodePut, listHistory } from "./testing/history-records.ts";
import { openSimulatedBackend } from "./testing/simulated-backend.ts";
import { listSegmentFiles, listSegmentNames, whenCollected } from "./testing/store-files.ts";

const lastIndex = 9;
const leaseKey = Buffer.from("index");
const encodeEntry = (index: number): Buffer => encodePut(index + 1, Buffer.alloc(300, index));
/** Each entry appends a record, and most remove an earlier one. */
const findRemoved = (index: number): number | undefined => (index > 2 && index % 4 !== 0 ? index - 2 : undefined);

function expectedAt(index: number): Buffer[] {
  const indexes = Array.from({ length: index }, (_, n) => n + 1);
  const removed = indexes.map(findRemoved);
  return indexes.filter((one) => !removed.includes(one)).map(encodeEntry);
}

function open(disk: MemoryDisk): Promise<Backend> {
  return openSimulatedBackend({ dir: "/store", disk, writeBufferBytes: 1_500, segmentBytes: 900 });
}

function apply(backend: Backend, index: number): void {
  backend.history.append(encodeEntry(index), index % 2 === 1 || backend.history.segments.at(-1)!.isSealed);
  const removed = findRemoved(index);
  if (removed !== undefined) backend.history.remove(removed + 1, 0);
  backend.put("lease", leaseKey, Buffer.of(index));
  backend.setConsistentIndex({ index, term: 1 });
}

/** The note of each point is the index of the last synced commit. */
async function collectWorkload(seed: number): Promise<CrashPoint<number>[]> {
  const disk = new MemoryDisk();
  let syncedIndex = 0;
  const run = async (): Promise<void> => {
    const backend = await open(disk);
    for (let index = 1; index <= lastIndex; index++) {
      apply(backend, index);
      // This runs concurrently with the commit, and may rewrite records that are not written yet.
      if (index % 2 === 0) backend.collectGarbage();
      await backend.commit({ sync: index % 4 === 3 });
      if (index % 4 === 3) syncedIndex = index;
      await whenCollected(backend);
    }
    await backend.defragment();
    assert.ok(!listSegmentNames(backend).includes("000001.seg"));
    await backend.close();
  };
  return collectCrashPoints(disk, { random: new SeededRandom(seed), note: () => syncedIndex, run });
}

async function assertRecovers({ disk, note, name }: CrashPoint<number>): Promise<void> {
  const backend = await open(disk).catch((error: unknown) => assert.fail(`${name}: ${error}`));
  const { index } = backend.consistentIndex;
  assert.ok(index >= note, `${name}: index ${index}`);
  assert.deepEqual(await listHistory(backend), expectedAt(index), name);
  assert.equal((await backend.get("lease", leaseKey))?.[0] ?? 0, index, name);
  if (index > 0) assert.deepEqual(await listSegmentFiles(disk), listSegmentNames(backend), name);
  await backend.close();
}

test("after a crash at any disk operation of commits and garbage collection, a start finds one commit", async () => {
  for (const seed of testSeeds(byTier({ gate: 1, full: 5, explore: 20 }))) {
    for (const point of await collectWorkload(seed)) {
      await assertRecovers({ ...point, name: `seed ${seed}: ${point.name}` });
    }
  }
});

test("a power cut after the start that follows a kill finds the files of its list", async () => {
  const [seed] = testSeeds(1);
  const random = new SeededRandom(seed!);
  for (const point of (await collectWorkload(seed!)).filter(({ isKill }) => isKill)) {
    const { disk } = point;
    const before = await listSegmentFiles(disk).catch(() => []);
    await (await open(disk)).close();
    // The list that the start has found may never have been synced, and it has removed files because of it.
    if ((await listSegmentFiles(disk)).length === before.length) continue;
    for (let cut = 0; cut < byTier({ gate: 6, full: 25, explore: 100 }); cut++) {
      const left = disk.crashed({ unsynced: "torn", random, names: "any" });
      await assertRecovers({ ...point, disk: left, name: `seed ${seed}: power cut ${cut} after a ${point.name}` });
    }
  }
});
