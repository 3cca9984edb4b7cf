import assert from "node:assert/strict";
import { test } from "node:test";
import type { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import type { Wal } from "../../../store/wal/index.ts";
import {
  clock,
  create,
  dir,
  entries,
  entry,
  firstSegment,
  hardState,
  newDisk,
} from "../../../store/wal/testing/log-fixture.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { findReplayable } from "./find-replayable.ts";

/** Entries 1 to 3 found a cluster, `between` may add up to 6, and 7 to 9 follow. */
async function write(between: (wal: Wal) => Promise<unknown>, vote = 0n): Promise<MemoryDisk> {
  const disk = await newDisk();
  const wal = await create(disk);
  await wal.append({ entries: entries(1, 3), hardState: hardState(3, { vote }) });
  await wal.append({ entries: entries(4, 6, 2), hardState: hardState(3, { term: 2 }) });
  await between(wal);
  await wal.append({ entries: entries(7, 9, 3), hardState: hardState(9, { term: 3 }) });
  await wal.close();
  return disk;
}

const nothing = async () => undefined;
const reach = async (disk: MemoryDisk, lastIndex = 9) =>
  (await findReplayable({ disk, clock, dirs: { wal: dir, snap: "", store: "" } }, lastIndex)).fromIndex;

test("a WAL reaches back past its own snapshots, but not past a leader's, a restore or damage", async () => {
  assert.equal(await reach(await write((wal) => wal.saveSnapshot({ index: 6, term: 2 }))), 0);
  assert.equal(await reach(await write((wal) => wal.saveSnapshot({ index: 6, term: 3 }))), 6);
  assert.equal(await reach(await write(nothing, 7n)), 3);
  const disk = await write(nothing);
  assert.equal(await reach(disk, 10), 10);
  const at = (await disk.readFile(firstSegment)).indexOf("entry 4");
  for (const [, file] of disk.walk(firstSegment)) file.damage(Buffer.of(1), at);
  assert.equal(await reach(disk), 5);
});

test("a WAL with v2 keys cannot fill an empty backend, as they may have been migrated offline", async () => {
  const data = etcdserverpb.Request.encode(etcdserverpb.Request.create({ id: 1n, method: "PUT", path: "/1/key" }));
  assert.equal(
    await reach(
      await write((wal) =>
        wal.append({ entries: [{ ...entry(6, { term: 3 }), data }], hardState: hardState(6, { term: 3 }) }),
      ),
    ),
    1,
  );
});
