// Doctor on a machine without backups knows the cluster's newest one.
// @weight core
import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { createBackupEntry } from "../../../src/admin/backup/backup-directory.ts";
import { formatBackupMetrics } from "../../../src/admin/backup/metrics.ts";
import { reservePort } from "../../../src/platform/base/testing/reserve-port.ts";
import { loopbackHost } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { Host, hangTimeout } from "../../support/hosts/host.ts";
import { ownCommand } from "../../support/own-command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

test("a member tells doctor when the newest verified backup of its machine was taken", async (t) => {
  const directory = await temporaryDirectory(t);
  const env = { ETCD_BACKUP_METRICS_FILE: join(directory, "backup.prom") };
  const newest = { ...createBackupEntry(new Date(Date.now() - 5.5 * 3_600_000), 1), sizeBytes: 1 };
  const run = { isSuccess: false, endedAt: new Date(), durationMs: 1 };
  const state = { directory, kept: 1, isLastVerified: false, isCopied: true, newest, run };
  await writeFile(env.ETCD_BACKUP_METRICS_FILE, formatBackupMetrics(state));
  const ports = { client: await reservePort(), peer: await reservePort() };
  const host = new Host({
    name: "m1",
    address: loopbackHost,
    ports,
    directory,
    installation: { command: ownCommand, env },
  });
  const flags = ["--tls=false", "--cluster", `m1=${loopbackHost}`, "--name=m1", "--data-dir", host.at("data")];
  assert.equal((await host.tryCtl(["init", ...flags, ...host.portFlags])).exit, 0);
  host.start();
  t.after(() => host.stop());
  const doctor = async () => (await host.tryCtl(["doctor", "--backup", host.at("backups")])).stdout;
  const isTold = async () => /the cluster's newest verified one, on m1, is 5 hours old/.test(await doctor());
  await eventually("doctor knows the backup", isTold, hangTimeout);
  assert.equal((await host.tryCtl(["backup", "--directory", host.at("backups"), ...host.plainFlags])).exit, 0);
  assert.doesNotMatch(await doctor(), /the cluster's newest/);
});
