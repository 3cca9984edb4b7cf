import assert from "node:assert/strict";
import { test } from "node:test";
import type { MemoryDisk } from "../../platform/base/testing/memory-disk.ts";
import { type ReadableLog, readPastDamage } from "./index.ts";
import {
  clock,
  create,
  dir,
  diskWith,
  entries,
  firstSegment,
  frameOffsets,
  hardState,
  newDisk,
  segmentOf,
} from "./testing/log-fixture.ts";

const read = (disk: MemoryDisk, index: number): Promise<ReadableLog> =>
  readPastDamage(disk, { dir, clock, start: { index, term: 1 } });

test("whichever bit flips, the result is exact or admits a loss", async () => {
  const written = await newDisk();
  const wal = await create(written);
  await wal.append({ entries: entries(1, 3), hardState: hardState(2) });
  await wal.append({ entries: entries(4, 7), hardState: hardState(4) });
  await wal.append({ entries: entries(6, 8, 2), hardState: hardState(7, { term: 2 }) });
  await wal.append({ entries: [], hardState: hardState(7, { term: 3, vote: 5n }) });
  await wal.close();
  const expected = [...entries(5, 5), ...entries(6, 8, 2)];
  const bytes = (await written.readFile(firstSegment)).subarray(0, 1024);
  const losses = new Set<string>();
  for (let bit = 0; bit < 8 * bytes.findLastIndex(Boolean); bit++) {
    const damaged = Buffer.from(bytes);
    damaged[bit >> 3]! ^= 1 << (bit & 7);
    const found = await read(await diskWith(damaged), 4);
    losses.add(found.loss);
    const known = found.loss === "entries" ? found.hardState.commit - 4 : expected.length;
    assert.deepEqual(found.entries.slice(0, known), expected.slice(0, known), `bit ${bit}`);
    if (found.loss === "none") assert.deepEqual(found.hardState, hardState(7, { term: 3, vote: 5n }), `bit ${bit}`);
  }
  assert.deepEqual([...losses].sort(), ["entries", "none", "vote"]);
});

test("a sector that is unreadable or zeroed loses nothing if it is before the start", async () => {
  const bytes = await segmentOf(40, 500);
  for (const way of ["unreadable", "zeroed"]) {
    const disk = await diskWith(bytes, 64 << 10);
    for (const [, file] of disk.walk(dir))
      way === "zeroed" ? file.damage(Buffer.alloc(512), 5120) : file.breakSector(5120);
    const { loss, entries } = await read(disk, 30);
    assert.deepEqual([loss, entries.length], ["none", 10]);
    assert.equal((await read(disk, 40)).loss, "none");
    if (way === "unreadable") assert.equal((await read(disk, 2)).loss, "entries");
  }
});

test("a bad page is not read again, however much other damage the segment has", async (t) => {
  const bytes = await segmentOf(100, 500);
  const disk = await diskWith(bytes, 64 << 10);
  const [, file] = [...disk.walk(dir)][0]!;
  for (const offset of frameOffsets(bytes).slice(4, 40)) file.damage(Buffer.from("damaged"), offset + 12);
  const badSectors = [30_000, 40_000];
  for (const position of badSectors) file.breakSector(position);
  const reads = t.mock.method(file, "hasBadSector").mock;
  const { loss, entries } = await read(disk, 90);
  assert.deepEqual([loss, entries.length], ["none", 10]);
  // One large read fails, and then the read of each bad page.
  assert.equal(reads.calls.filter(({ result }) => result).length, 1 + badSectors.length);
});

test("a torn write is no loss, unless the WAL ends before the start", async () => {
  const bytes = await segmentOf(5);
  const disk = await diskWith(bytes.subarray(0, frameOffsets(bytes).at(-2)! + 20));
  assert.equal((await read(disk, 4)).loss, "none");
  assert.equal((await read(disk, 5)).loss, "end");
});
