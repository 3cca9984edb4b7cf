import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { encodePut, listRevisions } from "../testing/history-records.ts";
import { createMemoryDisk } from "../testing/memory-backend.ts";
import {
  changeFile,
  findInFiles,
  flipBit,
  listSegmentFiles,
  listSegmentNames,
  stallSegment,
  whenCollected,
} from "../testing/store-files.ts";

/** A segment with revisions 10 to 19, and the active one with revision 20. Revisions 10 to 13 are removed. */
async function openWasteful(valueBytes = 1_000) {
  const stores = createMemoryDisk();
  const clock = new ManualClock();
  const warnings: string[] = [];
  const logger = { warn: (message: string) => void warnings.push(message) };
  const backend = await stores.open({ segmentBytes: 10 * valueBytes, clock, logger });
  for (let main = 10; main <= 20; main++) {
    backend.history.appendBlocks(encodePut(main, Buffer.alloc(valueBytes, `secret ${main}`)));
  }
  await backend.commit({ sync: true });
  await whenCollected(backend);
  for (let main = 10; main <= 13; main++) backend.history.remove(main, 0);
  await backend.commit({ sync: true });
  return { stores, disk: stores.files, backend, clock, warnings };
}

const live = [14, 15, 16, 17, 18, 19, 20];
const before = ["000001.seg", "000002.seg"];
const after = ["000002.seg", "000003.seg"];

test("a rewrite replaces a file by one with the live records, and a restart finds them in order", async () => {
  const { stores, disk, backend } = await openWasteful();
  backend.collectGarbage();
  await whenCollected(backend);
  assert.deepEqual(await listSegmentFiles(disk), after);
  assert.deepEqual([disk.openFiles, stores.unsyncedCommits], [2, 0]);
  assert.deepEqual(await findInFiles(disk, "secret 13"), []);
  await backend.close();
  assert.deepEqual(await listRevisions(await stores.open()), live);
});

test("a segment without live records is deleted without being read", async () => {
  const { disk, backend } = await openWasteful();
  for (let main = 14; main <= 19; main++) backend.history.remove(main, 0);
  disk.configure({ onOperation: ({ kind }) => (kind === "read" ? "EIO" : undefined) });
  backend.collectGarbage();
  await whenCollected(backend);
  assert.deepEqual(await listSegmentFiles(disk), ["000002.seg"]);
});

test("records that are removed during a rewrite stay removed, also after a restart", async () => {
  for (const removed of [[15], [14, 15, 16, 17, 18, 19]]) {
    const { stores, disk, backend } = await openWasteful();
    const stall = stallSegment(disk, "write");
    backend.collectGarbage();
    await stall.reached;
    for (const main of removed) backend.history.remove(main, 0);
    stall.resume();
    await whenCollected(backend);
    const expected = live.filter((main) => !removed.includes(main));
    assert.deepEqual(await listRevisions(backend), expected);
    await backend.close();
    assert.deepEqual(await listRevisions(await stores.open()), expected);
  }
});

test("the old file stays until the new list is durable", async () => {
  const { disk, backend, clock } = await openWasteful();
  const release = backend.hold();
  backend.collectGarbage();
  while (listSegmentNames(backend).includes(before[0]!)) await clock.yield();
  await clock.yield();
  assert.deepEqual(await listSegmentFiles(disk), [before[0], ...after]);
  release();
  await whenCollected(backend);
  assert.deepEqual(await listSegmentFiles(disk), after);
});

test("a long rewrite pauses, and a defragmentation does not wait for the pauses", async () => {
  const { disk, backend, clock } = await openWasteful(400_000);
  backend.collectGarbage();
  while (clock.pendingTimers === 0) await clock.yield();
  assert.deepEqual(listSegmentNames(backend), before);
  await backend.defragment();
  assert.deepEqual([await listSegmentFiles(disk), clock.pendingTimers], [after, 0]);
});

test("a rewrite does not pause while there are more dead bytes than live ones", async () => {
  const { backend, clock } = await openWasteful(400_000);
  for (const main of [14, 15]) backend.history.remove(main, 0);
  backend.collectGarbage();
  while (listSegmentNames(backend).includes(before[0]!) && clock.pendingTimers === 0) await clock.yield();
  assert.deepEqual(listSegmentNames(backend), after);
});

test("a stop during a rewrite abandons it silently, and leaves no file or timer", async () => {
  const { stores, disk, backend, clock, warnings } = await openWasteful(400_000);
  backend.collectGarbage();
  while (clock.pendingTimers === 0) await clock.yield();
  await backend.close();
  assert.deepEqual([await listSegmentFiles(disk), disk.openFiles, clock.pendingTimers, warnings], [before, 0, 0, []]);
  assert.deepEqual(await listRevisions(await stores.open()), live);
});

test("a rewrite that fills the disk returns its space, is logged, and succeeds later", async () => {
  const { disk, backend, warnings } = await openWasteful(10_000);
  const { usedBytes } = disk;
  disk.configure({ capacityBytes: usedBytes + 40_000 });
  backend.collectGarbage();
  await whenCollected(backend);
  await assert.rejects(backend.defragment(), { code: "ENOSPC" });
  assert.deepEqual([disk.usedBytes, disk.openFiles, warnings], [usedBytes, 2, ["failed to rewrite a segment"]]);
  assert.deepEqual(await listRevisions(backend), live);
  disk.configure({});
  backend.collectGarbage();
  await whenCollected(backend);
  assert.deepEqual([await listSegmentFiles(disk), await listRevisions(backend)], [["000002.seg", "000005.seg"], live]);
});

test("a rewrite does not give damaged bytes a new checksum", async () => {
  const { disk, backend } = await openWasteful();
  await changeFile(disk, before[0]!, flipBit(8_000));
  await assert.rejects(backend.defragment(), { code: "corrupt" });
  await assert.rejects(listRevisions(backend), { code: "corrupt" });
  assert.deepEqual(await listSegmentFiles(disk), before);
});

test("the list of segments does not change during work that excludes garbage collection", async () => {
  const { backend, clock } = await openWasteful();
  await backend.withoutGarbageCollection(async () => {
    backend.collectGarbage();
    for (let tick = 0; tick < 20; tick++) await clock.yield();
    assert.deepEqual(listSegmentNames(backend), before);
  });
  await whenCollected(backend);
  assert.deepEqual(listSegmentNames(backend), after);
});

test("a defragmentation removes the records of a lost batch from the end of a file", async () => {
  const { stores, disk, backend } = await openWasteful();
  backend.history.appendBlocks(encodePut(21, Buffer.from("secret 21")));
  await backend.commit();
  await backend.close();
  stores.crash(1);
  const again = await stores.open({ segmentBytes: 1_000 });
  assert.deepEqual(await findInFiles(disk, "secret 21"), ["000002.seg"]);
  await again.defragment();
  assert.deepEqual([await findInFiles(disk, "secret 21"), await listRevisions(again)], [[], live]);
});

test("a defragmentation fails until the file of a replaced segment can be removed", async () => {
  const { disk, backend } = await openWasteful();
  disk.configure({ onOperation: ({ kind }) => (kind === "remove" ? "EIO" : undefined) });
  await assert.rejects(backend.defragment(), { code: "EIO" });
  await assert.rejects(backend.defragment(), { code: "EIO" });
  disk.configure({});
  await backend.defragment();
  assert.deepEqual([await listSegmentFiles(disk), disk.openFiles], [after, 2]);
});
