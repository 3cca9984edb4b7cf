import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { temporaryDirectory } from "../../../test/support/temporary-directory.ts";
import { BackupRunningError, createBackupEntry } from "./backup-directory.ts";
import { InterimBackups } from "./interim-backups.ts";
import { backupRetryMsMax } from "./limits.ts";
import type { BackupOptions } from "./make-backup.ts";

/** The snapshot is empty, so the cluster's users always differ from it. Every backup fails with `error`. */
async function setUp(t: TestContext, error: Error) {
  const directory = await temporaryDirectory(t);
  const followed = createBackupEntry(new Date(0), 1);
  await writeFile(join(directory, followed.name), "");
  let nowMs = 0;
  const options = {
    settings: { directory },
    clock: { nowMs: () => nowMs, date: () => new Date(nowMs) },
    reporter: { info() {}, warn() {} },
    signal: new AbortController().signal,
  };
  const save = t.mock.fn(() => Promise.reject(error));
  const backups = new InterimBackups(options as unknown as BackupOptions, save);
  return async function countAttemptsAfter(ms: number): Promise<number> {
    nowMs += ms;
    backups.check({ isEnabled: true, revision: 2 }, followed);
    await backups.waitUntilIdle();
    return save.mock.callCount();
  };
}

test("a failed interim backup is repeated after a pause, which has a limit", async (t) => {
  const countAttemptsAfter = await setUp(t, new Error("disk full"));
  assert.deepEqual([await countAttemptsAfter(0), await countAttemptsAfter(1)], [1, 1]);
  for (let count = 2; count <= 12; count++) assert.equal(await countAttemptsAfter(backupRetryMsMax), count);
});

test("an interim backup that has met another backup is repeated at the next check", async (t) => {
  const countAttemptsAfter = await setUp(t, new BackupRunningError("/backups"));
  assert.deepEqual([await countAttemptsAfter(0), await countAttemptsAfter(0)], [1, 2]);
});
