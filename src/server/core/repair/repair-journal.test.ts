import assert from "node:assert/strict";
import { dirname } from "node:path";
import { test } from "node:test";
import { writeFile } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import { repairWindowMs } from "./limits.ts";
import { historyPath, RepairJournal } from "./repair-journal.ts";

const dirs = { wal: "/member/wal", snap: "/member/snap", store: "/member/store" };
const path = historyPath(dirs);

async function openJournal(history?: Buffer) {
  const disk = new MemoryDisk();
  await disk.makeDirectory(dirname(path));
  if (history !== undefined) await writeFile(disk, path, history);
  const clock = new ManualClock();
  const journal = new RepairJournal({ disk, clock, dirs });
  await journal.load();
  return { disk, clock, journal };
}

test("no flipped bit in the history makes a member forget that it has raised its alarm", async () => {
  const { disk, journal } = await openJournal();
  await journal.saveHistory({ ownsAlarm: true });
  const whole = await disk.readFile(path);
  for (let bit = 0; bit < 8 * whole.length; bit++) {
    const damaged = Buffer.from(whole);
    damaged[bit >> 3]! ^= 1 << (bit & 7);
    assert.equal((await openJournal(damaged)).journal.ownsAlarm, true, damaged.toString());
  }
});

test("an intact history does not claim an alarm that the member has not raised", async () => {
  const { disk, journal } = await openJournal();
  await journal.addRepair("cause");
  const reopened = (await openJournal(await disk.readFile(path))).journal;
  assert.deepEqual([reopened.ownsAlarm, reopened.recent.length], [false, 1]);
});

test("a history of release 1.2, which has no checksum, is intact", async () => {
  const { journal } = await openJournal(Buffer.from('{"repairs":[],"ownsAlarm":false,"incompleteInTerm":3}\n'));
  assert.deepEqual([journal.ownsAlarm, journal.mayLackEntries(2)], [false, true]);
});

test("a WAL counts as incomplete until it has a later entry, even if the history is damaged or deleted", async () => {
  const { disk, clock, journal } = await openJournal();
  const reopen = async () => {
    const reopened = new RepairJournal({ disk, clock, dirs });
    await reopened.load();
    return [reopened.mayLackEntries(9), reopened.mayLackEntries(10)];
  };
  assert.deepEqual(await reopen(), [false, false]);
  await journal.markIncomplete(10);
  await writeFile(disk, path, Buffer.from("garbage"));
  assert.deepEqual(await reopen(), [true, false]);
  await disk.remove(path);
  assert.deepEqual(await reopen(), [true, false]);
});

test("only the last rewrite of the WAL leaves a marker", async () => {
  const { disk, journal } = await openJournal();
  for (const term of [3, 10, 10]) await journal.markIncomplete(term);
  const names = (await disk.readDirectory(dirname(path))).map(({ name }) => name);
  assert.deepEqual(names.sort(), ["WAL-REBUILT-10"]);
});

test("repairs stop counting towards the limit after a week, although the history keeps them", async () => {
  const { clock, journal } = await openJournal();
  await journal.addRepair("old");
  await clock.advance(repairWindowMs);
  await journal.addRepair("new");
  assert.partialDeepStrictEqual([journal.recent.length, journal.recent], [1, [{ cause: "new" }]]);
});
