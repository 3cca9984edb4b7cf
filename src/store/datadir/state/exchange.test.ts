import assert from "node:assert/strict";
import { dirname } from "node:path";
import { test } from "node:test";
import { writeFile } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import { testSeed } from "../../../platform/base/testing/test-run.ts";
import { makeNamesDurable } from "../../../platform/host/index.ts";
import { memberPaths } from "../layout/index.ts";
import { StateRecord } from "./state-record.ts";

const dirs = memberPaths("/data");
const inUse = ["wal/0.wal", "snap/0.snap", "store/CURRENT", "store/000001.seg"].map((name) => `/data/member/${name}`);
const aside = inUse.map((path) => path.replace(/(\/store|\.wal|\.snap)/, "$1.damaged"));
const staged = inUse.map((path) => path.replace(/[^/]+$/, "repaired/$&"));
const pending = { cause: "test", peers: [], discardsBackend: true, isDiverged: false, isLogLost: true };

const recordOn = (disk: MemoryDisk) => new StateRecord({ disk, dirs, clock: new ManualClock() });
const read = async (disk: MemoryDisk, paths: string[]) =>
  [...new Set(await Promise.all(paths.map(async (path) => `${await disk.readFile(path)}`)))].join();

async function prepare(): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  for (const [content, paths] of Object.entries({ old: inUse, new: staged })) {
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

const ways = {
  "a repair": async (disk: MemoryDisk) => {
    const record = recordOn(disk);
    await record.load();
    await record.setPending({ kind: "log", cause: "test", peers: [] });
    return () => record.install(pending, { term: 7, lossTerm: 7 });
  },
  "a repair of a diverged backend": async (disk: MemoryDisk) => {
    const record = recordOn(disk);
    await record.load();
    await record.setPending({ kind: "log", backend: "diverged", cause: "test", peers: [] });
    return () => record.install(pending, { term: 7, lossTerm: 7 });
  },
  "a repair that release 1.4 has begun": async (disk: MemoryDisk) => {
    await writeFile(disk, "/data/member/REPAIRING", Buffer.from(JSON.stringify({ ...pending, install: "out" })));
    await writeFile(disk, "/data/member/WAL-REBUILT-7", Buffer.alloc(0));
    return () => recordOn(disk).load();
  },
};

for (const [name, begin] of Object.entries(ways)) {
  test(`after any two crashes in ${name}, the files and the state are all old, or all new`, async () => {
    const random = new SeededRandom(testSeed);
    const kept = `store.kept-diverged-${new ManualClock().wallMs()}`;
    const old = name.includes("diverged") ? aside.map((path) => path.replace("store.damaged", kept)) : aside;
    const crash = (disk: MemoryDisk) =>
      disk.crashed(random.below(2) ? { unsynced: "kept" } : { unsynced: "torn", random, names: "any" });
    for (let operations = 0, isDone = false; !isDone; operations++) {
      const first = await prepare();
      isDone = await interrupt(first, operations, await begin(first));
      for (let later = random.below(20); later < 200; later += 20) {
        const second = crash(first);
        await interrupt(second, later, () => recordOn(second).load());
        const third = crash(second);
        const record = recordOn(third);
        await record.load();
        const { pending, rebuilt, repairs } = record.state;
        const found = [await read(third, inUse), pending?.kind, rebuilt?.term, repairs.length];
        const where = `seed ${testSeed}, crashes at ${operations} and ${later}`;
        if (found[0] === "old" && !isDone) assert.deepEqual(found, ["old", "log", undefined, 0], where);
        else assert.deepEqual([...found, await read(third, old)], ["new", "repaired", 7, 1, "old"], where);
      }
    }
  });
}
