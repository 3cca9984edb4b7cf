import assert from "node:assert/strict";
import { mkdir, mkdtemp, rm, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { makeSnapshotStub } from "../backup/testing/snapshot-stub.ts";
import { examineBackups, findInstance } from "./examine-backups.ts";

const now = new Date("2030-06-15T12:00:00Z");

async function place(t: TestContext): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "etcdctl-doctor-"));
  t.after(() => rm(directory, { recursive: true }));
  return directory;
}

async function fileOf(directory: string, name: string, writtenAt: string, content?: string | Buffer): Promise<string> {
  const path = join(directory, name);
  await writeFile(path, content ?? (name.endsWith(".db") ? makeSnapshotStub() : ""));
  await utimes(path, new Date(writtenAt), new Date(writtenAt));
  return path;
}

async function describe(path: string, serviceDirectory: string): Promise<string> {
  const { severity, text } = (await examineBackups({ path, serviceDirectory }, now))[0]!;
  return `${severity}: ${text}`;
}

test("without a path the service's backups are checked, if it exists on this machine", async (t) => {
  const directory = await place(t);
  const serviceDirectory = join(directory, "default");
  assert.equal(await describe("", serviceDirectory), "note: none found on this machine");
  const onProxy = () => examineBackups({ path: "", serviceDirectory, hasProxy: true }, now);
  assert.deepEqual(await onProxy(), []);
  await mkdir(serviceDirectory);
  assert.equal((await onProxy())[0]?.code, "backup-missing", "a proxy's machine may take backups too");
  assert.equal(await describe("", serviceDirectory), `problem: there is no snapshot file at ${serviceDirectory}`);
  const name = "etcd-2030-06-15T021503Z-r2.db";
  const path = await fileOf(serviceDirectory, name, "2030-06-15T02:15:09Z");
  await fileOf(serviceDirectory, ".etcd-backup-lock", "2030-06-15T11:59:00Z");
  await fileOf(serviceDirectory, name.replace(".db", ".0000000000000003.changes"), "2030-06-15T11:59:00Z");
  await mkdir(join(serviceDirectory, ".etcd-backup-in-progress"));
  assert.equal(await describe("", serviceDirectory), `fine: the newest, ${path}, is 9 hours old`);
  assert.equal(await describe(path, directory), `fine: the newest, ${path}, is 9 hours old`);
  await utimes(path, new Date("2030-06-14T02:15:09Z"), new Date("2030-06-14T02:15:09Z"));
  assert.equal(await describe("", serviceDirectory), `warning: the newest, ${path}, is 33 hours old`);
});

test("a file that was never verified does not count, and does not hide the age of the last backup", async (t) => {
  const directory = await place(t);
  const codes = async (path = directory) => (await examineBackups({ path }, now)).map(({ code }) => code);
  const other = await fileOf(directory, "snapshot.db", "2030-06-15T11:00:00Z");
  assert.deepEqual([await codes(), await codes(other)], [["backup-unverified"], ["backup-unverified"]]);
  await fileOf(directory, "etcd-2030-06-13T000000Z-r2.db", "2030-06-13T00:00:00Z");
  assert.deepEqual(await codes(), ["backup-stale", "backup-unverified"]);
  await fileOf(directory, "etcd-2030-06-15T000000Z-r2.db", "2030-06-15T00:00:00Z");
  assert.deepEqual(await codes(), ["backup-recent"]);
  await fileOf(directory, "etcd-2030-06-15T000000Z-r2.unverified", "2030-06-15T00:00:00Z");
  await rm(other);
  assert.deepEqual(await codes(), ["backup-stale", "backup-unverified"]);
});

test("a truncated backup, or a file that only has the name of a snapshot, is not fine", async (t) => {
  const directory = await place(t);
  await fileOf(directory, "etcd-2030-06-15T000000Z-r2.db", "2030-06-15T00:00:00Z");
  const name = "etcd-2030-06-15T010000Z-r3.db";
  for (const bytes of [0, 63, 544, 1_024, 1_055]) {
    const path = await fileOf(directory, name, "2030-06-15T01:00:00Z", makeSnapshotStub().subarray(0, bytes));
    const reason = bytes < 64 ? "it is not a snapshot of etcd" : `it is truncated to ${bytes} of 1056 bytes`;
    for (const given of [directory, path]) {
      assert.equal(await describe(given, ""), `warning: the newest, ${path}, is not verified: ${reason}`);
    }
  }
  await fileOf(directory, name, "2030-06-15T01:00:00Z");
  await fileOf(directory, "README", "2030-06-15T02:00:00Z", "text");
  assert.match(await describe(directory, ""), /^fine: .*-r3.db/);
  await fileOf(directory, "nightly.db", "2030-06-15T03:00:00Z", "text".repeat(100));
  assert.match(await describe(directory, ""), /^warning: .*nightly.db, is not verified: it is not a snapshot/);
});

test("a member should have backups, and has an hour for the first", async (t) => {
  const root = await place(t);
  const examine = async (hasMember: boolean) =>
    (await examineBackups({ path: "", serviceDirectory: join(root, "none"), hasMember, root }, now))[0]!.code;
  assert.deepEqual([await examine(false), await examine(true)], ["backup-not-configured", "backup-not-enabled"]);
  const timers = join(root, "etc/systemd/system/timers.target.wants");
  await mkdir(timers, { recursive: true });
  await fileOf(timers, "etcd-backup.timer", "2030-06-15T11:00:01Z");
  assert.equal(await examine(true), "backup-pending");
  await fileOf(timers, "etcd-backup.timer", "2030-06-15T11:00:00Z");
  assert.equal(await examine(true), "backup-missing");
});

test("the age of unreadable backups is unknown", async (t) => {
  const directory = await place(t);
  // A name that is too long causes an error other than "missing", even for root, who may read everything.
  const path = join(directory, "x".repeat(300));
  assert.match(await describe(path, directory), /^note: their age is unknown: ENAMETOOLONG/);
});

test("a backup from the future is reported until the next one is made", async (t) => {
  const directory = await place(t);
  await fileOf(directory, "etcd-2031-06-15T000000Z-r2.db", "2031-06-15T00:00:00Z");
  assert.match(await describe(directory, ""), /^warning: .* is dated 2031-06-15T00:00:00.000Z, which is in the future/);
  await fileOf(directory, "etcd-2031-06-15T000001Z-r3.db", "2030-06-15T10:00:00Z");
  assert.match(await describe(directory, ""), /^fine: .*-r3.db, is 2 hours old/);
});

test("remedies name the units of the member's instance", () => {
  assert.deepEqual(["/var/lib/etcd-backup/default/", "/var/lib/etcd-backup/b", "/srv/b"].map(findInstance), [
    "",
    "@b",
    "",
  ]);
});
