// Copies in a bucket that stores each name once.

import assert from "node:assert/strict";
import { appendFile, copyFile, readFile, stat, truncate, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { type TestContext, test } from "node:test";
import { createBackupEntry } from "../../../src/admin/backup/backup-directory.ts";
import { writeClusterState } from "../../../src/admin/backup/state-files.ts";
import { fetchClusterFile } from "../../../src/admin/restore/prepare-machine.ts";
import { checkIncrementalCopies, createBucketSite, stem } from "./bucket-site.ts";
import { S3Server } from "./s3-server.ts";

async function start(t: TestContext, isEncrypted = false) {
  const s3 = await S3Server.start(t);
  return { s3, site: await createBucketSite(t, { to: `http://${s3.host}/bucket`, isEncrypted }) };
}

for (const isEncrypted of [false, true]) {
  const kind = isEncrypted ? "encrypted" : "plain";

  test(`${kind}: every byte is uploaded once`, async (t) => {
    const { s3, site } = await start(t, isEncrypted);
    await checkIncrementalCopies(site);
    assert.equal(s3.receivedBytes, Buffer.concat([...s3.objects.values()]).length);
  });

  test(`${kind}: the pieces of two processes, and of a file that a crash has cut, fit together`, async (t) => {
    const { site } = await start(t, isEncrypted);
    await site.record(2);
    await site.copy();
    const { size } = await stat(site.path);
    await site.record(3);
    await appendFile(site.path, "a torn frame");
    assert.deepEqual(await site.copyAnew(), await site.copy());
    await truncate(site.path, size);
    for (const revision of [3, 4]) await site.record(revision);
    await site.copyAnew();
    await site.record(5);
    await site.copy();
    assert.ok((await (await site.fetch()).readChanges()).equals(await readFile(site.path)));
    assert.deepEqual(site.warnings, []);
  });

  test(`${kind}: a damaged or missing piece is reported, and a missing one is copied again`, async (t) => {
    const { s3, site } = await start(t, isEncrypted);
    for (const revision of [2, 3, 4]) await site.record(revision).then(site.copy);
    const name = [...s3.objects.keys()].find((key) => key.includes(".r3."))!;
    s3.objects.set(name, s3.objects.get(name)!.subarray(0, -1));
    await assert.rejects(site.fetch(), /--revision 2 does not need this copy/);
    assert.equal((await site.fetch({ kind: "revision", revision: 2 })).revision, 2);
    s3.objects.delete(name);
    await assert.rejects(site.fetch(), /changes up to revision 4, but a piece .* is missing.*--revision 2 /);
    assert.equal((await site.fetch({ kind: "revision", revision: 2 })).revision, 2);
    // These are the targets of undo.
    await assert.rejects(site.fetch({ kind: "revision", revision: 4 }), /revision 4 is not in the backups/);
    await assert.rejects(site.fetch({ kind: "time", atMs: Date.UTC(2020, 0, 1, 0, 0, 3) }), /cannot determine/);
    assert.match(site.warnings.splice(0).join(), /the piece before it is missing/);
    await site.copyAnew();
    assert.deepEqual([(await site.fetch()).revision, site.warnings], [4, []]);
  });
}

test("a failed object does not stop the others, and an unverified snapshot is never without its marker", async (t) => {
  const { s3, site } = await start(t);
  const later = "etcd-2020-01-02T000000Z-r9";
  for (const ending of ["db", "unverified"]) await writeFile(join(site.directory, `${later}.${ending}`), "x");
  await site.record(2);
  s3.denied = /unverified$/;
  await assert.rejects(site.copy(), /-r9.db: .*AccessDenied/);
  assert.equal((await site.fetch()).revision, 2);
  s3.denied = undefined;
  assert.deepEqual(await site.copy(), [`${later}.unverified`, `${later}.db`]);
  assert.equal((await site.fetch()).revision, 9);
  assert.match(site.warnings.join(), /-r9.db is not verified/);
});

test("the changes of a new lineage wait for its snapshot", async (t) => {
  const { s3, site } = await start(t);
  const later = "etcd-2020-01-02T000000Z-r1";
  await site.record(2);
  await writeFile(join(site.directory, `${later}.db`), "x");
  await copyFile(site.path, site.path.replace(stem, later));
  await writeClusterState(site.directory, {
    configured: [],
    backup: `${later}.db`,
    historySinceMs: Date.UTC(2020, 0, 2),
    isContinuous: true,
  });
  s3.denied = /01-02.*db$/;
  await assert.rejects(site.copy(), /AccessDenied/);
  s3.denied = undefined;
  assert.deepEqual(
    (await site.copy()).map((name) => name.split(".")[0]),
    [later, later],
  );
});

test("a changed CA gets a new object, even if it changes back", async (t) => {
  const { site } = await start(t, true);
  for (const caState of ["one", "two", "one"]) {
    await writeFile(site.sharedCaFile, caState);
    await site.copy();
    assert.deepEqual([(await fetchClusterFile(site.lookup)).caState, await site.copyAnew()], [caState, []]);
  }
});

test("a whole change file, as release 1.0 copied it, is read and continued", async (t) => {
  const { s3, site } = await start(t);
  await site.record(2);
  s3.objects.set(basename(site.path), await readFile(site.path)).set(`${stem}.db`, Buffer.from("snapshot"));
  assert.equal((await site.fetch()).revision, 2);
  await site.record(3).then(site.copy);
  assert.equal((await site.fetch()).revision, 3);
});

test("copies and restores work in a bucket that is too large to list as a whole", async (t) => {
  const { s3, site } = await start(t, true);
  for (let day = 0; day < 1_100; day++)
    s3.objects.set(`${createBackupEntry(new Date(day * 86_400_000), 1).name}.age`, Buffer.of());
  await writeFile(join(site.directory, "ACCEPT-PREFIX"), "");
  await checkIncrementalCopies(site);
});
