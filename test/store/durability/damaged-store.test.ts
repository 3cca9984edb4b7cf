// The store is a copy of what WAL and snapshots hold: a member with a complete WAL can always rebuild it.
import assert from "node:assert/strict";
import { readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { copyOf, restartTwice, type StoppedMember, stoppedMember } from "./stopped-member.ts";

const writes = 40;
const storeDir = "member/store";

/** Its WAL has every entry. */
let withWholeLog: StoppedMember;
/** A start reads its WAL from a snapshot on. */
let withSnapshots: StoppedMember;

before(async () => {
  [withWholeLog, withSnapshots] = await Promise.all([
    stoppedMember({ writes, settled: true }),
    stoppedMember({ writes, settled: true, args: ["--snapshot-count", "10"] }),
  ]);
});

after(() => Promise.all([withWholeLog, withSnapshots].map((m) => m?.remove())));

/** Makes LevelDB reject the store. */
async function withoutManifest(dataDir: string): Promise<void> {
  const store = join(dataDir, storeDir);
  await writeFile(join(store, "000900.ldb"), "a table");
  for (const name of await readdir(store)) {
    if (name.startsWith("MANIFEST-")) await writeFile(join(store, name), "damaged");
  }
}

const damages: Record<string, (dataDir: string) => Promise<void>> = {
  "without a valid manifest": withoutManifest,
  "that is gone": (dataDir) => rm(join(dataDir, storeDir), { recursive: true }),
};

for (const [what, damage] of Object.entries(damages)) {
  test(`a store ${what} is rebuilt from a complete WAL`, async () => {
    const dataDir = copyOf(withWholeLog, what.replaceAll(" ", "-"));
    await damage(dataDir);
    const { found } = await restartTwice(dataDir);
    assert.deepEqual(found, withWholeLog.written);
    const names = await readdir(join(dataDir, "member"));
    const evidence = damage === withoutManifest ? ["REPAIRS", "STATE", "STATE.copy", "store.damaged"] : [];
    assert.deepEqual(names.sort(), ["snap", "store", "wal", ...evidence].sort());
  });
}

test("a store is also rebuilt from the entries before the WAL's snapshot", async () => {
  const dataDir = copyOf(withSnapshots, "alone");
  await withoutManifest(dataDir);
  assert.deepEqual((await restartTwice(dataDir)).found, withSnapshots.written);
});
