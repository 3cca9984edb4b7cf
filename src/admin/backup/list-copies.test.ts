import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { createBackupEntry } from "./backup-directory.ts";
import type { CopyStore } from "./copy-store.ts";
import { listForRestore } from "./fetch-copies.ts";
import { toStem } from "./list-copies.ts";
import type { RestoreTarget } from "./recorded.ts";

const directory = await mkdtemp(join(tmpdir(), "copies-"));
after(() => rm(directory, { recursive: true }));
const [startMs, dayMs, piecesPerDay] = [Date.UTC(2015, 0), 86_400_000, 30];

function createStore(days: number, { isSorted = true, dateOf = (day: number) => startMs + day * dayMs } = {}) {
  const position = (n: number) => `${String(n).padStart(10, "0")}-00000000`;
  const byDay = Array.from({ length: days }, (_, day) => {
    const stem = toStem(createBackupEntry(new Date(dateOf(day)), 100 * day).name);
    const file = `${stem}.${String(100 * day + 1).padStart(16, "0")}`;
    const namePiece = (_: unknown, n: number) =>
      `${file}.${position(n)}.${position(n + 1)}.r${100 * day + n + 1}.changes.age`;
    return [...Array.from({ length: piecesPerDay }, namePiece), `${stem}.db.age`];
  });
  const names = ["README", "etcd-2016.db", ...byDay.flat(), "etcd-other.db"].sort();
  const cost = { requests: 0, names: 0 };
  const scan: CopyStore["scan"] = async ({ prefix = "", after: start = "" }, visit) => {
    cost.requests++;
    for (const name of isSorted ? names.filter((one) => one > start && one.startsWith(prefix)) : names.toReversed()) {
      cost.names++;
      if (!visit({ name, sizeBytes: 1 }) && isSorted) return;
    }
  };
  const store = { isSorted, scan } as CopyStore;
  /** The days of which all copies are listed. */
  const listDays = async (target: RestoreTarget): Promise<number[]> => {
    const listed = new Set((await listForRestore(target, { store, directory })).map(({ name }) => name));
    return [...byDay.keys()].filter((day) => byDay[day]!.every((name) => listed.has(name)));
  };
  return { cost, listDays };
}

test("finding the newest backup costs the same in a bucket of any age, even if its names are in the future", async () => {
  const jumped = (day: number) => (day < 20 ? startMs + day * dayMs : Date.UTC(2200, 0) + day * 1_000);
  for (const options of [{}, { dateOf: jumped }]) {
    for (const days of [50, 2_000]) {
      const { cost, listDays } = createStore(days, options);
      assert.deepEqual(await listDays({ kind: "latest" }), [days - 1]);
      assert.ok(cost.requests < 70 && cost.names < 2_700, JSON.stringify(cost));
    }
  }
});

test("a search lists the same pieces as a complete pass", async () => {
  for (const isSorted of [true, false]) {
    const { listDays } = createStore(100, { isSorted });
    for (const day of [0, 1, 2, 50, 97, 98, 99]) {
      assert.deepEqual(await listDays({ kind: "revision", revision: 100 * day + 5 }), [day]);
      const around = [day - 1, day, day + 1].filter((one) => one >= 0 && one < 100);
      assert.deepEqual(await listDays({ kind: "time", atMs: startMs + (day + 0.5) * dayMs }), around);
    }
  }
});
