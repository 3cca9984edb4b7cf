import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../platform/base/testing/fast-check.ts";
import { type Backup, createBackupEntry, newestFirst, parseBackupName } from "./backup-directory.ts";
import { mayTakeInterim, planPruning, selectExpendable, selectSurplusInterim } from "./retention.ts";

const secondMs = 1_000;
const dayMs = 86_400 * secondMs;
const start = Date.parse("2030-06-15T02:15:03Z");

/** One backup per day, the oldest first, each ten revisions further. */
function daily(count: number): Backup[] {
  return Array.from({ length: count }, (_, n) => createBackupEntry(new Date(start + n * dayMs), n * 10));
}

/** The days removed, of this many, the newest of which is the new backup. */
function gone(count: number, retention: { countMax?: number; ageDays?: number; countMin?: number }): number[] {
  const { countMax = 0, ageDays = 0, countMin = 1 } = retention;
  const backups = daily(count);
  const pruning = planPruning(backups.at(-1)!, backups.slice(0, -1), {
    countMax,
    ageMsMax: ageDays * dayMs,
    countMin,
  });
  assert.equal(pruning.kind, "remove");
  return pruning.surplus.map((backup) => backups.indexOf(backup)).sort((a, b) => a - b);
}

test("the oldest backups are removed when there are too many", () => {
  assert.deepEqual(gone(5, { countMax: 3 }), [0, 1]);
  assert.deepEqual(gone(3, { countMax: 3 }), []);
  assert.deepEqual(gone(3, { countMax: 1 }), [0, 1]);
  assert.deepEqual(gone(100, {}), []);
});

test("backups that are too old are removed, except the newest ones", () => {
  assert.deepEqual(gone(5, { ageDays: 2 }), [0, 1]);
  assert.deepEqual(gone(5, { ageDays: 2, countMin: 4 }), [0]);
  assert.deepEqual(gone(5, { ageDays: 2, countMin: 9 }), []);
  assert.deepEqual(gone(5, { ageDays: 3, countMax: 2 }), [0, 1, 2]);
});

test("a clock that jumps ahead removes no more than another day would", () => {
  const [earlier, added] = [daily(8), createBackupEntry(new Date(start + 400 * dayMs), 100)];
  const retention = { countMax: 0, ageMsMax: 7 * dayMs, countMin: 1 };
  assert.deepEqual(planPruning(added, earlier, retention), { kind: "remove", surplus: [earlier[0]] });
});

test("nothing is removed if an old backup is ahead of the new one", () => {
  const [ahead, added] = [createBackupEntry(new Date(start), 500), createBackupEntry(new Date(start + dayMs), 20)];
  const retention = { countMax: 1, ageMsMax: 1, countMin: 1 };
  assert.deepEqual(planPruning(added, [ahead], retention), { kind: "hold", ahead });
});

test("a hold ends when the later backups fill the retention, except for the last one that is ahead", () => {
  const all = [400, 500, 20, 30, 40].map((revision, n) => createBackupEntry(new Date(start + n * dayMs), revision));
  const plan = (count: number) =>
    planPruning(all[count]!, all.slice(0, count), { countMax: 3, ageMsMax: 0, countMin: 1 });
  assert.deepEqual(plan(3), { kind: "hold", ahead: all[1] });
  assert.deepEqual(plan(4), { kind: "remove", surplus: [all[0]], spared: all[1] });
});

const backups = fc.array(
  fc
    .record({ at: fc.integer({ min: 0, max: 4_000_000_000 }), revision: fc.nat(1_000) })
    .map(({ at, revision }) => createBackupEntry(new Date(at * secondMs), revision)),
  { maxLength: 30 },
);
const retentions = fc.record({
  countMax: fc.nat(10),
  ageMsMax: fc.nat(4_000_000_000) /* up to 46 days, or 0 */,
  countMin: fc.integer({ min: 1, max: 10 }),
});

test("for any backups, only surplus old ones are removed, and never the new one", async () => {
  await fc.assert(
    fc.property(backups, fc.nat(1_000), retentions, (earlier, revision, retention) => {
      const added = createBackupEntry(new Date(start), revision);
      const pruning = planPruning(added, earlier, retention);
      if (pruning.kind === "hold") {
        assert.ok(pruning.ahead.revision > added.revision);
        return;
      }
      const { surplus, spared } = pruning;
      const left = newestFirst(earlier).filter((backup) => !surplus.includes(backup));
      const kept = left.filter((backup) => backup !== spared);
      const lastAhead = newestFirst(earlier).find((backup) => backup.revision > revision);
      assert.ok(lastAhead === undefined || left.includes(lastAhead));
      assert.ok(spared === undefined || spared === lastAhead);
      assert.ok(!surplus.includes(added));
      const { countMax, ageMsMax, countMin } = retention;
      if (countMax > 0) assert.ok(kept.length + 1 <= Math.max(countMax, 1));
      if (countMax === 0 && ageMsMax === 0) assert.deepEqual(surplus, []);
      const floor = Math.min(countMin, countMax || countMin, earlier.length + 1);
      assert.ok(kept.length + 1 >= floor);
      // No kept backup is older than a removed one.
      const oldestKept = kept.at(-1)?.takenAtMs ?? Number.POSITIVE_INFINITY;
      for (const { takenAtMs } of surplus) assert.ok(takenAtMs <= oldestKept);
      // A second run removes nothing more.
      const again = planPruning(added, left, retention);
      assert.deepEqual(again, again.kind === "hold" ? { kind: "hold", ahead: spared } : { ...pruning, surplus: [] });
    }),
  );
});

