// `etcdctl restore` repeated, interrupted, with differing backups, and with TLS and users.
import assert from "node:assert/strict";
import { readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { runEtcdctl } from "../../../src/bin/etcdctl/index.ts";
import { RsaCa } from "../../../src/client/core/testing/certificates.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import { loopbackHost } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { ServiceHost } from "../../support/hosts/service-host.ts";
import { ServiceManager } from "../../support/hosts/service-manager.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { Operator } from "../cluster/cluster-command.ts";
import { BackupPlace } from "./etcdctl-backup.ts";
import { startMachines } from "./start-machines.ts";

test("a second restore to the same point drops what was written since the first", async (t) => {
  const { machines, place, services } = await startMachines(t, "m1");
  const [m1] = machines as [ServiceHost];
  await m1.put("a", "1");
  const { keys } = await m1.content();
  const backup = await place.backUp(m1.client);
  const restoresTo = async (revision: number): Promise<string> => {
    const { exit, stdout, stderr } = await m1.restore(backup);
    assert.equal(exit, 0, stderr + stdout);
    assert.deepEqual(await m1.content(), { keys, revision });
    return stdout;
  };
  await restoresTo(1_000_000_000);

  await m1.put("a", "2");
  assert.match(await restoresTo(2_000_000_000), /drops {5}what was written since the restore of /);

  // A role does not raise the revision, and a stopped member reports none.
  const deps = () => fakeIo({ env: { ETCDCTL_ENDPOINTS: m1.client } });
  assert.equal(await runEtcdctl(["role", "add", "later"], deps()), 0);
  await services.run("stop", "m1");
  await restoresTo(3_000_000_000);
  assert.notEqual(await runEtcdctl(["role", "get", "later"], deps()), 0);

  // Restarts write nothing.
  await services.run("stop", "m1");
  assert.match(await restoresTo(3_000_000_000), /has had no writes since, so its data is kept/);

  await m1.put("a", "3");
  const written = await m1.content();
  const same = await m1.restore(backup, "--raise-to=3000000000");
  assert.equal(same.exit, 1);
  assert.match(same.stderr, /has been written to since. Nothing was changed/);
  assert.deepEqual(await m1.content(), written);
});

test("a cluster is restored to the same point again, but not by the retry of one member", async (t) => {
  const { machines, place } = await startMachines(t, "m1", "m2");
  const [m1, m2] = machines as [ServiceHost, ServiceHost];
  await m1.put("a", "1");
  const { keys } = await m1.content();
  const backup = await place.backUp(m1.client);
  const alone = m1.restoring(backup);
  alone.endInput();
  await alone.until(/Waiting for a majority/);
  alone.kill("SIGKILL");
  await alone.end();
  await eventually("m1 runs with the restored data", async () => {
    return (await m2.restore(backup, "--like", "m1")).exit === 0;
  });
  await m2.put("a", "2");
  const retry = await m1.restore(backup);
  assert.equal(retry.exit, 1);
  assert.match(retry.stderr, /has been written to since. Nothing was changed.* --token/);
  assert.deepEqual((await m1.content()).keys, ["a=2 (2)"]);

  const results = await Promise.all(machines.map((one) => one.restore(backup, "--token=second")));
  for (const { exit, stderr } of results) assert.equal(exit, 0, stderr);
  assert.deepEqual(await m2.content(), { keys, revision: 2_000_000_000 });
});

test("a machine with other backups reports the revision that the first one was restored to", async (t) => {
  const { machines, place } = await startMachines(t, "m1", "m2");
  const [m1, m2] = machines as [ServiceHost, ServiceHost];
  await m1.put("a", "1");
  const { keys } = await m1.content();
  await place.backUp(m1.client);
  const later = await BackupPlace.make(t);
  await m1.put("a", "2");
  await later.backUp(m1.client);
  const early = await m2.restore("--directory", later.path, "--like", "m1");
  assert.match(early.stderr, /m1 has no restored data: restore it first/);
  const waiting = m1.restoring("--directory", place.path, "--latest");
  waiting.endInput();
  t.after(() => waiting.kill("SIGKILL"));
  await waiting.until(/Waiting for a majority. On m2: etcdctl restore --like m1/);
  const other = await m2.restore("--directory", later.path, "--latest");
  assert.equal(other.exit, 1);
  assert.match(
    other.stderr,
    /m1 has been restored to revision 2, and this would be revision 3. .* nothing was changed. .* --like m1/,
  );
  const { exit, stderr } = await m2.restore("--directory", later.path, "--like", "m1");
  assert.equal(exit, 0, stderr);
  assert.equal((await waiting.end()).exit, 0);
  assert.deepEqual((await m2.content()).keys, keys);
});

test("members that are restored to different data at the same moment are reported", async (t) => {
  const { machines, place, services } = await startMachines(t, "m1", "m2");
  const [m1, m2] = machines as [ServiceHost, ServiceHost];
  await m1.put("a", "1");
  const first = await place.backUp(m1.client);
  await m1.put("a", "2");
  const second = await place.backUp(m2.client);
  // Each has looked at the other before any data are exchanged.
  const bothStop = Promise.withResolvers<undefined>();
  const stopping = new Set<string>();
  services.hook = (verb, unit) => {
    if (verb !== "stop") return undefined;
    if (stopping.add(unit).size === 2) bothStop.resolve(undefined);
    return bothStop.promise;
  };
  const waiting = m1.restoring(second);
  const wrong = m2.restoring(first, "--wait=10s");
  for (const restoring of [waiting, wrong]) restoring.endInput();
  t.after(() => waiting.kill("SIGKILL"));
  await waiting.until(/m2 runs with different data/);
  assert.equal((await wrong.end()).exit, 1);
  const { exit, stderr } = await m2.restore(second, "--like", "m1");
  assert.equal(exit, 0, stderr);
  assert.equal((await waiting.end()).exit, 0);
});

test("a machine without backups restores from the copies", async (t) => {
  const { machines, place } = await startMachines(t, "m1");
  const [m1] = machines as [ServiceHost];
  const directory = await temporaryDirectory(t);
  const keep = join(directory, "keep");
  const script = `#!/bin/sh\ncd ${directory}\ncase $1 in put) cp "$2" "$3.copy" ;; list) ls | sed -n 's/.copy$//p' ;; get) cp "$2.copy" "$3" ;; esac\n`;
  await writeFile(keep, script, { mode: 0o755 });
  await m1.put("a", "1");
  const { keys } = await m1.content();
  await place.backUp(m1.client, ["--copy-to", keep]);
  await m1.put("a", "2");
  // The settings of the backup service, beside those of the member.
  const settings = `ETCD_BACKUP_DIRECTORY=${directory}/backups\nETCD_BACKUP_COPY_TO=${keep}\n`;
  await writeFile(m1.settingsFile.replace(".conf", "-backup.conf"), settings);
  const { exit, stderr } = await m1.restore("--latest");
  assert.equal(exit, 0, stderr);
  assert.match(stderr, /fetched etcd-.*-r2.db from /);
  assert.deepEqual((await m1.content()).keys, keys);
});

test("a restore that is killed after any change can be run again", async (t) => {
  const { machines, place, services } = await startMachines(t, "m1");
  const [m1] = machines as [ServiceHost];
  await m1.put("a", "1");
  const { keys } = await m1.content();
  await place.backUp(m1.client);
  await m1.put("a", "2");
  const restore = ["--directory", place.path, "--latest"];
  const own = ["restore", "--file", m1.settingsFile, "--service", m1.name, "--yes"];
  const operator = new Operator(t, services.env);
  const { changes } = await operator.throughInterruptions([...own, ...restore]);
  t.diagnostic(changes.join("; "));
  assert.ok(changes.includes("systemctl stop m1") && changes.length >= 5, changes.join());
  assert.deepEqual(await m1.content(), { keys, revision: 1_000_000_000 });
  // Between the renames, the service would find no member.
  await services.run("stop", "m1");
  await rename(join(m1.dataDir, "member"), join(m1.dataDir, "member.before-kill"));
  await services.run("start", "m1");
  await m1.waitForExit();
  assert.match(m1.log.tail, /has no member, but member.before-kill: a restore was interr/);
  const { exit, stderr } = await m1.restore(...restore);
  assert.equal(exit, 0, stderr);
  assert.deepEqual((await m1.content()).keys, keys);
});

test("a member that does not start with the restored data gets its previous data back", async (t) => {
  const { machines, place, services } = await startMachines(t, "m1");
  const [m1] = machines as [ServiceHost];
  await m1.put("a", "1");
  await place.backUp(m1.client);
  await m1.put("a", "2");
  const before = await m1.content();
  let starts = 0;
  services.hook = (verb) => (verb === "start" && starts++ === 0 ? "fail" : undefined);
  const { exit, stderr } = await m1.restore("--directory", place.path, "--latest");
  assert.equal(exit, 1);
  assert.match(stderr, /did not start with the restored data, so the previous data was put back/);
  await m1.healthy();
  assert.deepEqual(await m1.content(), before);
});

test("a restore fails if the service runs with other data than the restored", async (t) => {
  const { machines, place, services } = await startMachines(t, "m1");
  const [m1] = machines as [ServiceHost];
  await m1.put("a", "1");
  await place.backUp(m1.client);
  await services.run("stop", "m1");
  // The service reads another settings file than the command, with another data directory.
  const other = join(await temporaryDirectory(t), "etcd.conf");
  await writeFile(other, (await readFile(m1.settingsFile, "utf8")).replaceAll(m1.dataDir, `${other}.data`));
  const { exit, stderr } = await m1.restore("--directory", place.path, "--latest", "--file", other);
  assert.equal(exit, 1);
  assert.match(stderr, /the member that responds runs with other data/);
});

test("with TLS and users, which are those of the backup", async (t) => {
  const folder = await temporaryDirectory(t);
  const ca = new RsaCa(folder);
  await ca.writeCa();
  const { cert, key } = await ca.issue("m1", { dns: ["localhost"], ip: [loopbackHost] });
  const { caFile } = ca;
  const settings = {
    ETCD_CERT_FILE: cert,
    ETCD_KEY_FILE: key,
    ETCD_TRUSTED_CA_FILE: caFile,
    ETCD_CLIENT_CERT_AUTH: "true",
  };
  const services = await ServiceManager.start(t, folder);
  const tls = { caFile, cert, key };
  const [m1] = (await ServiceHost.start(["m1"], { directory: folder, services, settings, tls })) as [ServiceHost];
  const run = async (...args: readonly string[]) => {
    const io = fakeIo({ env: { ETCDCTL_ENDPOINTS: `https://${m1.client}` } });
    const files = ["--cacert", caFile, "--cert", cert, "--key", key];
    // A busy machine takes its time to check a password.
    const timeouts = ["--dial-timeout=60s", "--command-timeout=60s"];
    const exit = await runEtcdctl([...args, ...files, ...timeouts], io);
    return exit === 0 ? io.stdoutText : io.stderrText;
  };
  const root = ["--user", "root:secret"];
  await run("user", "add", "root:secret");
  await run("user", "grant-role", "root", "root");
  await run("auth", "enable");
  assert.equal(await run("put", "a", "1", ...root), "OK\n");
  const directory = join(folder, "backups");
  assert.match(await run("backup", "--directory", directory, ...root), /^Backup saved/);
  await run("put", "a", "2", ...root);
  await run("user", "add", "later:secret", ...root);
  const { exit, stderr, stdout } = await m1.restore("--directory", directory, "--latest");
  assert.equal(exit, 0, stderr + stdout);
  assert.equal(await run("get", "a", ...root), "a\n1\n");
  assert.match(await run("get", "a"), /permission denied/);
  assert.equal(await run("user", "list", ...root), "root\n");
});

test("without peer certificates, a member with users sends no data, and the backups are used", async (t) => {
  const { machines, place } = await startMachines(t, "m1", "m2");
  const [m1, m2] = machines as [ServiceHost, ServiceHost];
  for (const command of ["user add root:secret", "user grant-role root root", "auth enable"]) {
    const args = [...command.split(" "), "--endpoints", m1.client, "--command-timeout=60s"];
    assert.equal(await runEtcdctl(args, fakeIo()), 0);
  }
  await place.backUp(m1.client, ["--user=root:secret", "--dial-timeout=60s"]);
  assert.equal((await m1.restore("--directory", place.path, "--latest", "--wait=1ms")).exit, 1);
  const like = (directory: string) => m2.restore("--directory", directory, "--like", "m1");
  const denied = /only to members with a peer certificate.*\n.* has no backup/;
  await eventually("m1 runs", async () => denied.test((await like(`${place.path}.none`)).stderr));
  const { exit, stderr } = await like(place.path);
  assert.equal(exit, 0, stderr);
});

test("--like is resumed after any change, and rejects a member that has run in that cluster", async (t) => {
  const { machines, place, services } = await startMachines(t, "m1", "m2", "m3");
  const [m1, m2, m3] = machines as [ServiceHost, ServiceHost, ServiceHost];
  await m1.put("a", "1");
  const backup = await place.backUp(m1.client);
  for (const { exit, stderr } of await Promise.all([m1, m2].map((one) => one.restore(backup)))) {
    assert.equal(exit, 0, stderr);
  }
  await m1.put("a", "2");
  const own = ["restore", "--file", m3.settingsFile, "--service", m3.name, "--yes"];
  await new Operator(t, services.env).throughInterruptions([...own, "--like", "m1"]);
  await services.run("stop", "m3");
  await services.run("start", "m3");
  await m3.healthy();
  await m3.put("a", "3");
  assert.deepEqual(await m3.content(), { keys: ["a=3 (3)"], revision: 1_000_000_002 });
  assert.match((await m3.restore("--like", "m1")).stderr, /has been in the cluster of m1 since .* restore m1 first/);
  await services.run("stop", "m3");
  await rm(m3.dataDir, { recursive: true });
  assert.match((await m3.restore("--like", "m1")).stderr, /m3 has already run in the cluster of m1/);

  // A second restore is resumed although the others still run with the first.
  const again = [backup, "--wait=1ms", "--token=second"];
  await m1.restore(...again);
  assert.match((await m1.restore(...again)).stdout, /so its data is kept/);
});
