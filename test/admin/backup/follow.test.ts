// Recording changes when things go wrong: an interrupted recorder, a compaction, another backup; and with TLS, users
// and leases.
import assert from "node:assert/strict";
import { copyFile, rm, utimes } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { readBackupAuth } from "../../../src/admin/backup/auth-state.ts";
import { listBackups } from "../../../src/admin/backup/backup-directory.ts";
import { choosePoint } from "../../../src/admin/backup/recorded.ts";
import { runEtcdctl } from "../../../src/bin/etcdctl/index.ts";
import { RsaCa } from "../../../src/client/core/testing/certificates.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import { startOn } from "../../bin/etcdutl/etcdutl.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { hangTimeout } from "../../support/hosts/host.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startTlsServer } from "../../support/tls-server.ts";
import { BackupPlace } from "./etcdctl-backup.ts";
import { startRecording } from "./recording.ts";

/** `etcdctl` for one server; it must succeed. */
function commandsFor(endpoint: string, flags: readonly string[] = []) {
  return async (...args: readonly string[]): Promise<string> => {
    const io = fakeIo({ env: { ETCDCTL_ENDPOINTS: endpoint } });
    const exit = await runEtcdctl([...args, ...flags], io);
    assert.equal(exit, 0, io.stderrText);
    return io.stdoutText;
  };
}

test("a recorder that was stopped resumes where it left off", async (t) => {
  const place = await BackupPlace.make(t);
  const { server } = await startOn(t, "appliance", join(await temporaryDirectory(t), "member"));
  const run = commandsFor(server.endpoint);
  // It makes the first backup by itself.
  const where = { directory: place.path, endpoint: server.endpoint };
  const first = startRecording(t, where);
  await first.begun();
  await run("put", "a", "1");
  await first.until(2);
  await first.stop();
  const atMs = Date.now();
  await run("put", "a", "2");
  const second = startRecording(t, where);
  await second.until(3);
  await run("put", "a", "3");
  await second.until(4);
  const { backup, revision } = await choosePoint(place.path, { kind: "latest" });
  assert.deepEqual([backup.revision, revision], [1, 4]);
  await assert.rejects(
    choosePoint(place.path, { kind: "time", atMs }),
    /revisions 3 to 3 were written at an unknown time/,
  );
});

