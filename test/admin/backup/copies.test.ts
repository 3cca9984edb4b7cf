// Copies of backups in a bucket or by a command, and restores from them.

import assert from "node:assert/strict";
import { mkdir, readdir, readFile, rm, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { listBackups, prepareBackupDirectory } from "../../../src/admin/backup/backup-directory.ts";
import { Copier } from "../../../src/admin/backup/copier.ts";
import { type CopySettings, openCopyStore } from "../../../src/admin/backup/copies.ts";
import { fetchForRestore, listForRestore } from "../../../src/admin/backup/fetch-copies.ts";
import { interimBackupsMax, partBytes } from "../../../src/admin/backup/limits.ts";
import type { RestoreTarget } from "../../../src/admin/backup/recorded.ts";
import { S3Store } from "../../../src/admin/backup/s3.ts";
import { examineBackups } from "../../../src/admin/doctor/examine-backups.ts";
import { findPoint } from "../../../src/admin/restore/find-point.ts";
import { RsaCa } from "../../../src/client/core/testing/certificates.ts";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { loopbackHost } from "../../support/addresses.ts";
import { startHttpProxy } from "../../support/http-proxy.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { listAll } from "./bucket-site.ts";
import { createCopyCommand } from "./copy-command.ts";
import { BackupPlace } from "./etcdctl-backup.ts";
import { accessKey, S3Server, secretKey } from "./s3-server.ts";
import { startMember } from "./start-member.ts";

async function credentialsFile(t: TestContext): Promise<string> {
  const path = join(await temporaryDirectory(t), "credentials");
  const lines = `[default]\naws_access_key_id = ${accessKey}\naws_secret_access_key=${secretKey}\n`;
  await writeFile(path, lines, { mode: 0o600 });
  return path;
}

async function fetchLatest(directory: string, settings: CopySettings): Promise<readonly string[]> {
  const store = await openCopyStore(settings, await prepareBackupDirectory(directory));
  return (
    await fetchForRestore(
      { kind: "latest" },
      { directory, store, copies: await listForRestore({ kind: "latest" }, { directory, store }) },
    )
  ).names;
}

test("if the copies cannot be listed, the latest state is unknown, and the local backups need --local", async (t) => {
  const place = await BackupPlace.make(t);
  const s3 = await S3Server.start(t, { region: "elsewhere" });
  await mkdir(place.path);
  const warnings: string[] = [];
  const find = (env: Record<string, string>, isLocal = false, target: RestoreTarget = { kind: "latest" }) => {
    const lookup = { memberFile: `${place.path}.conf`, directory: place.path, identityFile: undefined, isLocal };
    const copies = { ETCD_BACKUP_COPY_TO: `http://${s3.host}/bucket`, ...env };
    const onWarning = (text: string): void => void warnings.push(text);
    return findPoint({ ...lookup, env: copies, onFetched() {}, onWarning }, target);
  };
  await assert.rejects(find({}), /has no backup; the copies cannot be listed: ETCD_BACKUP_COPY_CREDENTIALS/);
  await place.putOld("etcd-2020-01-02T000000Z-r5.db");
  assert.equal((await find({}, true)).revision, 5);
  assert.equal(warnings.length, 0);
  const denied = { ETCD_BACKUP_COPY_CREDENTIALS: await credentialsFile(t) };
  await assert.rejects(find(denied), /cannot be listed: .*SignatureDoesNotMatch.*; --local restores .* revision 5/);
  assert.equal((await find(denied, false, { kind: "revision", revision: 5 })).revision, 5);
});

test("a backup is copied to a bucket, and fetched on a machine without backups", async (t) => {
  const s3 = await S3Server.start(t, { pageSize: 1 });
  const place = await BackupPlace.make(t);
  const { server, client } = await startMember(t);
  await client.fill(new SeededRandom(31), { keys: 100, leases: [] });
  const env = {
    ETCD_BACKUP_COPY_TO: `http://${s3.host}/bucket/cluster 1`,
    ETCD_BACKUP_COPY_CREDENTIALS: await credentialsFile(t),
  };
  s3.failures = 2;
  const { exit, stdout, stderr } = await place.run(server.endpoint, [], env);
  assert.equal(exit, 0, stderr);
  assert.match(stdout, /restored and compared, copied to http/);
  const [name] = (await place.names()) as [string];
  const [claim, ...copies] = s3.objects.keys();
  assert.match(claim!, /^cluster 1\/writer\.\.\w+\./);
  assert.deepEqual(copies, [`cluster 1/${name}`]);
  const settings = {
    to: env.ETCD_BACKUP_COPY_TO,
    credentialsFile: env.ETCD_BACKUP_COPY_CREDENTIALS,
    region: "us-east-1",
    isVirtualHost: false,
    caFile: "",
  };
  const copier = new Copier({
    copies: settings,
    directory: place.path,
    owner: undefined,
    staged: `${place.path}.copy`,
  });
  assert.deepEqual(await copier.copy({ sharedCaFile: undefined }), []);
  const bytes = await readFile(join(place.path, name));
  await rm(place.path, { recursive: true });
  assert.deepEqual(await fetchLatest(place.path, settings), [name]);
  assert.deepEqual(await readdir(place.path), [name]);
  assert.deepEqual(await readFile(join(place.path, name)), bytes);
  const wrong = await openCopyStore({ ...settings, region: "eu-1" });
  await assert.rejects(listAll(wrong), /SignatureDoesNotMatch: for a test/);
});

test("a large file is uploaded in parts, over TLS", async (t) => {
  const directory = await temporaryDirectory(t);
  const ca = new RsaCa(directory);
  await ca.writeCa();
  const { cert, key } = await ca.issue("server", { ip: [loopbackHost] });
  const identity = { cert: await readFile(cert), key: await readFile(key) };
  const s3 = await S3Server.start(t, { identity, region: "eu-1" });
  const settings = {
    to: `https://${s3.host}/bucket`,
    credentialsFile: await credentialsFile(t),
    region: "eu-1",
    isVirtualHost: false,
    caFile: ca.caFile,
  };
  const store = await openCopyStore(settings);
  const bytes = new SeededRandom(32).bytes(2 * partBytes + 5);
  await writeFile(join(directory, "large"), bytes);
  await store.put(join(directory, "large"), "large (1)");
  assert.equal(s3.requests.length, 5);
  assert.deepEqual(s3.objects.get("large (1)"), bytes);
  await store.get("large (1)", join(directory, "again"));
  assert.deepEqual(await readFile(join(directory, "again")), bytes);
  const stranger = await openCopyStore({ ...settings, caFile: "" });
  await assert.rejects(listAll(stranger), /certificate/);
});

test("the bucket may be part of the host name", async (t) => {
  const s3 = await S3Server.start(t, { isVirtualHost: true });
  const port = s3.host.split(":")[1];
  const hosts: string[] = [];
  const target = {
    url: new URL(`http://s3.test:${port}/bucket/etcd`),
    region: "us-east-1",
    isVirtualHost: true,
    trust: undefined,
    credentials: { accessKey, secretKey, sessionToken: undefined },
  };
  const store = new S3Store(target, {
    lookup(host, _, found) {
      hosts.push(host);
      found(null, [{ address: loopbackHost, family: 4 }]);
    },
  });
  await store.put(await credentialsFile(t), "name");
  assert.deepEqual(await listAll(store), [{ name: "name", sizeBytes: 105 }]);
  assert.deepEqual([...s3.objects.keys()], ["etcd/name"]);
  assert.deepEqual(new Set(hosts), new Set(["bucket.s3.test"]));
});

test("a command can store the copies", async (t) => {
  const { program, kept } = await createCopyCommand(t);
  const place = await BackupPlace.make(t);
  const { server } = await startMember(t);
  const path = await place.backUp(server.endpoint, ["--copy-to", program]);
  const [name] = (await place.names()) as [string];
  assert.deepEqual(
    (await readdir(kept)).filter((copy) => !copy.startsWith("writer.")),
    [name],
  );
  const bytes = await readFile(path);
  await rm(path);
  const settings = { to: program, region: "", isVirtualHost: false, caFile: "", credentialsFile: "" };
  assert.deepEqual(await fetchLatest(place.path, settings), [name]);
  assert.deepEqual(await readFile(path), bytes);
});

test("a backup that cannot be copied is kept, and the command fails", async (t) => {
  const place = await BackupPlace.make(t);
  const { server } = await startMember(t);
  const { exit, stderr } = await place.run(server.endpoint, ["--copy-to", "/nowhere/keep"]);
  assert.equal(exit, 1);
  assert.match(stderr, /-r1.db is saved, but not copied: .*ENOENT/);
  assert.equal((await place.names()).length, 1);
  const report = async () => [
    (await examineBackups({ path: place.path }, new Date())).at(-1)!.code,
    (await place.metrics()).last_copy_success,
  ];
  assert.deepEqual(await report(), ["backup-copy-failed", 0]);
  const retry = (to: string) =>
    place.run(server.endpoint, ["--copy-to", to], { TRIGGER_UNIT: "etcd-backup-retry.timer" });
  assert.match((await retry("/bin/true")).stderr, /but does not list it/);
  assert.equal((await retry((await createCopyCommand(t)).program)).exit, 0);
  assert.deepEqual([(await place.names()).length, await report()], [1, ["backup-recent", 1]]);
  // A lost machine with a wrong clock has left a backup of an earlier lineage.
  const { program, kept } = await createCopyCommand(t);
  await writeFile(join(kept, "etcd-2999-01-01T000000Z-r500.db"), "");
  await place.acceptPrefix();
  assert.match(await place.backUp(server.endpoint, ["--copy-to", program]), /etcd-2999-01-01T000001Z-r1.db$/);
  assert.deepEqual(await report(), ["backup-recent", 1]);
  const refused = await place.run(server.endpoint, ["--copy-to", "bucket"]);
  assert.match(refused.stderr, /--copy-to must be https:\/\/HOST\/BUCKET\/PREFIX or the absolute path/);
});

test("during an outage of the bucket, retries displace nothing, and each day displaces one", async (t) => {
  const place = await BackupPlace.make(t);
  const { server } = await startMember(t);
  await mkdir(place.path);
  const day = await place.putOld("etcd-2020-01-01T000000Z-r1.db");
  const run = (to = "/nowhere/keep") => place.run(server.endpoint, ["--copy-to", to, "--keep=2"]);
  const regular = async () => (await listBackups(place.path)).flatMap(({ name, isInterim }) => (isInterim ? [] : name));
  const doctor = async () => JSON.stringify((await examineBackups({ path: place.path }, new Date())).at(-1));
  const passDay = async () => {
    const yesterday = new Date(Date.now() - 24 * 3_600_000);
    for (const { name } of await listBackups(place.path)) await utimes(join(place.path, name), yesterday, yesterday);
  };
  for (let n = 0; n < 6; n++) assert.equal((await run()).exit, 1);
  const [first] = await regular();
  assert.deepEqual([await regular(), (await listBackups(place.path)).length], [[first, day], 2 + interimBackupsMax]);
  assert.ok((await doctor()).includes(`never copied: ${first}"`), await doctor());
  for (let n = 0; n < 2; n++) await passDay().then(() => run());
  assert.equal((await listBackups(place.path)).length, 2);
  assert.match(await doctor(), /never copied: 3 backups from .*, of which the retention has removed 1/);
  // The oldest backup is copied before it is removed.
  const waiting = await regular();
  const { program, kept } = await createCopyCommand(t);
  const { exit, stderr } = await passDay().then(() => run(program));
  assert.deepEqual([exit, stderr.includes(`never copied: ${first}`)], [0, true]);
  assert.deepEqual((await readdir(kept)).sort().slice(0, 2), waiting.toReversed());
  assert.equal((await regular()).length, 2);
});

test("the backup of an empty cluster on a new machine does not become the latest copy", async (t) => {
  const { server } = await startMember(t);
  const { program, kept } = await createCopyCommand(t);
  const find = async (target: RestoreTarget) => {
    const { path } = await BackupPlace.make(t);
    const lookup = { memberFile: `${path}.conf`, directory: path, identityFile: undefined, isLocal: false };
    return findPoint({ ...lookup, env: { ETCD_BACKUP_COPY_TO: program }, onFetched() {}, onWarning() {} }, target);
  };
  await writeFile(join(kept, "etcd-2020-01-01T000000Z-r500.db"), "");
  const place = await BackupPlace.make(t);
  assert.match((await place.run(server.endpoint, ["--copy-to", program])).stderr, /may be of another cluster/);
  await (await (await BackupPlace.make(t)).acceptPrefix()).backUp(server.endpoint, ["--copy-to", program]);
  assert.equal((await readdir(kept)).filter((name) => name.endsWith(".diverged")).length, 1);
  await assert.rejects(find({ kind: "latest" }), /different histories.*\n.*--revision 1\n.*--revision 500$/);
  assert.equal((await find({ kind: "revision", revision: 500 })).backup.revision, 500);
  await rm(join(kept, "etcd-2020-01-01T000000Z-r500.db"));
  assert.equal((await find({ kind: "latest" })).revision, 1);
});

test("a bucket is reached through the HTTP proxy, and its certificate is verified there too", async (t) => {
  const proxy = await startHttpProxy(t, () => loopbackHost);
  const place = await BackupPlace.make(t);
  const { server } = await startMember(t);
  const ca = new RsaCa(await temporaryDirectory(t));
  await ca.writeCa();
  const { cert, key } = await ca.issue("s3", { dns: ["s3.test"] });
  const identity = { cert: await readFile(cert), key: await readFile(key) };
  const [plain, secure] = [await S3Server.start(t), await S3Server.start(t, { identity })];
  const credentials = await credentialsFile(t);
  const copy = (scheme: string, s3: S3Server, more = {}) =>
    place.run(server.endpoint, [], {
      ETCD_BACKUP_COPY_TO: `${scheme}://${s3.host.replace(loopbackHost, "s3.test")}/bucket`,
      ETCD_BACKUP_COPY_CREDENTIALS: credentials,
      [`${scheme.toUpperCase()}_PROXY`]: proxy.url,
      ...more,
    });
  assert.match((await copy("https", secure)).stderr, /which is not among the CAs in this machine's trust store/);
  assert.deepEqual(secure.requests, []);
  for (const [scheme, s3] of [
    ["http", plain],
    ["https", secure],
  ] as const) {
    const { exit, stderr } = await copy(scheme, s3, { ETCD_BACKUP_COPY_CACERT: ca.caFile });
    assert.equal(exit, 0, stderr);
    assert.ok(s3.objects.size > 0);
  }
});
