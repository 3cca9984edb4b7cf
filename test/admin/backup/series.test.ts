// Several machines, and several clusters, with one place for their copies.
import assert from "node:assert/strict";
import { readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { createBackupEntry } from "../../../src/admin/backup/backup-directory.ts";
import type { RestoreTarget } from "../../../src/admin/backup/recorded.ts";
import { writeClusterState } from "../../../src/admin/backup/state-files.ts";
import { findPoint } from "../../../src/admin/restore/find-point.ts";
import { runEtcdctl } from "../../../src/bin/etcdctl/index.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import { createBucketSite, stem } from "./bucket-site.ts";
import { createCopyCommand } from "./copy-command.ts";
import { S3Server } from "./s3-server.ts";

/** Unless told otherwise, all machines have a backup of the same name. */
async function createMachine(
  t: TestContext,
  to: string,
  { name = "m1", clusterId = "a1", firstStem = stem, isEncrypted = false } = {},
) {
  const site = await createBucketSite(t, { to, isEncrypted, memberName: name, firstStem });
  const setCluster = (id: string) =>
    writeClusterState(site.directory, {
      view: { clusterId: id, members: [] },
      ...{ configured: [], backup: `${firstStem}.db`, historySinceMs: 0, isContinuous: true },
    });
  await setCluster(clusterId);
  const recordAll = async (...revisions: number[]) => {
    for (const revision of revisions) await site.record(revision);
    await site.copyAnew();
  };
  const find = (target: RestoreTarget = { kind: "latest" }) => findPoint(site.lookup, target);
  return { ...site, setCluster, recordAll, find };
}

async function startBucket(t: TestContext) {
  const s3 = await S3Server.start(t);
  return { s3, to: `http://${s3.host}/bucket` };
}

for (const kind of ["bucket", "command"]) {
  test(`${kind}: the copies of whichever member got furthest are restored, and never mixed`, async (t) => {
    const to = kind === "bucket" ? (await startBucket(t)).to : (await createCopyCommand(t)).program;
    const [m1, m2] = [await createMachine(t, to), await createMachine(t, to, { name: "m2.example/x" })];
    await m1.recordAll(2, 3);
    await m2.recordAll(2, 3);
    assert.equal((await m1.find()).directory, m1.directory, "nothing is fetched that the machine has");
    await m2.recordAll(4, 5);
    assert.equal((await m1.fetch()).revision, 5);
    assert.equal((await m1.fetch({ kind: "revision", revision: 4 })).revision, 4);
    assert.equal((await m1.find({ kind: "time", atMs: Date.UTC(2020, 0, 1, 0, 0, 3) })).revision, 4);
    assert.equal((await m1.find()).revision, 5);
    assert.equal((await findPoint({ ...m1.lookup, isLocal: true }, { kind: "latest" })).revision, 3);
    await assert.rejects(
      m1.find({ kind: "revision", revision: 6 }),
      /revision 6 is not in the backups.*no suitable copy/,
    );
    assert.deepEqual(m1.warnings, []);
  });
}

test("the latest state is never an older one than another member's copies show", async (t) => {
  const { s3, to } = await startBucket(t);
  const m1 = await createMachine(t, to, { isEncrypted: true });
  const m2 = await createMachine(t, to, { name: "m2", isEncrypted: true });
  const withoutKey = { ...m1.lookup, identityFile: undefined };
  for (const machine of [m1, m2]) await machine.recordAll(2);
  assert.equal((await findPoint(withoutKey, { kind: "latest" })).revision, 2, "copies that are not newer need no key");
  for (const revision of [3, 4]) await m2.recordAll(revision);
  await assert.rejects(findPoint(withoutKey, { kind: "latest" }), /--identity FILE; --local restores .* revision 2/);

  s3.objects.delete([...s3.objects.keys()].find((key) => key.includes(".r3."))!);
  await assert.rejects(m1.find(), /copies of m2 has changes up to revision 4, but a piece .*--revision 2 /);
  assert.equal((await m1.find({ kind: "revision", revision: 2 })).revision, 2);
  await m1.recordAll(3, 4);
  assert.equal((await m1.fetch()).revision, 4, "another member has what is missing");

  await m1.record(6);
  await assert.rejects(m1.find(), /revision 5 was not recorded.*--revision 4 /);
  assert.equal((await m1.find({ kind: "revision", revision: 4 })).revision, 4);
});

test("another cluster needs consent, which holds for all its members, and a restored one needs none", async (t) => {
  const { s3, to } = await startBucket(t);
  const m1 = await createMachine(t, to);
  await m1.recordAll(2);
  const rehearsal = await createMachine(t, to, { clusterId: "b2", firstStem: "etcd-2020-01-01T000030Z-r1" });
  await assert.rejects(rehearsal.find(), /different histories/);
  // What it has fetched does not make the place its own.
  await rehearsal.find({ kind: "revision", revision: 2 });
  const before = [...s3.objects.keys()];
  await assert.rejects(rehearsal.copy(), /has backups of another cluster; .* run touch \S+\/ACCEPT-PREFIX$/);
  assert.deepEqual([...s3.objects.keys()], before);

  await m1.setCluster("c3");
  await m1.recordAll(3);
  await (await createMachine(t, to, { name: "m4", clusterId: "c3" })).copy();

  const m2 = await createMachine(t, to, { name: "m2", clusterId: "b2" });
  await assert.rejects(m2.copy(), /another cluster/);
  await writeFile(join(rehearsal.directory, "ACCEPT-PREFIX"), "");
  await rehearsal.copy();
  assert.ok(!(await readdir(rehearsal.directory)).includes("ACCEPT-PREFIX"));
  await m2.copy();
});

test("a machine of release 1.4 keeps its names, also after its upgrade, which admits the other members", async (t) => {
  const { s3, to } = await startBucket(t);
  s3.objects.set(`${stem}.db`, Buffer.from("snapshot"));
  const m2 = await createMachine(t, to, { name: "m2", firstStem: "etcd-2020-01-01T000900Z-r1" });
  await assert.rejects(m2.copy(), /may be of another cluster/);
  await (await createMachine(t, to)).recordAll(2, 3);
  await m2.recordAll(2);
  assert.deepEqual(
    new Set([...s3.objects.keys()].map((key) => key.split(".")[0])),
    new Set([stem, "writer", "from-m2"]),
  );
  assert.equal((await m2.fetch()).revision, 3);
  await m2.recordAll(3, 4);
  assert.equal((await m2.fetch()).revision, 4);
});

test("a new member does not copy in the clear beside encrypted copies", async (t) => {
  const { to } = await startBucket(t);
  await (await createMachine(t, to, { isEncrypted: true })).copy();
  await assert.rejects((await createMachine(t, to, { name: "m2" })).copy(), /has encrypted backups/);
  await (await createMachine(t, to, { name: "m2", isEncrypted: true })).copy();
});

test("a lost member's copies are not the latest if the cluster was restored, and a rival if it started empty", async (t) => {
  const { s3, to } = await startBucket(t);
  const m1 = await createMachine(t, to, { firstStem: "etcd-2020-01-02T000000Z-r1" });
  await m1.copy();
  s3.objects
    .set("writer.lost.a1.2020-01-01T000000Z", Buffer.of())
    .set("from-lost.etcd-2020-01-01T000000Z-r50.db", Buffer.of());
  await assert.rejects(
    m1.fetch(),
    /different histories.*\n.*copies of m1.*--revision 1\n.*copies of lost.*--revision 50$/,
  );
  assert.equal((await m1.fetch({ kind: "revision", revision: 50 })).revision, 50);
  await writeFile(join(m1.directory, "etcd-2020-01-03T000000Z-r1000000000.db"), "");
  await m1.copy();
  assert.equal((await m1.fetch()).revision, 1_000_000_000);
});

test("the list has the points of the machine and of every member, also in a large bucket", async (t) => {
  const { s3, to } = await startBucket(t);
  const [m1, m2] = [await createMachine(t, to), await createMachine(t, to, { name: "m2" })];
  await m1.recordAll(2);
  await m2.recordAll(2, 3);
  await m1.record(3);
  for (const ending of ["db", "unverified"])
    await writeFile(join(m1.directory, `etcd-2020-01-02T000000Z-r7.${ending}`), "");
  const list = async (...flags: string[]) => {
    const io = fakeIo({ env: m1.lookup.env });
    const own = ["--file", m1.lookup.memberFile, "--directory", m1.directory];
    assert.equal(await runEtcdctl(["restore", "--list", ...own, ...flags], io), 0, io.stderrText);
    return io.stdoutText;
  };
  assert.deepEqual((await list()).split("\n"), [
    `${m1.directory}:`,
    "  2020-01-01T00:00:00Z  revisions 1 to 3, recorded until 2020-01-01T00:00:02Z",
    "  2020-01-02T00:00:00Z  revision 7, unverified",
    `${to}, copies of m1:`,
    "  2020-01-01T00:00:00Z  revisions 1 to 2",
    `${to}, copies of m2:`,
    "  2020-01-01T00:00:00Z  revisions 1 to 3",
    "",
  ]);
  for (let day = 0; day < 1_100; day++) {
    s3.objects.set(`from-m2.${createBackupEntry(new Date(day * 86_400_000), 1).name}`, Buffer.of());
  }
  const { points } = JSON.parse(await list("-w", "json"));
  assert.deepEqual([points.length, points.at(-1).lastRevision], [1_104, 3]);
  assert.equal((await m1.fetch()).revision, 3);
  await rm(m1.directory, { recursive: true });
  assert.equal(await list("--local"), "There are no backups.\n");
});