test("changes continue with the next backup, and are removed with the old one", async (t) => {
  const place = await BackupPlace.make(t);
  const { server } = await startOn(t, "appliance", join(await temporaryDirectory(t), "member"));
  const run = commandsFor(server.endpoint);
  await run("put", "a", "1");
  const recording = startRecording(t, { directory: place.path, endpoint: server.endpoint });
  await recording.begun();
  await run("put", "a", "2");
  await recording.until(3);
  const path = await place.backUp(server.endpoint, ["--keep=1"]);
  await run("put", "a", "3");
  while (!(await place.names()).some((name) => name.includes("-r3.") && name.endsWith(".changes"))) {
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
  await recording.until(4);
  const { point, revision } = await choosePoint(place.path, { kind: "latest" });
  assert.deepEqual([point.snapshot, revision], [path, 4]);
  await recording.stop();
  assert.deepEqual(
    (await place.names()).filter((name) => name.includes("-r2.")),
    [],
  );
});

test("a compaction that was faster than the recorder is reported, and followed by a backup", async (t) => {
  const place = await BackupPlace.make(t);
  const { server } = await startOn(t, "appliance", join(await temporaryDirectory(t), "member"));
  const run = commandsFor(server.endpoint);
  await run("put", "a", "1");
  await place.backUp(server.endpoint);
  for (const value of ["2", "3", "4"]) await run("put", "a", value);
  await run("compaction", "5");
  const recording = startRecording(t, { directory: place.path, endpoint: server.endpoint });
  await recording.begun(5);
  assert.match(recording.stderrText, /revisions 3 to 5 were compacted before they were recorded; taking a new backup/);
  await run("put", "a", "5");
  await recording.until(6);
  const { backup, revision } = await choosePoint(place.path, { kind: "latest" });
  assert.deepEqual([backup.revision, revision], [5, 6]);
  await assert.rejects(choosePoint(place.path, { kind: "revision", revision: 4 }), /nothing was recorded|not recorded/);
});

test("backups after a burst of gaps displace nothing and are limited, and each day displaces one", async (t) => {
  const place = await BackupPlace.make(t);
  const { server } = await startOn(t, "appliance", join(await temporaryDirectory(t), "member"));
  const run = commandsFor(server.endpoint);
  await place.backUp(server.endpoint);
  await run("put", "a", "1");
  await place.backUp(server.endpoint);
  let revision = 2;
  const recordAfterGap = async (): Promise<void> => {
    for (const value of ["1", "2"]) await run("put", "a", value);
    revision += 2;
    await run("compaction", `${revision}`);
    const recording = startRecording(t, { directory: place.path, endpoint: server.endpoint, flags: ["--keep=2"] });
    await recording.begun(revision);
    await run("put", "a", "recorded");
    await recording.until(++revision);
    await recording.stop();
  };
  const kept = async () => (await listBackups(place.path)).map((one) => `${one.revision}${one.isInterim ? "i" : ""}`);
  const passDay = async (): Promise<void> => {
    for (const { name } of await listBackups(place.path)) await utimes(join(place.path, name), 1, 1);
  };
  for (let n = 0; n < 7; n++) await recordAfterGap();
  assert.deepEqual(await kept(), ["22i", "19i", "16i", "13i", "10i", "7i", "2", "1"]);
  assert.equal((await choosePoint(place.path, { kind: "revision", revision: 8 })).backup.revision, 7);
  assert.equal((await place.names()).join().includes("-r4."), false);
  await passDay().then(recordAfterGap);
  assert.deepEqual(await kept(), ["25", "22i", "19i", "16i", "13i", "10i", "7i", "2"]);
  await passDay().then(recordAfterGap);
  assert.deepEqual(await kept(), ["28", "25"]);
});

test("with TLS and users, and a certificate that is replaced while the recorder runs", async (t) => {
  const folder = await temporaryDirectory(t);
  const ca = new RsaCa(folder);
  await ca.writeCa();
  const names = { dns: ["localhost"], ip: ["127.0.0.1"] };
  const [server, client] = [await ca.issue("server", names), await ca.issue("client", {})];
  const { endpoint, stop } = await startTlsServer("appliance", { ca, server, client, directory: folder });
  t.after(stop);
  const tls = ["--cacert", ca.caFile, "--cert", client.cert, "--key", client.key];
  const url = `https://${endpoint}`;
  const anybody = commandsFor(url, tls);
  await anybody("user", "add", "root:secret");
  await anybody("user", "grant-role", "root", "root");
  await anybody("auth", "enable");
  const flags = [...tls, "--user", "root:secret"];
  const run = commandsFor(url, flags);
  const directory = join(folder, "backups");
  const stranger = new RsaCa(folder, "stranger");
  await stranger.writeCa();
  const own = await stranger.issue("recorder", {});
  const ownFlags = ["--cacert", ca.caFile, "--cert", own.cert, "--key", own.key, "--user", "root:secret"];
  const recording = startRecording(t, { directory, endpoint: url, flags: ownFlags });
  await eventually("it is rejected", async () => recording.stderrText.includes("cannot record changes"));
  for (const file of ["cert", "key"] as const) await copyFile(client[file], own[file]);
  await recording.begun();
  await run("put", "a", "1");
  await run("put", "a", "2");
  await recording.until(3);
  await recording.stop();
  await run("compaction", "3");
  await run("undo", "a", "--revision", "2", "--yes", "--directory", directory);
  assert.equal(await run("get", "a"), "a\n1\n");
});

test("changes of users are backed up, without displacing a backup or a recorded revision", async (t) => {
  const place = await BackupPlace.make(t);
  const { server } = await startOn(t, "appliance", join(await temporaryDirectory(t), "member"));
  const root = ["--user=root:secret", "--dial-timeout=60s"];
  const run = commandsFor(server.endpoint, root);
  await run("user", "add", "root:secret");
  await run("user", "grant-role", "root", "root");
  const regular = await place.backUp(server.endpoint);
  const flags = [...root, "--keep=1"];
  const change = async (command: string, { isRecording = false } = {}) => {
    // Recent interim backups would delay the next one.
    for (const { name } of await listBackups(place.path)) await utimes(join(place.path, name), 1, 1);
    await run("put", "a", command);
    if (!isRecording) await run(...command.split(" "));
    const recording = startRecording(t, { directory: place.path, endpoint: server.endpoint, flags });
    await recording.begun();
    if (isRecording) await run(...command.split(" "));
    await eventually("a backup", async () => recording.stderrText.includes("took an interim backup"), hangTimeout);
    await recording.stop();
    return readBackupAuth((await choosePoint(place.path, { kind: "latest" })).point.snapshot);
  };
  const kept = async () => (await listBackups(place.path)).map((one) => `${one.revision}${one.isInterim ? "i" : ""}`);
  assert.deepEqual(await change("auth enable"), { isEnabled: true, revision: 3 });
  assert.deepEqual(await change("role add a", { isRecording: true }), { isEnabled: true, revision: 4 });
  assert.deepEqual(await change("auth disable", { isRecording: true }), { isEnabled: false, revision: 5 });
  await change("role add b");
  await change("role add c");
  assert.deepEqual(await kept(), ["6i", "5i", "4i", "1"]);
  const { point } = await choosePoint(place.path, { kind: "revision", revision: 3 });
  assert.deepEqual([point.snapshot, (await Array.fromAsync(point.changes())).flat().length], [regular, 2]);

  // After a gap in the recording, the next snapshot is needed.
  await rm(join(place.path, (await place.names()).find((name) => /-r3\..*changes$/.test(name))!));
  await change("role add d");
  assert.deepEqual(await kept(), ["7i", "6i", "5i", "4i", "1"]);

  const last = await place.backUp(server.endpoint, ["--keep=1"]);
  assert.deepEqual(
    (await place.names()).map((name) => join(place.path, name)),
    [last],
  );
});
