// A restore continues above every revision that it can know of, and `--latest` does not pass over a newer backup.
import assert from "node:assert/strict";
import { copyFile, mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { createBackupEntry } from "../../../src/admin/backup/backup-directory.ts";
import { formatBackupMetrics } from "../../../src/admin/backup/metrics.ts";
import { conditionsPath } from "../../../src/platform/base/index.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import { EntryType } from "../../../src/raft/index.ts";
import { raiseEntryData } from "../../../src/store/apply/index.ts";
import { memberTools } from "../../../src/store/datadir/index.ts";
import { openWal } from "../../../src/store/wal/index.ts";
import { etcdutlOutput } from "../../bin/etcdutl/etcdutl.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { getText } from "../../support/get-text.ts";
import { hangTimeout } from "../../support/hosts/host.ts";
import { ServiceHost } from "../../support/hosts/service-host.ts";
import { ServiceManager } from "../../support/hosts/service-manager.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { createCopyCommand } from "./copy-command.ts";
import { BackupPlace } from "./etcdctl-backup.ts";
import { startMachines } from "./start-machines.ts";

async function restore(machine: ServiceHost, ...args: readonly string[]): Promise<number> {
  const { exit, stdout, stderr } = await machine.restore(...args);
  assert.equal(exit, 0, stdout + stderr);
  return (await machine.content()).revision;
}

test("a restore passes an earlier raise that only the stopped data, a backup or a copy shows", async (t) => {
  const { machines, place, services } = await startMachines(t, "m1");
  const [m1] = machines as [ServiceHost];
  await m1.put("a", "1");
  const backup = await place.backUp(m1.client);
  const from = ["--directory", place.path, "--revision=2"];
  const loseData = () => services.run("stop", "m1").then(() => rm(m1.dataDir, { recursive: true }));

  await t.test("the stopped data", async () => {
    await loseData();
    const peer = `http://${m1.peer}`;
    const member = ["--name=m1", `--initial-cluster=m1=${peer}`, `--initial-advertise-peer-urls=${peer}`];
    const raise = ["--bump-revision=999999998", "--mark-compacted"];
    await etcdutlOutput("snapshot", "restore", backup, "--data-dir", m1.dataDir, ...member, ...raise);
    await services.run("start", "m1");
    await m1.healthy();
    assert.equal(await m1.put("a", "2"), 1_000_000_001);
    await services.run("stop", "m1");
    const { stdout } = await m1.restore(...from, "--dry-run");
    assert.equal(await restore(m1, ...from), 2_000_000_000);
    assert.match(stdout, /^drops +what was written later$/m);
  });

  await t.test("a later backup, also if a file is restored", async () => {
    await loseData();
    await copyFile(backup, join(place.path, createBackupEntry(new Date(Date.now() + 2_000), 3_000_000_007).name));
    assert.equal(await restore(m1, backup, "--directory", place.path), 4_000_000_000);
  });

  await t.test("a copy, although this machine has the point", async () => {
    await loseData();
    const { program, kept } = await createCopyCommand(t);
    await writeFile(join(kept, createBackupEntry(new Date(), 5_000_000_000).name), "");
    await writeFile(m1.at("etcd-backup.conf"), `ETCD_BACKUP_COPY_TO=${program}\n`);
    assert.equal(await restore(m1, ...from), 6_000_000_000);
    assert.equal(await restore(m1, ...from), 6_000_000_000, "a repetition is not raised again");
    await loseData();
    await rm(program);
    assert.equal(await restore(m1, ...from), 4_000_000_000, "copies that cannot be listed do not prevent it");
  });
});

test("a restore passes a raise that a killed member has only in its WAL", async (t) => {
  const { machines, place, services } = await startMachines(t, "m1");
  const [m1] = machines as [ServiceHost];
  await m1.put("a", "1");
  const backup = await place.backUp(m1.client);
  await services.run("stop", "m1");
  const { disk, ...tools } = memberTools(fakeIo());
  const start = { index: 0, term: 0 };
  const { wal, entries, hardState } = await openWal(disk, { ...tools, dir: join(m1.dataDir, "member/wal"), start });
  const raise = { type: EntryType.normal, index: entries.length + 1, term: hardState.term, data: raiseEntryData };
  await wal.append({ entries: [raise], hardState }).finally(() => wal.close());
  assert.equal(await restore(m1, backup), 2_000_000_000);
});

test("a machine without data passes the revision of a member that still runs", async (t) => {
  const { machines, place, services } = await startMachines(t, "m1", "m2");
  const [m1, m2] = machines as [ServiceHost, ServiceHost];
  await m1.put("a", "1");
  const first = await place.backUp(m1.client);
  await m1.put("a", "2");
  const second = await place.backUp(m1.client);
  assert.deepEqual(await Promise.all(machines.map((one) => restore(one, second))), [1e9, 1e9]);
  await services.run("stop", "m1");
  await rm(m1.dataDir, { recursive: true });
  assert.equal(await restore(m1, first, `--initial-cluster=m1=http://${m1.peer}`), 2_000_000_000);
  assert.ok(m2.isRunning);
});

test("--latest fails if another member has a backup of a later run", async (t) => {
  const directory = await temporaryDirectory(t);
  const metricsFile = join(directory, "backup.prom");
  const hourMs = 3_600_000;
  const newest = { ...createBackupEntry(new Date(Date.now() - hourMs), 9), sizeBytes: 1 };
  const run = { isSuccess: true, endedAt: new Date(), durationMs: 1 };
  const state = { directory, kept: 1, isLastVerified: true, isCopied: true, newest, run };
  await writeFile(metricsFile, formatBackupMetrics(state));
  const services = await ServiceManager.start(t, directory);
  const env = { ETCD_BACKUP_METRICS_FILE: metricsFile };
  const machines = await ServiceHost.start(["m1", "m2"], { directory, services, env });
  const [m1, m2] = machines as [ServiceHost, ServiceHost];
  const isTold = async () => /backupAtMs/.test((await getText(`http://${m2.client}${conditionsPath}`))?.body ?? "");
  await eventually("m2 knows its backup", isTold, hangTimeout);
  const revision = await m1.put("a", "1");
  const backup = await (await BackupPlace.make(t)).backUp(m1.client);
  const plan = async (earlierMs: number, ...flags: string[]) => {
    const own = join(await temporaryDirectory(t), "backups");
    await mkdir(own);
    await copyFile(backup, join(own, createBackupEntry(new Date(newest.takenAtMs - earlierMs), revision).name));
    return m1.restore("--directory", own, "--dry-run", ...flags);
  };
  const refused = await plan(5 * hourMs, "--latest");
  assert.equal(refused.exit, 1);
  assert.match(refused.stderr, /m2 has a newer backup.*run the command there.*--revision 2/);
  assert.equal((await plan(5 * hourMs, "--revision=2")).exit, 0);
  assert.equal((await plan(5 * hourMs, "--latest", "--local")).exit, 0);
  assert.equal((await plan(hourMs / 6, "--latest")).exit, 0, "the daily backups are minutes apart");
  await services.run("stop", "m2");
  assert.equal((await plan(5 * hourMs, "--latest")).exit, 0);
});
