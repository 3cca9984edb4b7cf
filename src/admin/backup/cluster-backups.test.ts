import assert from "node:assert/strict";
import { mkdir, mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { type System, system, withSystem } from "../system.ts";
import {
  defaultBackups,
  type PortableBackups,
  planBackupSetup,
  readPortableBackups,
  validatePortableBackups,
  withBackupChanges,
} from "./cluster-backups.ts";

const settingsFile = "/etc/etcd/etcd.conf";
const credentials = "aws_access_key_id = id\naws_secret_access_key = secret\n";
const to = "https://s3.test/bucket/etcd";

async function createMachine(t: TestContext) {
  const root = await mkdtemp(join(tmpdir(), "cluster-backups-"));
  t.after(() => rm(root, { recursive: true }));
  const state = { load: "loaded", isEnabled: false, isActive: false, isMemberUp: true, failing: "" };
  const calls: string[] = [];
  const fake: System = {
    ...system(),
    async capture(_, args) {
      const isActive = args.at(-1)!.endsWith(".timer") ? state.isActive : state.isMemberUp;
      const stdout = `LoadState=${state.load}\nUnitFileState=${state.isEnabled ? "en" : "dis"}abled\nActiveState=${isActive ? "" : "in"}active\n`;
      return { exitCode: 0, stdout, stderr: "" };
    },
    async runChild([, ...args]) {
      if (args[0] === state.failing) throw new Error("interrupted");
      calls.push(args.join(" "));
      if (args[0] === "enable") state.isEnabled = true;
      else if (/^etcd-backup(@.+)?\.timer$/.test(args[1]!)) state.isActive = args[0] === "start";
      return { kind: "succeeded" };
    },
  };
  return {
    state,
    path: (path: string) => join(root, path),
    async write(path: string, text: string) {
      await mkdir(dirname(join(root, path)), { recursive: true });
      await writeFile(join(root, path), text);
      return join(root, path);
    },
    read: () => withSystem(fake, () => readPortableBackups(settingsFile, { root })),
    /** @returns the calls of systemctl, or undefined if there was nothing to do */
    setUp: (backups: PortableBackups, file = settingsFile) =>
      withSystem(fake, async () => {
        const steps = await planBackupSetup(backups, { settingsFile: file, env: {}, root });
        for (const step of steps) await step.run();
        return steps.length === 0 ? undefined : calls.splice(0);
      }),
  };
}

test("the default enables the timer once, takes the first backup, and keeps the operator's settings", async (t) => {
  const machine = await createMachine(t);
  assert.equal(await machine.read(), undefined);
  await machine.write("/etc/etcd/backup.conf", "ETCD_BACKUP_KEEP=3\n");
  assert.deepEqual(await machine.setUp(defaultBackups), [
    "enable etcd-backup.timer",
    "start --no-block etcd-backup.service",
    "start etcd-backup.timer",
  ]);
  assert.equal(await machine.setUp(defaultBackups), undefined);
  assert.deepEqual(await machine.read(), { isEnabled: true, variables: { ETCD_BACKUP_KEEP: "3" } });
});

test("the first backup of a member that does not run is left to the retry timer", async (t) => {
  const machine = await createMachine(t);
  machine.state.isMemberUp = false;
  assert.deepEqual(await machine.setUp(defaultBackups, "/etc/etcd/m2.conf"), [
    "enable etcd-backup@m2.timer",
    "start --no-block etcd-backup-retry@m2.timer",
    "start etcd-backup@m2.timer",
  ]);
});

test("another machine gets the shared settings and the credentials, but not the paths", async (t) => {
  const [m1, m2] = [await createMachine(t), await createMachine(t)];
  const conf = `ETCD_BACKUP_DIRECTORY=/mnt\nETCDCTL_PASSWORD=x\nETCD_BACKUP_COPY_TO=${to}\nETCD_BACKUP_COPY_CREDENTIALS=`;
  await m1.write("/etc/etcd/backup.conf", conf + (await m1.write("/keys", credentials)));
  await m1.setUp(defaultBackups);
  const backups = JSON.parse(JSON.stringify(await m1.read()));
  assert.deepEqual(backups, { isEnabled: true, variables: { ETCD_BACKUP_COPY_TO: to }, credentials });
  assert.equal(validatePortableBackups(backups), undefined);
  assert.equal(await m1.setUp(backups), undefined);
  await m2.setUp(backups);
  assert.deepEqual(await m2.read(), backups);
  assert.equal((await stat(m2.path("/etc/etcd/backup-credentials"))).mode & 0o777, 0o600);
  assert.equal(await m2.setUp(backups), undefined);
});

test("a change restarts the recorder, also after an interruption, and an empty value unsets", async (t) => {
  const machine = await createMachine(t);
  await machine.setUp(await withBackupChanges(undefined, { ETCD_BACKUP_KEEP: "3" }));
  const changed = await withBackupChanges(await machine.read(), {
    ETCD_BACKUP_KEEP: "",
    ETCD_BACKUP_CONTINUOUS: "yes",
  });
  machine.state.failing = "enable";
  await assert.rejects(machine.setUp(changed), /interrupted/);
  machine.state.failing = "";
  const calls = (await machine.setUp(changed))!;
  assert.equal(calls[0], "stop etcd-backup.timer etcd-backup-changes.service");
  assert.equal(calls.at(-1), "start etcd-backup.timer");
  const text = await readFile(machine.path("/etc/etcd/backup.conf"), "utf8");
  assert.equal(text, "#ETCD_BACKUP_KEEP=3\nETCD_BACKUP_CONTINUOUS=yes\n");
});

test("no timer is enabled that is missing, masked or the operator's, or for a file that no unit reads", async (t) => {
  const machine = await createMachine(t);
  assert.equal(await machine.setUp(defaultBackups, "/srv/m1.conf"), undefined);
  assert.equal(await machine.setUp({ isEnabled: false, variables: {} }), undefined);
  for (machine.state.load of ["not-found", "masked"]) assert.equal(await machine.setUp(defaultBackups), undefined);
  machine.state.load = "loaded";
  await machine.write("/usr/lib/systemd/system/etcd-backup.service", "Description=(etcd-appliance)");
  await machine.write("/etc/systemd/system/etcd-backup.service", "Description=mine");
  assert.equal(await machine.setUp(defaultBackups), undefined);
});

test("changes that the backup service would reject are rejected", async (t) => {
  const machine = await createMachine(t);
  const keys = await machine.write("/keys", credentials);
  const valid = { KEEP: "0", KEEP_AT_LEAST: "1", KEEP_FOR: "720h", COPY_TO: to, COPY_CREDENTIALS: keys };
  const change = (values: object) =>
    withBackupChanges(undefined, Object.fromEntries(Object.entries(values).map(([k, v]) => [`ETCD_BACKUP_${k}`, v])));
  const backups = await change(valid);
  assert.equal(backups.credentials, credentials);
  assert.equal((await withBackupChanges(backups, { ETCD_BACKUP_COPY_CREDENTIALS: "" })).credentials, undefined);
  for (const [values, message] of [
    [{ KEEP: "-1" }, /ETCD_BACKUP_KEEP must be a number/],
    [{ KEEP_AT_LEAST: "0" }, /at least 1/],
    [{ KEEP_FOR: "30d" }, /a duration/],
    [{ CONTINUOUS: "true" }, /yes or no/],
    [{ COPY_TO: "s3://bucket" }, /ETCD_BACKUP_COPY_TO must be/],
    [{ ENCRYPT_TO: "age1typo" }, /age/],
    [{ DIRECTORY: "/mnt" }, /not a backup setting that members share/],
    [{ COPY_REGION: "a\nb" }, /one line/],
    [{ COPY_CREDENTIALS: machine.path("/missing") }, /cannot read/],
    [{ COPY_CREDENTIALS: await machine.write("/empty", "") }, /aws_access_key_id is missing/],
    [{ COPY_CACERT: keys }, /certificate/],
  ] as const) {
    await assert.rejects(change(values), { name: "AdminError", message });
  }
  for (const value of [
    null,
    {},
    { ...defaultBackups, credentials: 1 },
    { isEnabled: true, variables: { PATH: "/" } },
  ]) {
    assert.notEqual(validatePortableBackups(value), undefined);
  }
});
