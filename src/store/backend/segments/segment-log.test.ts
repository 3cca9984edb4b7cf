import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import { testSeed } from "../../../platform/base/testing/test-run.ts";
import { collectCrashPoints } from "../testing/crash-points.ts";
import { encodePut, listHistory, listRecords, listRevisions } from "../testing/history-records.ts";
import { createMemoryDisk } from "../testing/memory-backend.ts";
import { openSimulatedBackend } from "../testing/simulated-backend.ts";
import { changeFile, flipBit, listSegmentFiles, stallSegment, whenCollected } from "../testing/store-files.ts";
import { segmentRecordsMax } from "./segment-log.ts";

/** Records of the same size, each a block of its own; three of them fill a segment. */
const records = Array.from({ length: 8 }, (_, n) => encodePut(10 + n, Buffer.alloc(100, n)));
const recordBytes = records[0]!.length;
const home = { segmentBytes: 3 * recordBytes };
const names = ["000001.seg", "000002.seg", "000003.seg"];

async function openFilled() {
  const stores = createMemoryDisk();
  const backend = await stores.open(home);
  for (const record of records) backend.history.appendBlocks(record);
  await backend.commit({ sync: true });
  return { stores, disk: stores.files, backend };
}

test("full segments are sealed, and a restart finds all records but the removed ones", async () => {
  const { stores, disk, backend } = await openFilled();
  assert.deepEqual(await listSegmentFiles(disk), names);
  assert.deepEqual([backend.history.remove(11, 0), backend.history.remove(17, 0)], [recordBytes, recordBytes]);
  await backend.commit();
  backend.history.remove(10, 0);
  await backend.close();
  assert.equal(disk.openFiles, 0);
  const again = await stores.open(home);
  const { history } = again;
  const uses = history.segments.map(({ isSealed, liveRecords }) => `${isSealed} ${liveRecords}`);
  assert.deepEqual(uses, ["true 2", "true 3", "false 1"]);
  assert.deepEqual(await listHistory(again), records.toSpliced(7, 1).toSpliced(1, 1));
  assert.deepEqual(
    [9, 10, 11, 17, 18].filter((main) => history.isRemoved(main, 0)),
    [11, 17],
  );
});

test("a segment of tiny records is sealed at the limit of their number", async () => {
  const backend = await createMemoryDisk().open();
  const tiny = Buffer.alloc(17 * (segmentRecordsMax + 2_000));
  for (let at = 0; at < tiny.length; at += 17) tiny.writeUInt32BE(at, at + 8);
  backend.history.appendBlocks(tiny);
  const [first, second] = backend.history.segments;
  assert.deepEqual([first!.isSealed, second!.isSealed], [true, false]);
  assert.ok(first!.liveRecords < segmentRecordsMax + 1_000);
});

test("records can be read before, while and after they are written", async () => {
  const { disk, backend } = await openFilled();
  const more = [18, 19, 20].map((main) => encodePut(main));
  // The first one extends a block that is on disk.
  backend.history.append(more[0]!, false);
  backend.history.append(more[1]!, true);
  assert.deepEqual(await listHistory(backend), [...records, more[0], more[1]]);
  const stall = stallSegment(disk, "sync");
  const committing = backend.commit();
  await stall.reached;
  backend.history.append(more[2]!, false);
  assert.deepEqual(await listHistory(backend), [...records, ...more]);
  stall.resume();
  await committing;
  assert.equal(backend.pendingBytes, more[2]!.length);
  assert.deepEqual(await listHistory(backend), [...records, ...more]);
});

test("a block that grows during a read passes its checksum, and the view does not grow", async () => {
  const { disk, backend } = await openFilled();
  const stall = stallSegment(disk, "read", names[2]);
  const reading = listHistory(backend);
  await stall.reached;
  backend.history.append(encodePut(18), false);
  stall.resume();
  assert.deepEqual(await reading, records);
});

test("a start ignores what was written for a lost batch, and removes the files of that batch", async () => {
  const { stores, disk, backend } = await openFilled();
  for (let main = 18; main < 24; main++) backend.history.appendBlocks(encodePut(main, Buffer.alloc(100)));
  await backend.commit();
  await backend.close();
  assert.equal((await listSegmentFiles(disk)).length, 5);
  stores.crash(1);
  const again = await stores.open(home);
  assert.deepEqual(await listHistory(again), records);
  assert.deepEqual(await listSegmentFiles(disk), names);
});

test("the unsealed segment of an earlier process is never appended to, and is sealed after the first write", async () => {
  const { stores, disk, backend } = await openFilled();
  await backend.close();
  // A copy of the database may share the file.
  await disk.link(`/store/${names[2]}`, "/shared");
  const before = await disk.readFile("/shared");
  const again = await stores.open(home);
  again.history.appendBlocks(encodePut(18));
  await again.commit();
  await whenCollected(again);
  assert.deepEqual(await disk.readFile("/shared"), before);
  assert.deepEqual(
    again.history.segments.map(({ isSealed }) => isSealed),
    [true, true, true, false],
  );
  await again.close();
  assert.deepEqual(await listHistory(await stores.open(home)), [...records, encodePut(18)]);
});

