import assert from "node:assert/strict";
import { test } from "node:test";
import { type Backup, createBackupEntry, listMarkers, parseBackups } from "./backup-directory.ts";
import { findDivergence, findRivals, showsRivals } from "./histories.ts";

interface Taken {
  readonly revision: number;
  readonly recorded?: number;
  readonly isOtherCluster?: boolean;
}

/** Takes one backup a day, and reads them back from their file names. */
function backUp(...days: readonly (number | Taken)[]): Backup[] {
  const names: string[] = [];
  for (const [day, given] of days.entries()) {
    const { revision, recorded = 0, isOtherCluster = false } = typeof given === "number" ? { revision: given } : given;
    const entry = createBackupEntry(new Date(Date.UTC(2030, 0, 1 + day)), revision);
    const divergedAt = findDivergence(entry, { earlier: parseBackups(names), recorded, isOtherCluster });
    names.push(entry.name, ...listMarkers({ ...entry, divergedAt }));
  }
  return parseBackups(names);
}

const rivals = (...days: readonly (number | Taken)[]): number[][] =>
  findRivals(backUp(...days)).map((history) => history.map(({ revision }) => revision));

test("backups that continue or restore each other are one history", () => {
  assert.deepEqual(rivals(5, { revision: 5, recorded: 5 }, 9), [[9, 5, 5]]);
  assert.deepEqual(rivals(5, { revision: 1e9, isOtherCluster: true }, 1e9 + 4), [[1e9 + 4, 1e9]]);
  assert.deepEqual(rivals(5, 1, 2, 1e9), [[1e9]]);
});

test("a lower revision or another cluster begins a history, which stays apart when it overtakes", () => {
  assert.deepEqual(rivals(5, 1, 9), [[9, 1], [5]]);
  assert.deepEqual(rivals(1, { revision: 1, recorded: 500 }), [[1], [1]]);
  assert.deepEqual(rivals(5, { revision: 9, isOtherCluster: true }, 12), [[12, 9], [5]]);
});

test("a rehearsal that keeps taking backups is no restore", () => {
  assert.deepEqual(rivals(5, 1e9, 6, 1e9), [[1e9], [6], [1e9]]);
});

test("a listing goes back to the history before a marked one", () => {
  const backups = backUp(5, 1, 1, 1, 1);
  assert.deepEqual(
    [4, 5].map((count) => showsRivals(backups.slice(0, count), backups[0]!)),
    [false, true],
  );
  const plain = backUp(1, 2, 3, 4, 5);
  assert.deepEqual(
    [2, 3].map((count) => showsRivals(plain.slice(0, count), plain[0]!)),
    [false, true],
  );
});
