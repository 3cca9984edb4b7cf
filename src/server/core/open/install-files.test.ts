import assert from "node:assert/strict";
import { dirname } from "node:path";
import { test } from "node:test";
import { writeFile } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import { testSeed } from "../../../platform/base/testing/test-run.ts";
import { makeNamesDurable } from "../../../platform/host/index.ts";
import { silentLogger } from "../../../store/apply/testing/key-space.ts";
import { Repair } from "../repair/repair.ts";
import { installFiles, resumeInstall } from "./install-files.ts";

const dirs = { wal: "/m/wal", snap: "/m/snap", store: "/m/store" };
const inUse = ["/m/wal/0.wal", "/m/snap/0.snap", "/m/store/CURRENT", "/m/store/000001.seg"];
const aside = inUse.map((path) => path.replace(/(\/store|\.wal|\.snap)/, "$1.damaged"));
const staged = inUse.map((path) => path.replace(/[^/]+$/, "repaired/$&"));
const pending = { cause: "test", peers: [], discardsBackend: true, isDiverged: false, isLogLost: true };

const repairOn = (disk: MemoryDisk) =>
  new Repair({ disk, dirs, clock: new ManualClock(), logger: silentLogger } as unknown as Repair["deps"]);
const read = async (disk: MemoryDisk, paths: string[]) =>
  [...new Set(await Promise.all(paths.map(async (path) => `${await disk.readFile(path)}`)))].join();

async function prepare(): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  for (const [content, paths] of Object.entries({ old: inUse, older: aside, new: staged })) {
    for (const path of paths) {
      await disk.makeDirectory(dirname(path));
      await makeNamesDurable(disk, dirname(path));
      await writeFile(disk, path, Buffer.from(content));
    }
  }
  return disk;
}

/** @returns whether the work has finished before the disk failed */
function interrupt(disk: MemoryDisk, operations: number, work: () => Promise<void>): Promise<boolean> {
  const cutAt = disk.operations + operations;
  disk.configure({ onOperation: ({ number }) => (number === cutAt ? "power-cut" : undefined) });
  return work().then(
    () => true,
    (error) => (error.code === "EPOWER" ? false : Promise.reject(error)),
  );
}

async function resume(disk: MemoryDisk): Promise<void> {
  const repair = repairOn(disk);
  await repair.journal.load();
  await resumeInstall(repair);
}

test("after any two crashes, a member has all old files, or all new ones with the old ones aside", async () => {
  const random = new SeededRandom(testSeed);
  const crash = (disk: MemoryDisk) =>
    disk.crashed(random.below(2) ? { unsynced: "kept" } : { unsynced: "torn", random, names: "any" });
  for (let operations = 0, isDone = false; !isDone; operations++) {
    const first = await prepare();
    isDone = await interrupt(first, operations, () => installFiles(repairOn(first), pending));
    for (let later = 0; later < 70; later += 3) {
      const second = crash(first);
      await interrupt(second, later, () => resume(second));
      const third = crash(second);
      await resume(third);
      const found = await read(third, inUse);
      if (found === "old" && !isDone) continue;
      assert.deepEqual(
        [found, await read(third, aside)],
        ["new", "old"],
        `seed ${testSeed}, crashes at ${operations} and ${later}`,
      );
    }
  }
});
