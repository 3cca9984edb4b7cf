// The service, its timer and its settings, as installed.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { backupVariable } from "../../../src/admin/backup/settings.ts";
import { backupFlags } from "../../../src/bin/etcdctl/backup-flags.ts";
import { globalFlags } from "../../../src/bin/etcdctl/global-flags.ts";
import { formatDefault } from "../../../src/platform/cli/flag.ts";
import { skipOutsideCi } from "../../support/skip.ts";

const root = join(import.meta.dirname, "../../..");
const pathOf = (unit: string): string => join(root, "systemd", unit);

/** Active lines, without comments. */
const linesOf = (unit: string): string[] =>
  readFileSync(pathOf(unit), "utf8")
    .split("\n")
    .filter((line) => line !== "" && !line.startsWith("#"));

test("backups of a further member differ only in its name and its files", () => {
  const differing = (unit: string, other: string): string[] => {
    const others = linesOf(other);
    return linesOf(unit).filter((line) => !others.includes(line));
  };
  assert.deepEqual(differing("etcd-backup@.service", "etcd-backup.service"), [
    "Description=Verified backup of etcd (etcd-appliance), member %i",
    "Wants=network-online.target etcd-backup-changes@%i.service",
    "After=network-online.target etcd@%i.service",
    "OnFailure=etcd-backup-retry@%i.timer",
    "Environment=ETCD_BACKUP_DIRECTORY=/var/lib/etcd-backup/%i",
    "Environment=ETCD_BACKUP_METRICS_FILE=/var/cache/etcd-backup/etcd_backup_%i.prom",
    "Environment=ETCD_BACKUP_MEMBER_FILE=/etc/etcd/%i.conf",
    "EnvironmentFile=-/etc/etcd/%i.conf",
    "EnvironmentFile=-/etc/etcd/%i-backup.conf",
    "Environment=SETTINGS_FILES=/etc/etcd/%i-backup.conf",
    "Slice=system.slice",
    "StateDirectory=etcd-backup etcd-backup/%i",
  ]);
  assert.equal(differing("etcd-backup.service", "etcd-backup@.service").length, 12);
  assert.deepEqual(differing("etcd-backup-retry@.timer", "etcd-backup-retry.timer"), [
    "Description=Retry of a failed backup of etcd (etcd-appliance), member %i",
    "Conflicts=etcd-backup@%i.service",
    "PartOf=etcd-backup@%i.timer",
    "Unit=etcd-backup@%i.service",
  ]);
  assert.deepEqual(differing("etcd-backup@.timer", "etcd-backup.timer"), [
    "Description=Daily backup of etcd (etcd-appliance), member %i",
    "Wants=etcd-backup-changes@%i.service",
  ]);
  assert.deepEqual(differing("etcd-backup-changes@.service", "etcd-backup-changes.service"), [
    "Description=Continuous backup of etcd (etcd-appliance), member %i",
    "After=network-online.target etcd@%i.service etcd-backup@%i.service",
    "PartOf=etcd-backup@%i.timer",
    "Environment=ETCD_BACKUP_DIRECTORY=/var/lib/etcd-backup/%i",
    "Environment=ETCD_BACKUP_METRICS_FILE=/var/cache/etcd-backup/etcd_backup_%i.prom",
    "Environment=ETCD_BACKUP_MEMBER_FILE=/etc/etcd/%i.conf",
    "EnvironmentFile=-/etc/etcd/%i.conf",
    "EnvironmentFile=-/etc/etcd/%i-backup.conf",
    "Environment=SETTINGS_FILES=/etc/etcd/%i-backup.conf",
    "Slice=system.slice",
    "StateDirectory=etcd-backup etcd-backup/%i",
  ]);
});

test("the service is sandboxed like that of the member", () => {
  const closing = (unit: string): string[] =>
    linesOf(unit).filter((line) =>
      /^(Protect|Private|Restrict|SystemCall|NoNew|Lock|RemoveIPC|Capability|Ambient|UMask|User|Group)/.test(line),
    );
  for (const unit of ["etcd-backup.service", "etcd-backup-changes.service"])
    assert.deepEqual(closing(unit).sort(), closing("etcd.service").sort(), unit);
});

