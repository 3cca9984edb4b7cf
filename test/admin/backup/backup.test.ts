// Scheduled backups end to end: from either server, to either server, and everything that can go wrong.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { fstatSync } from "node:fs";
import { chown, mkdir, readFile, stat, utimes, writeFile } from "node:fs/promises";
import { basename, dirname, extname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { status } from "@grpc/grpc-js";
import { openBackupDirectory } from "../../../src/admin/backup/backup-directory.ts";
import { writeCopyFailure, writeRecorderState } from "../../../src/admin/backup/state-files.ts";
import { runEtcdctl } from "../../../src/bin/etcdctl/index.ts";
import { RsaCa } from "../../../src/client/core/testing/certificates.ts";
import { FakeServer, Rejection, streaming, unaryHandler } from "../../../src/client/core/testing/fake-server.ts";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { etcdutlOutput, sameMember, startOn, upstreamTool } from "../../bin/etcdutl/etcdutl.ts";
import { mayMount, SmallDisk } from "../../store/durability/small-disk.ts";
import { freeAddress } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { skipOutsideCi } from "../../support/skip.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startTlsServer } from "../../support/tls-server.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { BackupPlace } from "./etcdctl-backup.ts";

const { RangeResponse, SnapshotResponse } = etcdserverpb;
const { Range } = services["etcdserverpb.KV"];
const { Snapshot } = services["etcdserverpb.Maintenance"];

/** A server that returns these bytes as a snapshot. */
function serverOf(t: TestContext, bytes: Buffer, read = () => RangeResponse.create({})): Promise<FakeServer> {
  return FakeServer.start(t, [
    unaryHandler(Range, read),
    streaming(Snapshot, (call) => {
      call.write(SnapshotResponse.create({ blob: bytes, remainingBytes: 0 }));
      call.end();
    }),
  ]);
}

function withSum(store: Buffer): Buffer {
  return Buffer.concat([store, createHash("sha256").update(store).digest()]);
}

for (const kind of ["appliance", "upstream"] as const) {
  test(`either program starts from a backup of ${kind}`, async (t) => {
    if (requireUpstream(t, "etcd") === undefined || requireUpstream(t, "etcdctl") === undefined) return;
    const [dir, place] = [await temporaryDirectory(t), await BackupPlace.make(t)];
    const { client, server } = await startOn(t, kind, join(dir, "member"));
    await client.fill(new SeededRandom(11), { keys: 300, leases: [7n] });
    const hash = await client.hash();
    const path = await place.backUp(server.endpoint);
    assert.deepEqual(await place.names(), [basename(path)]);
    assert.ok(basename(path).endsWith(`-r${hash.revision}.db`));
    assert.equal((await stat(path)).mode & 0o777, 0o600);
    assert.equal((await stat(place.path)).mode & 0o777, 0o700);
    const metrics = await place.metrics();
    assert.equal(metrics.last_success_revision, hash.revision);
    assert.equal(metrics.last_success_size_bytes, (await stat(path)).size);
    assert.deepEqual([metrics.last_run_success, metrics.kept], [1, 1]);
    await server.stop();
    const [appliance, theirs] = [join(dir, "appliance"), join(dir, "theirs")];
    await etcdutlOutput("snapshot", "restore", path, "--data-dir", appliance, ...sameMember);
    await upstreamTool("restore", path, "--data-dir", theirs, ...sameMember);
    for (const [restored, by] of [
      [appliance, "appliance"],
      [theirs, "upstream"],
    ] as const) {
      const { client: again } = await startOn(t, by, restored);
      assert.deepEqual(await again.hash(), hash, by);
    }
  });
}

test("old backups are removed if there are too many, and nothing else is", async (t) => {
  const place = await BackupPlace.make(t);
  const { client, server } = await startOn(t, "appliance", join(await temporaryDirectory(t), "member"));
  await client.fill(new SeededRandom(12), { keys: 100, leases: [] });
  await mkdir(join(place.path, "etcd-2020-01-01T000000Z-r1.db"), { recursive: true });
  const others = [
    await place.putOld("keep-etcd-2020-01-01T000000Z-r1.db"),
    await place.putOld("snapshot.db"),
    "etcd-2020-01-01T000000Z-r1.db",
  ];
  const old = [
    await place.putOld("etcd-2020-01-02T000000Z-r1.db"),
    await place.putOld("etcd-2020-01-03T000000Z-r2.db"),
    await place.putOld("etcd-2020-01-04T000000Z-r3.db"),
  ];
  const path = await place.backUp(server.endpoint, ["--keep=3"]);
  assert.deepEqual(await place.names(), [...others, ...old.slice(1), basename(path)].sort());
  assert.equal((await place.metrics()).kept, 3);
  const { stdout } = await place.run(server.endpoint, ["-w", "json"], {
    ETCD_BACKUP_KEEP_FOR: "12h",
    ETCD_BACKUP_KEEP_AT_LEAST: "2",
  });
  const output = JSON.parse(stdout) as { removed: string[]; isHeld: boolean };
  assert.deepEqual(output.removed.sort(), old.slice(1));
  assert.equal(output.isHeld, false);
  assert.deepEqual(
    (await place.names()).filter((name) => others.includes(name)),
    others.sort(),
  );
});

test("live keys are reported, and a comment in a setting is pointed out", async (t) => {
  const place = await BackupPlace.make(t);
  const { server } = await startOn(t, "appliance", join(await temporaryDirectory(t), "member"));
  for (const command of ["put a 1", "put a 2", "put b 1", "put c 1", "del c"]) {
    await runEtcdctl([...command.split(" "), "--endpoints", server.endpoint], fakeIo());
  }
  const { stdout, stderr } = await place.run(server.endpoint, [], { ETCD_BACKUP_COPY_REGION: "eu-1 # near" });
  assert.match(stdout, /revision 6, 2 keys, /);
  assert.match(stderr, /^warning: ETCD_BACKUP_COPY_REGION: the comment is part of the value/);
  const { liveKeys, totalKey } = JSON.parse((await place.run(server.endpoint, ["-w", "json"])).stdout);
  assert.deepEqual([liveKeys, totalKey > 5], [2, true]);
});

test("a cluster that is older than its backups does not remove them", async (t) => {
  const place = await BackupPlace.make(t);
  const { server } = await startOn(t, "appliance", join(await temporaryDirectory(t), "member"));
  await mkdir(place.path);
  const old = [
    await place.putOld("etcd-2020-01-02T000000Z-r1.db"),
    await place.putOld("etcd-2020-01-03T000000Z-r5000.db"),
  ];
  const { exit, stderr, stdout } = await place.run(server.endpoint, ["--keep=1"]);
  assert.equal(exit, 0);
  assert.match(stdout, /^Backup saved at /);
  assert.match(stderr, /nothing was removed, since etcd-2020-01-03T000000Z-r5000.db is ahead/);
  const names = await place.names();
  assert.deepEqual([names.map((name) => extname(name)).slice(2), names.slice(0, 2)], [[".diverged", ".db"], old]);
});

test("a failure is reported with its reason, and leaves old backups and the last success unchanged", async (t) => {
  const place = await BackupPlace.make(t);
  const { server } = await startOn(t, "appliance", join(await temporaryDirectory(t), "member"));
  const good = await place.backUp(server.endpoint);
  const bytes = await readFile(good);
  const before = await place.metrics();
  const store = bytes.subarray(0, -32);
  const hollow = Buffer.from(store);
  hollow.fill(0, 2 * 4096);
  const cut = store.subarray(0, 3 * 4096);
  const changed = Buffer.from(bytes);
  changed[5000]! ^= 1;
  const nobody = await freeAddress();
  const failures: readonly (readonly [string, RegExp])[] = [
    [nobody, /no endpoint returned a snapshot: .*connection refused/],
    [(await serverOf(t, changed)).endpoint, /expected sha256 .*corrupted in transit/],
    [(await serverOf(t, store)).endpoint, /sha256 checksum not found/],
    [(await serverOf(t, withSum(hollow))).endpoint, /test restore failed, so the snapshot is not kept: /],
    [(await serverOf(t, withSum(cut))).endpoint, /test restore failed, so the snapshot is not kept: .*bytes/],
  ];
  for (const [endpoint, reason] of failures) {
    const { exit, stdout, stderr } = await place.run(endpoint, ["--keep=1"]);
    assert.deepEqual([exit, stdout], [1, ""], stderr);
    assert.match(stderr, /^Error: backup failed: [^\n]*\n$/);
    assert.match(stderr, reason);
    assert.deepEqual(await place.names(), [basename(good)]);
    assert.ok((await readFile(good)).equals(bytes));
    const after = await place.metrics();
    assert.equal(after.last_run_success, 0);
    for (const name of ["last_success_timestamp_seconds", "last_success_revision", "kept"])
      assert.equal(after[name], before[name], name);
  }
  // If one endpoint fails, the next one may succeed.
  const { exit, stdout } = await place.run(`${nobody},${server.endpoint}`, []);
  assert.equal(exit, 0);
  assert.ok(stdout.includes(`from ${server.endpoint}`));
});

test("a backup that is interrupted leaves nothing", async (t) => {
  const place = await BackupPlace.make(t);
  const { promise: begun, resolve: begin } = Promise.withResolvers<void>();
  const server = await FakeServer.start(t, [
    unaryHandler(Range, () => RangeResponse.create({})),
    streaming(Snapshot, (call) => {
      call.write(SnapshotResponse.create({ blob: Buffer.alloc(4096), remainingBytes: 4096 }));
      begin();
    }),
  ]);
  const { exit, stderr } = await place.run(server.endpoint, [], {}, { interruptedBy: begun });
  assert.equal(exit, 1);
  assert.match(stderr, /^Error: backup failed: [^\n]+\n$/);
  assert.deepEqual(await place.names(), []);
});

test("a member without a quorum is backed up, with a warning", async (t) => {
  const [place, other] = [await BackupPlace.make(t), await BackupPlace.make(t)];
  const { server } = await startOn(t, "appliance", join(await temporaryDirectory(t), "member"));
  const bytes = await readFile(await other.backUp(server.endpoint));
  const alone = await serverOf(t, bytes, () => {
    throw new Rejection(status.UNAVAILABLE, "etcdserver: no leader");
  });
  const { exit, stdout, stderr } = await place.run(alone.endpoint);
  assert.equal(exit, 0, stderr);
  assert.match(stdout, /^Backup saved at /);
  assert.match(stderr, /^warning: no quorum \(.*no leader\); saved this member's data/);
  assert.match(stdout, /restored but not verified/);
  const [verified] = await other.names();
  const stale = basename(await other.backUp(alone.endpoint, ["--keep=1"]));
  assert.deepEqual(await other.names(), [verified, stale, stale.replace(/db$/, "stale")]);
});

test("in the journal, lines have their priority", async (t) => {
  const place = await BackupPlace.make(t);
  const { server } = await startOn(t, "appliance", join(await temporaryDirectory(t), "member"));
  await mkdir(place.path);
  await place.putOld("etcd-2020-01-03T000000Z-r5000.db");
  const { dev, ino } = fstatSync(2);
  const env = { JOURNAL_STREAM: `${dev}:${ino}` };
  const held = await place.run(server.endpoint, [], env);
  assert.deepEqual([held.exit, /^<4>warning: nothing was removed/.test(held.stderr)], [0, true]);
  const failed = await place.run(await freeAddress(), [], env);
  assert.deepEqual([failed.exit, failed.stdout], [1, ""]);
  assert.match(failed.stderr, /^<3>Error: backup failed: [^\n]+\n$/);
});

test("files that root creates belong to the owner of the directory", async (t) => {
  if (process.getuid?.() !== 0) return skipOutsideCi(t, "only root can give files away");
  const place = await BackupPlace.make(t);
  const { server } = await startOn(t, "appliance", join(await temporaryDirectory(t), "member"));
  await mkdir(place.path);
  await chown(place.path, 12_345, 12_346);
  const path = await place.backUp(server.endpoint);
  for (const file of [path, join(place.path, ".etcd-backup-lock")]) {
    const { uid, gid } = await stat(file);
    assert.deepEqual([uid, gid], [12_345, 12_346], file);
  }
});

test("untrusted client and server certificates are reported", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const [directory, place] = [await temporaryDirectory(t), await BackupPlace.make(t)];
  const ca = new RsaCa(directory);
  await ca.writeCa();
  const stranger = new RsaCa(directory, "stranger");
  await stranger.writeCa();
  const server = await ca.issue("server", { dns: ["localhost"], ip: ["127.0.0.1"] });
  const client = await ca.issue("client", {});
  const tls = await startTlsServer("upstream", { ca, server, client, directory });
  t.after(() => tls.stop());
  const here = `https://${tls.endpoint}`;
  const own = { ETCDCTL_CERT: client.cert, ETCDCTL_KEY: client.key };
  const env = { ...own, ETCDCTL_CACERT: stranger.caFile };
  const refused = await place.run(here, [], env);
  assert.equal(refused.exit, 1);
  assert.match(refused.stderr, /^Error: backup failed: no endpoint returned a snapshot: .*certificate/);
  assert.deepEqual(await place.names(), []);
  await place.backUp(here, [], { ...own, ETCDCTL_CACERT: ca.caFile });
});

test("a disk without space is reported before anything is written", async (t) => {
  if (!mayMount()) return skipOutsideCi(t, "mounting a small file system needs root");
  const directory = await temporaryDirectory(t);
  const disk = new SmallDisk(join(directory, "small"), 32 << 20);
  try {
    const place = (await BackupPlace.make(t)).at(join(disk.path, "backups"));
    const { server } = await startOn(t, "appliance", join(directory, "member"));
    const metrics = { ETCD_BACKUP_METRICS_FILE: join(directory, "x.prom") };
    const { exit, stderr } = await place.run(server.endpoint, [], metrics);
    assert.equal(exit, 1);
    assert.match(stderr, /backups has 3\d MB free, but the backup and its test restore need 1\d\d MB/);
    assert.deepEqual(await place.names(), []);
    disk.fill();
    const full = await place.run(server.endpoint);
    assert.deepEqual([full.exit, await place.names()], [1, []], full.stderr);
  } finally {
    disk.remove();
  }
});

test("only one backup runs at a time, and the files of a killed one are removed", async (t) => {
  const place = await BackupPlace.make(t);
  const { server } = await startOn(t, "appliance", join(await temporaryDirectory(t), "member"));
  const first = await openBackupDirectory(place.path);
  const second = await place.run(server.endpoint);
  assert.equal(second.exit, 1);
  assert.equal(second.stderr, `Error: backup failed: another backup into ${place.path} is running\n`);
  await assert.rejects(place.metrics(), /ENOENT/, "it has nothing to tell of the first one");
  // As after a kill: unlocked, and not removed.
  await first.close();
  await mkdir(join(dirname(first.unverified), "restored", "member"), { recursive: true });
  await writeFile(first.unverified, "half");
  const path = await place.backUp(server.endpoint);
  assert.deepEqual(await place.names(), [basename(path)]);
});

test("a backup waits for one that the recorder is making", async (t) => {
  const place = await BackupPlace.make(t);
  const { server } = await startOn(t, "appliance", join(await temporaryDirectory(t), "member"));
  const first = await openBackupDirectory(place.path);
  const state = { isStopped: false, isBackingUp: true, currentAtMs: 0, currentAtUptimeMs: 0, revision: 0 };
  await writeRecorderState(place.path, state);
  const io = fakeIo();
  const second = runEtcdctl(["backup", "--endpoints", server.endpoint, "--directory", place.path], io);
  await eventually("it waits", async () => io.stderrText.startsWith("waiting for the backup"));
  await first.close();
  assert.equal(await second, 0, io.stderrText);
});

test("a machine with a member needs no endpoint; invalid settings are reported", async (t) => {
  const place = await BackupPlace.make(t);
  const { server } = await startOn(t, "appliance", join(await temporaryDirectory(t), "member"));
  const metrics = { ETCD_BACKUP_METRICS_FILE: place.metricsFile };
  const env = { ETCD_ADVERTISE_CLIENT_URLS: `http://${server.endpoint}`, ...metrics };
  const io = fakeIo({ env: { ...env, ETCD_BACKUP_DIRECTORY: place.path } });
  assert.equal(await runEtcdctl(["backup"], io), 0, io.stderrText);
  assert.equal((await place.names()).length, 1);
  const invalid: readonly (readonly [Record<string, string>, RegExp])[] = [
    [{ ETCD_BACKUP_KEP: "1" }, /ETCD_BACKUP_KEP is not a backup setting; expected one of .*_KEEP,/],
    [{ ETCD_BACKUP_KEEP: "1O" }, /ETCD_BACKUP_KEEP: .*"1O": invalid syntax/],
    [{ ETCD_BACKUP_KEEP_FOR: "30d" }, /ETCD_BACKUP_KEEP_FOR: .*30d/],
    [{ ETCD_BACKUP_KEEP_AT_LEAST: "0" }, /--keep-at-least must be at least 1: current value is 0/],
    [{ ETCD_BACKUP_METRICS_FILE: "/tmp/x" }, /--metrics-file must end in \.prom/],
  ];
  for (const [wrong, reason] of invalid) {
    const { exit, stderr } = await place.run(server.endpoint, [], wrong);
    assert.equal(exit, 128);
    assert.match(stderr, reason);
  }
  const relative = await place.run(server.endpoint, ["--directory=backups"]);
  assert.match(relative.stderr, /--directory must be an absolute path/);
  assert.equal((await place.names()).length, 1);
});

test("a dry run writes nothing, and --if-older-than accepts a recent backup", async (t) => {
  const place = await BackupPlace.make(t);
  const { server } = await startOn(t, "appliance", join(await temporaryDirectory(t), "member"));
  const run = async (...flags: string[]) =>
    JSON.parse((await place.run(server.endpoint, ["-w", "json", ...flags])).stdout);
  assert.deepEqual(await run("--if-older-than=1h", "--dry-run"), { changed: true, dryRun: true });
  for (const path of [place.path, place.metricsFile]) await assert.rejects(stat(path), { code: "ENOENT" });
  const { changed, path, revision } = await run("--if-older-than=1h");
  assert.equal(changed, true);
  assert.deepEqual(await run("--if-older-than=1h"), { changed: false, path, revision });
  await writeCopyFailure(place.path, { reason: "unreachable" });
  assert.equal((await run("--if-older-than=1h", "--dry-run")).changed, true);
  await writeCopyFailure(place.path, undefined);
  await utimes(path, 1, 1);
  assert.equal((await run("--if-older-than=1h")).changed, true);
  assert.match((await place.run(server.endpoint, ["--follow", "--dry-run"])).stderr, /--follow accepts no --dry-run/);
});
