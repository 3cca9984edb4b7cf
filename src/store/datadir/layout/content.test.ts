import assert from "node:assert/strict";
import { chmod, mkdir, mkdtemp, rm, stat, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { PowerCut } from "../../../platform/host/testing/power-cut.ts";
import { prepareDataDir } from "./content.ts";

async function tempDirectory(t: TestContext): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "etcd-data-"));
  t.after(() => rm(directory, { recursive: true }));
  return directory;
}

test("a missing data directory is created with access only for its owner", async (t) => {
  const dataDir = join(await tempDirectory(t), "deep", "default.etcd");
  const report = await prepareDataDir(dataDir);
  assert.equal((await stat(dataDir)).mode & 0o777, 0o700);
  assert.deepEqual(report, {
    existed: false,
    looseMode: undefined,
    foreignNames: [],
    holds: "empty",
    notice: undefined,
  });
});

test("a new data directory survives a power cut, with the parents created for it", async (t) => {
  const directory = await tempDirectory(t);
  const power = await PowerCut.watch(t, directory);
  await prepareDataDir(join(directory, "deep", "default.etcd"));
  assert.deepEqual(power.left(), { "deep/default.etcd/": "" });
});

test("loose permissions are reported and not changed", async (t) => {
  const dataDir = await tempDirectory(t);
  await chmod(dataDir, 0o755);
  assert.equal((await prepareDataDir(dataDir)).looseMode, "755");
  assert.equal((await stat(dataDir)).mode & 0o777, 0o755);
});

test("foreign entries are listed; those of etcd and the lock are not", async (t) => {
  const dataDir = await tempDirectory(t);
  await mkdir(join(dataDir, "member", "store"), { recursive: true });
  for (const name of ["notes.txt", ".lock", "backup.db"]) await writeFile(join(dataDir, name), "");
  const report = await prepareDataDir(dataDir);
  assert.deepEqual(report.foreignNames, ["backup.db", "notes.txt"]);
  assert.equal(report.holds, "member");
  assert.equal(report.notice, undefined);
});

test("a directory of upstream etcd is described in one line", async (t) => {
  const dataDir = await tempDirectory(t);
  await mkdir(join(dataDir, "member", "snap"), { recursive: true });
  await writeFile(join(dataDir, "member", "snap", "db"), "");
  const report = await prepareDataDir(dataDir);
  assert.equal(report.holds, "upstream");
  assert.match(report.notice!, /holds a member of upstream etcd: .*member\/snap\/db$/);
});

test("a member that cannot be read is not mistaken for a missing one", async (t) => {
  const dataDir = await tempDirectory(t);
  await symlink("member", join(dataDir, "member"));
  await assert.rejects(prepareDataDir(dataDir), /Cannot use data directory .*ELOOP/);
});

test("a path that is not a directory is rejected, and the error names its setting", async (t) => {
  const path = join(await tempDirectory(t), "file");
  await writeFile(path, "");
  await assert.rejects(prepareDataDir(path), /Cannot use data directory .* \(--data-dir\)/);
});
