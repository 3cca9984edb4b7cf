// Goal: doctor's remedies work as printed. These are the ones for space and backups that need only one member.
import assert from "node:assert/strict";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { examineBackups } from "../../src/admin/doctor/examine-backups.ts";
import { install } from "./installation.ts";
import { findCommand } from "./terminal.ts";

const copyScript = `#!/bin/sh
cd "$(dirname "$0")"
if [ -e bucket-fails ]; then echo 'access denied' >&2; exit 1; fi
mkdir -p bucket
case $1 in
put) cp "$2" "bucket/$3" ;;
list) ls bucket ;;
get) cp "bucket/$2" "$3" ;;
esac
`;

test("remedies on a single member", async (t) => {
  const { site, m1, row } = await install(t, { size: 1, initFlags: ["ETCD_QUOTA_BACKEND_BYTES=1048576"] });
  const { host } = m1;
  const backups = { flags: ["--backup", host.at("backups")] };

  await row("database-near-quota", async () => {
    for (let n = 0; n < 9; n++) await host.ctl("put", "key", "x".repeat(100_000));
    const found = await m1.awaitFinding("database-near-quota");
    const [, revision] = /"Revision" : (\d+)/.exec(await found.run("etcdctl endpoint status"))!;
    await found.run("etcdctl compaction", { fill: { "<revision>": revision! } });
    await found.awaitGone();
  });

  await row("backup-not-configured", async () => {
    // The command has no flag for the directory of the service, which is outside the test's.
    const examine = () => examineBackups({ path: "", serviceDirectory: host.at("backups") }, new Date());
    const [finding] = await examine();
    assert.equal(finding!.code, "backup-not-configured");
    await m1.type(findCommand(finding!, "systemctl"));
    assert.partialDeepStrictEqual(await examine(), [{ code: "backup-recent" }]);
  });

  const timers = host.at("etc/systemd/system/timers.target.wants");
  for (const code of ["backup-not-enabled", "backup-pending"] as const) {
    await row(code, async () => {
      rmSync(host.at("backups"), { recursive: true });
      mkdirSync(timers, { recursive: true });
      if (code === "backup-pending") writeFileSync(`${timers}/etcd-backup.timer`, "");
      const check = { path: "", serviceDirectory: host.at("backups"), hasMember: true, root: host.at("") };
      const [finding] = await examineBackups(check, new Date());
      assert.equal(finding!.code, code);
      await m1.type(findCommand(finding!, "systemctl"));
      assert.partialDeepStrictEqual(await examineBackups(check, new Date()), [{ code: "backup-recent" }]);
    });
  }

  await row("backup-missing", async () => {
    for (const begin of ["systemctl", "etcdctl"]) {
      rmSync(host.at("backups"), { recursive: true });
      const found = await m1.awaitFinding("backup-missing", backups);
      await found.run(begin);
      await found.awaitGone();
    }
  });

  await row("backup-stale", async () => {
    site.advanceClock(2);
    const found = await m1.awaitFinding("backup-stale", backups);
    await found.run("systemctl");
    await found.awaitGone();
  });

  await row("recorder-stopped", async () => {
    writeFileSync(host.at("copy"), copyScript, { mode: 0o755 });
    Object.assign(m1.backupSettings, { ETCD_BACKUP_CONTINUOUS: "yes", ETCD_BACKUP_COPY_TO: host.at("copy") });
    await m1.type("etcdctl backup");
    const found = await m1.awaitFinding("recorder-stopped", backups);
    await found.run("systemctl");
    await found.awaitGone();
  });

  await row("recorder-copy-failed", async () => {
    await m1.type("systemctl stop etcd-backup-changes");
    writeFileSync(host.at("bucket-fails"), "");
    await host.ctl("put", "key", "recorded");
    await m1.type("systemctl start etcd-backup-changes");
    const found = await m1.awaitFinding("recorder-copy-failed", backups);
    rmSync(host.at("bucket-fails"));
    await found.run("systemctl");
    await found.awaitGone();
  });

  await row("recorder-stopped, after continuous backup was turned off", async () => {
    await m1.type("systemctl stop etcd-backup-changes");
    m1.backupSettings.ETCD_BACKUP_CONTINUOUS = "no";
    const found = await m1.awaitFinding("recorder-stopped", { ...backups, says: /the next backup clears this/ });
    await m1.type("systemctl start etcd-backup");
    await found.awaitGone();
  });
});