test("the timer runs daily, catches up on missed runs, and alone can be enabled", () => {
  const lines = linesOf("etcd-backup.timer");
  for (const line of ["OnCalendar=daily", "Persistent=true", "WantedBy=timers.target"])
    assert.ok(lines.includes(line), line);
  assert.ok(!linesOf("etcd-backup.service").includes("[Install]"));
});

test("no start rate limit can end the retries of a backup or the restarts of the recorder", () => {
  for (const name of ["etcd-backup", "etcd-backup@", "etcd-backup-changes", "etcd-backup-changes@"]) {
    assert.ok(linesOf(`${name}.service`).includes("StartLimitIntervalSec=0"), name);
  }
});

test("the recorder's command ends with success unless continuous backup is on, without ExecCondition=", () => {
  const lines = linesOf("etcd-backup-changes.service");
  const commands = lines.filter((line) => line.startsWith("Exec"));
  assert.equal(commands.length, 1);
  const script = /^ExecStart=\/bin\/sh -c '(.*)'$/.exec(commands[0]!)![1]!;
  const start = (env: NodeJS.ProcessEnv) => {
    const args = ["-c", script.replaceAll("$$", "$").replace("exec /usr/bin/etcdctl", "exec /bin/echo")];
    const { status, stdout } = spawnSync("/bin/sh", args, { env, encoding: "utf8" });
    return [status, stdout];
  };
  assert.deepEqual(start({ ETCD_BACKUP_CONTINUOUS: "yes" }), [0, "backup --follow\n"]);
  for (const env of [{}, { ETCD_BACKUP_CONTINUOUS: "no" }]) assert.deepEqual(start(env), [0, ""]);
  assert.ok(lines.includes("Restart=on-failure"));
});

test("systemd accepts the units", (t) => {
  if (!existsSync("/usr/bin/systemd-analyze"))
    return skipOutsideCi(t, "systemd-analyze is missing: apt-get install systemd");
  for (const unit of [
    "etcd-backup.service",
    "etcd-backup.timer",
    "etcd-backup-retry.timer",
    "etcd-backup-changes.service",
  ]) {
    const { stderr } = spawnSync("systemd-analyze", ["verify", "--man=no", pathOf(unit)], { encoding: "utf8" });
    // Programs are installed by the package, not by a checkout.
    const complaints = stderr
      .split("\n")
      .filter((line) => line !== "" && !/\/usr\/bin\/etcd(ctl)? is not executable/.test(line));
    assert.deepEqual(complaints, [], unit);
  }
  // In tenths, as for the member.
  for (const unit of [
    "etcd-backup.service",
    "etcd-backup@.service",
    "etcd-backup-changes.service",
    "etcd-backup-changes@.service",
  ]) {
    const args = ["security", "--offline=true", "--threshold=15", "--no-pager", pathOf(unit)];
    const { status, stdout, stderr } = spawnSync("systemd-analyze", args, { encoding: "utf8" });
    assert.equal(status, 0, stdout + stderr);
  }
});

test("the installed settings list every one, in a comment and with its default", () => {
  const conf = readFileSync(join(root, "etc/backup.conf"), "utf8");
  const settings = new Map([...conf.matchAll(/^#([A-Z_]+)=(.*)$/gm)].map(([, name, value]) => [name!, value!]));
  assert.ok(conf.split("\n").every((line) => line === "" || line.startsWith("#")));
  const byService = linesOf("etcd-backup.service").flatMap(
    (line) => /^Environment=(ETCD_BACKUP_\w+)=(.*)$/.exec(line)?.slice(1) ?? [],
  );
  for (const flag of backupFlags) {
    const variable = backupVariable(flag.name);
    const at = byService.indexOf(variable);
    const value = at === -1 ? formatDefault(flag) : byService[at + 1];
    // For ages and for what has no default there is an example instead.
    const isExample = flag.name === "keep-for" || value === "";
    if (!isExample) assert.equal(settings.get(variable), value, variable);
    assert.ok(settings.has(variable), variable);
    settings.delete(variable);
  }
  for (const name of settings.keys()) {
    const flag = name.replace("ETCDCTL_", "").toLowerCase().replaceAll("_", "-");
    assert.ok(
      globalFlags.some((known) => known.name === flag),
      name,
    );
  }
});