test("segments are kept if LevelDB has lost all of its content", async () => {
  const { stores, disk, backend } = await openFilled();
  await backend.close();
  stores.tamper((pairs) => pairs.clear());
  assert.deepEqual(await listHistory(await stores.open(home)), []);
  assert.deepEqual(await listSegmentFiles(disk), names);
});

test("a commit that finds the disk full at any operation is retried, and loses nothing", async () => {
  for (let failing = 0, hasFailed = true; hasFailed; failing++) {
    const stores = createMemoryDisk();
    const clock = new ManualClock();
    const backend = await stores.open({ ...home, clock });
    let operations = 0;
    stores.files.configure({ onOperation: () => (operations++ === failing ? "ENOSPC" : undefined) });
    const isFull = new Promise<boolean>((resolve) => backend.onDiskFull(() => resolve(true)));
    for (const record of records.slice(0, -1)) backend.history.appendBlocks(record);
    const committing = backend.commit({ sync: true });
    hasFailed = await Promise.race([isFull, committing.then(() => false)]);
    assert.ok(hasFailed || failing > 10);
    stores.files.configure({});
    backend.history.appendBlocks(records.at(-1)!);
    assert.deepEqual(await listHistory(backend), records);
    await clock.advance(1_000);
    await backend.commit({ sync: true });
    const again = await stores.open({ ...home, disk: stores.files.crashed({ unsynced: "lost" }) });
    assert.deepEqual(await listHistory(again), records, `operation ${failing}`);
  }
});

test("a view keeps its records through garbage collection, and their files are closed with it", async () => {
  const { disk, backend } = await openFilled();
  const view = backend.history.view();
  for (let main = 10; main < 17; main++) backend.history.remove(main, 0);
  await backend.defragment();
  assert.deepEqual(await listRevisions(backend), [17]);
  assert.equal((await listSegmentFiles(disk)).length, 1);
  assert.deepEqual(await listRecords(view), records);
  await view.close();
  await view.close();
  assert.equal(disk.openFiles, 1);
});

test("closing the backend closes the files of its views, and their reads fail", async () => {
  const { disk, backend } = await openFilled();
  const view = backend.history.view();
  await backend.close();
  assert.equal(disk.openFiles, 0);
  await assert.rejects(listRecords(view), { code: "closed" });
  await view.close();
});

test("a flipped bit anywhere in a sealed segment is found before the file is sent", async () => {
  const { disk, backend } = await openFilled();
  const files = backend.sealedSegments();
  assert.equal(files.files.length, 2);
  const { name, sizeBytes } = files.files[0]!;
  for (let at = 0; at < sizeBytes; at++) {
    await changeFile(disk, name, flipBit(at));
    await assert.rejects(files.open(name), { code: "corrupt" }, `byte ${at}`);
    await changeFile(disk, name, flipBit(at));
  }
  await files.open(name);
});

test("blocks that are swapped, zeroed, truncated or of another segment are not returned", async () => {
  const changes: readonly ((bytes: Buffer) => Buffer)[] = [
    (bytes) => Buffer.concat([records[1]!, records[0]!, bytes.subarray(2 * recordBytes)]),
    (bytes) => bytes.fill(0, recordBytes, 2 * recordBytes),
    (bytes) => bytes.subarray(0, 2 * recordBytes),
    (bytes) => Buffer.concat([records[3]!, bytes.subarray(recordBytes)]),
  ];
  for (const change of changes) {
    const { disk, backend } = await openFilled();
    await changeFile(disk, names[0]!, change);
    await assert.rejects(listHistory(backend), { code: "corrupt", message: /000001\.seg is damaged/ });
  }
});

test("a start rejects a missing file and a damaged directory, and leaks no file", async () => {
  const cases = [
    [names[1]!, undefined, /000002\.seg is damaged: the file is missing/],
    [names[1]!, (bytes: Buffer) => flipBit(bytes.length - 1)(bytes), /checksum mismatch in its directory/],
  ] as const;
  for (const [name, change, message] of cases) {
    const { stores, disk, backend } = await openFilled();
    await backend.close();
    await (change === undefined ? disk.remove(`/store/${name}`) : changeFile(disk, name, change));
    await assert.rejects(stores.open(home), { code: "corrupt", message });
    assert.equal(disk.openFiles, 0);
  }
});

test("spilled records leave the memory, and a crash keeps all of them or none", async () => {
  const random = new SeededRandom(testSeed);
  const open = (disk: MemoryDisk) => openSimulatedBackend({ ...home, disk, dir: "/store", writeBufferBytes: 4096 });
  const disk = new MemoryDisk();
  const backend = await open(disk);
  backend.history.appendBlocks(records[0]!);
  await backend.commit({ sync: true });
  let isReleased = false;
  const run = async (): Promise<void> => {
    const release = backend.hold();
    const committed = backend.commit({ sync: true });
    for (const record of records.slice(1)) {
      backend.history.appendBlocks(record);
      await backend.spill();
      assert.ok(backend.history.segments.every(({ file }) => file.pendingBytes === 0));
    }
    isReleased = true;
    release();
    await committed;
  };
  const counts = new Set<number>();
  for (const point of await collectCrashPoints(disk, { random, note: () => isReleased, run })) {
    const found = await listHistory(await open(point.disk));
    assert.deepEqual(found, point.note && found.length > 1 ? records : records.slice(0, 1), point.name);
    counts.add(found.length);
  }
  assert.deepEqual([...counts], [1, records.length]);
});
