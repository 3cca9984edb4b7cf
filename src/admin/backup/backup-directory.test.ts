import assert from "node:assert/strict";
import { mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { PowerCut } from "../../platform/host/testing/power-cut.ts";
import { createBackupEntry, openBackupDirectory } from "./backup-directory.ts";

/** As after a download: the bytes are on disk. */
async function save(path: string, text: string): Promise<void> {
  const file = await open(path, "w");
  await file.writeFile(text);
  await file.sync();
  await file.close();
}

test("power cuts lose no accepted backup, and bring back no removed one", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), "backup-directory-"));
  t.after(() => rm(folder, { recursive: true }));
  const power = await PowerCut.watch(t, folder);
  const backupsLeft = () => Object.entries(power.left()).filter(([name]) => name.startsWith("new/parents/etcd-"));
  const directory = await openBackupDirectory(join(folder, "new", "parents/"));
  const [old, next] = [1, 2].map((n) => createBackupEntry(new Date(`2030-06-15T02:15:0${n}Z`), n));
  await save(directory.unverified, "old");
  await directory.accept(old!, { takenAt: new Date() });
  assert.deepEqual(backupsLeft(), [[`new/parents/${old!.name}`, "old"]]);
  power.atEveryStep(() => assert.notDeepEqual(backupsLeft(), []));
  await save(directory.unverified, "next");
  await directory.accept(next!, { takenAt: new Date() });
  await directory.remove(old!);
  await directory.close();
  assert.deepEqual(backupsLeft(), [[`new/parents/${next!.name}`, "next"]]);
});

test("the lock is held until the directory is closed", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), "backup-directory-"));
  t.after(() => rm(folder, { recursive: true }));
  const directory = await openBackupDirectory(folder);
  await assert.rejects(openBackupDirectory(folder), /another backup into .* is running/);
  await directory.close();
  await (await openBackupDirectory(folder)).close();
});