test("a name contains time and revision, and names sort by time", async () => {
  assert.equal(
    createBackupEntry(new Date("2030-06-15T02:15:03.999Z"), 48_211).name,
    "etcd-2030-06-15T021503Z-r48211.db",
  );
  await fc.assert(
    fc.property(backups, (made) => {
      for (const backup of made) assert.deepEqual(parseBackupName(backup.name), backup);
      const byName = made.toSorted((a, b) => (a.name.slice(0, 23) < b.name.slice(0, 23) ? 1 : -1));
      const times = (list: readonly Backup[]) => list.map(({ takenAtMs }) => takenAtMs);
      assert.deepEqual(times(byName), times(newestFirst(made)));
    }),
  );
});

test("files with other names are not backups", () => {
  for (const name of [
    "etcd-2030-06-15T021503Z-r48211.db.part",
    "keep-etcd-2030-06-15T021503Z-r48211.db",
    "etcd-2030-06-15T021503Z.db",
    "etcd-2030-13-15T021503Z-r1.db",
    "etcd-2030-02-30T021503Z-r1.db",
    "etcd-2030-06-15T021503Z-r007.db",
    "snapshot.db",
  ]) {
    assert.equal(parseBackupName(name), undefined, name);
  }
});

test("only a verified backup displaces the last verified one, and a stale one only its like", () => {
  const [old, verified, third, fourth] = daily(4) as [Backup, Backup, Backup, Backup];
  const retention = { countMax: 1, ageMsMax: 1, countMin: 1 };
  for (const marker of ["unverified", "stale"] as const) {
    const marked = { ...third, marker };
    const plan = (added: Backup) => planPruning(added, [old, verified, marked], retention);
    assert.deepEqual(plan({ ...fourth, marker }), {
      kind: "remove",
      surplus: marker === "stale" ? [marked] : [marked, old],
    });
    assert.deepEqual(plan(fourth), { kind: "remove", surplus: [marked, verified, old] });
  }
});

const asInterim = (backup: Backup): Backup => ({ ...backup, isInterim: true });

test("interim backups displace no others, and are removed with the regular backup before them", () => {
  const all = daily(6).map((backup, n) => ([1, 3, 4].includes(n) ? asInterim(backup) : backup));
  const prune = (n: number, countMax: number) =>
    planPruning(all[n]!, all.slice(0, n), { countMax, ageMsMax: 0, countMin: 1 });
  assert.deepEqual(prune(4, 1), { kind: "remove", surplus: [] });
  assert.deepEqual(prune(5, 3), { kind: "remove", surplus: [] });
  assert.deepEqual(prune(5, 2), { kind: "remove", surplus: [all[1], all[0]] });
});

test("three interim backups are kept, and also the last verified one and the last one before a reset", () => {
  const all = newestFirst(daily(5).map(asInterim));
  assert.deepEqual(selectSurplusInterim(all), all.slice(3));
  for (const change of [{ revision: 1 }, { marker: "unverified" as const }]) {
    assert.deepEqual(selectSurplusInterim(all.map((one, n) => (n < 3 ? { ...one, ...change } : one))), all.slice(4));
  }
});

test("while users keep changing, interim backups slow down to one an hour", () => {
  const taken: Backup[] = [];
  for (let minute = 0; minute < 400; minute++) {
    const nowMs = start + minute * 60 * secondMs;
    if (mayTakeInterim(taken.slice(-3), nowMs)) taken.push(createBackupEntry(new Date(nowMs), minute));
  }
  assert.deepEqual(
    taken.map(({ revision }) => revision),
    [0, 1, 6, 66, 126, 186, 246, 306, 366],
  );
  assert.ok(mayTakeInterim(taken, start - dayMs), "a clock that was ahead does not prevent backups");
});

test("a full disk takes neither the newest verified backups, nor those with lost revisions", () => {
  const [a, b, c, d] = daily(4) as [Backup, Backup, Backup, Backup];
  assert.deepEqual(selectExpendable([d, c, b, a], 2), [a, b]);
  assert.deepEqual(selectExpendable([{ ...d, marker: "unverified" }, c, b, a], 2), [a]);
  assert.deepEqual(selectExpendable([{ ...d, isInterim: true }, c, b, a], 3), []);
  assert.deepEqual(selectExpendable([{ ...d, revision: 5 }, c, b, a], 1), [a]);
  assert.deepEqual(selectExpendable([{ ...d, divergedAt: "then" }, c, b, a], 1), []);
});
