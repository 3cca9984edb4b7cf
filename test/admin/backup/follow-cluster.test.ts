// Backups and the recorder follow the cluster when its members fail, move, or lose writes.
// @weight core
import assert from "node:assert/strict";
import { appendFile, cp, readFile, rename, rm, writeFile } from "node:fs/promises";
import { test } from "node:test";
import { choosePoint } from "../../../src/admin/backup/recorded.ts";
import { readRecorderState } from "../../../src/admin/backup/state-files.ts";
import { runEtcdctl } from "../../../src/bin/etcdctl/index.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import { startOn } from "../../bin/etcdutl/etcdutl.ts";
import { freeAddress } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import type { ServiceHost } from "../../support/hosts/service-host.ts";
import { BackupPlace } from "./etcdctl-backup.ts";
import { startRecording } from "./recording.ts";
import { startMachines } from "./start-machines.ts";

const hangTimeout = { withinMs: 60_000 };

function isCurrent({ path }: BackupPlace, revision: number): Promise<unknown> {
  const check = async () => (await readRecorderState(path))?.revision === revision;
  return eventually(`the recorder is current at revision ${revision}`, check, hangTimeout);
}

async function etcdctl(...args: readonly string[]): Promise<string> {
  const io = fakeIo();
  await runEtcdctl(args, io);
  return io.stdoutText + io.stderrText;
}

test("the other members are used while this machine's is down, and a recovery starts a new history", async (t) => {
  const { machines, place, services } = await startMachines(t, "m1", "m2", "m3");
  const [m1, m2] = machines as [ServiceHost, ServiceHost];
  const where = { directory: place.path, flags: ["--member-file", m1.settingsFile] };
  const first = startRecording(t, where);
  await first.begun();
  await services.run("stop", "m1");
  await m2.healthy();
  await first.until(await m2.put("a", "1"));
  await first.stop();

  const second = startRecording(t, where);
  await second.until(await m2.put("a", "2"));
  assert.match(await place.backUp(m1.client), /-r3\.db$/);
  assert.doesNotMatch(second.stderrText, /new backup/);
  // With no backup yet, the members are those that the stopped member knew.
  const fresh = await BackupPlace.make(t);
  assert.match(await etcdctl("backup", "--directory", fresh.path, ...where.flags), /^Backup saved/);

  await second.until(await m2.put("a", "lost"));
  await isCurrent(place, 4);
  await second.stop();
  for (const name of ["m2", "m3"]) await services.run("stop", name);
  await appendFile(m1.settingsFile, "ETCD_FORCE_NEW_CLUSTER=true\n");
  await services.run("start", "m1");
  await m1.healthy();
  for (let n = 0; n < 5; n++) await m1.put("b", "after the recovery");
  const third = startRecording(t, where);
  await third.begun(6);
  assert.match(third.stderrText, /as in a recovery; taking a new backup/);
  const { backup, revision } = await choosePoint(place.path, { kind: "latest" });
  assert.deepEqual([backup.revision, revision], [6, 6]);
});

test("the recorder leaves a member that hangs", async (t) => {
  await Cluster.with({ members: Array(3).fill({ kind: "appliance" }) }, async (cluster) => {
    const leader = await cluster.leader();
    const hanging = cluster.members.find((member) => member !== leader)!;
    const recording = startRecording(t, { directory: (await BackupPlace.make(t)).path, endpoint: hanging.endpoint });
    await recording.begun();
    hanging.suspend();
    await etcdctl("--endpoints", leader.endpoint, "put", "a", "1");
    await recording.until(2);
    hanging.resume();
    await recording.stop();
    assert.match(recording.stderrText, /makes no progress/);
    assert.doesNotMatch(recording.stderrText, /new backup/);
  });
});

test("a cluster that was set back under the same ID is noticed, below or above the recorded revision", async (t) => {
  const { machines, place, services } = await startMachines(t, "m1");
  const [m1] = machines as [ServiceHost];
  const whileStopped = async (work: () => Promise<void>): Promise<void> => {
    await services.run("stop", "m1");
    await work();
    await services.run("start", "m1");
    await m1.healthy();
  };
  await whileStopped(() => cp(m1.dataDir, `${m1.dataDir}.old`, { recursive: true }));
  const setBack = () =>
    whileStopped(async () => {
      await rm(m1.dataDir, { recursive: true });
      await cp(`${m1.dataDir}.old`, m1.dataDir, { recursive: true });
    });
  const record = async (start: number, says: RegExp): Promise<void> => {
    const recording = startRecording(t, { directory: place.path, endpoint: m1.client });
    await eventually("a new backup is made", async () => says.test(recording.stderrText), hangTimeout);
    await recording.begun(start);
    const revision = await m1.put("a", "recorded");
    await isCurrent(place, revision);
    await recording.stop();
    if (!says.test("recording")) await assert.rejects(choosePoint(place.path, { kind: "latest" }), /histories/);
    const latest = await choosePoint(place.path, { kind: "revision", revision });
    assert.deepEqual([latest.backup.revision, latest.revision], [start, revision]);
  };
  await record(1, /recording/);
  await setBack();
  for (const value of ["1", "2"]) await m1.put("other", value);
  await record(3, /revision 2 is not the one that was recorded; taking a new backup/);
  await setBack();
  await record(1, /below the last saved revision 4; taking a new backup/);
});

test("an idle recorder is current, follows its member's settings, and is reported once it stops", async (t) => {
  const { machines, place, services } = await startMachines(t, "m1");
  const [m1] = machines as [ServiceHost];
  const flags = ["--member-file", m1.settingsFile, "--metrics-file", place.metricsFile];
  const recording = startRecording(t, { directory: place.path, flags });
  await isCurrent(place, 1);
  const metricsFile = place.metricsFile.replace(".prom", ".changes.prom");
  assert.match(await readFile(metricsFile, "utf8"), /^etcd_backup_changes_revision\{.*\} 1$/m);

  const moved = await freeAddress();
  await services.run("stop", "m1");
  await writeFile(`${m1.settingsFile}.new`, (await readFile(m1.settingsFile, "utf8")).replaceAll(m1.client, moved));
  await rename(`${m1.settingsFile}.new`, m1.settingsFile);
  await services.run("start", "m1");
  await eventually("it moves", async () => recording.stderrText.includes(`from http://${moved}`), hangTimeout);
  const doctor = () => etcdctl("doctor", "--endpoints", moved, "--backup", place.path);
  assert.match(await doctor(), /fine +backups: changes are recorded up to revision 1/);

  await place.backUp(moved);
  await recording.stop();
  assert.match(await doctor(), /warning +backups: the recorder of changes for .* is not running/);
  await place.backUp(moved);
  assert.doesNotMatch(await doctor(), /record/);
  await assert.rejects(readFile(metricsFile), /ENOENT/);
});

test("another cluster at the address of a former member is not backed up", async (t) => {
  const { machines, place, services } = await startMachines(t, "m1", "m2");
  const [m1, m2] = machines as [ServiceHost, ServiceHost];
  await place.backUp(m1.client);
  for (const name of ["m1", "m2"]) await services.run("stop", name);
  for (const path of [m2.dataDir, `${m2.dataDir}.peers`]) await rm(path, { recursive: true, force: true });
  const settings = await readFile(m2.settingsFile, "utf8");
  await writeFile(m2.settingsFile, settings.replace(/m1=[^,]+,(.*)/, "$1\nETCD_INITIAL_CLUSTER_TOKEN=other"));
  await services.run("start", "m2");
  await m2.healthy();
  const { exit, stderr } = await place.run(m1.client);
  assert.deepEqual([exit, /no endpoint returned a snapshot/.test(stderr)], [1, true]);
});

test("after the clock was months ahead, the newest backup is still the last one made", async (t) => {
  const place = await BackupPlace.make(t);
  const { server } = await startOn(t, "appliance", `${place.path}.member`);
  const args = ["backup", "--endpoints", server.endpoint, "--directory", place.path];
  assert.equal(await runEtcdctl(args, { ...fakeIo(), date: () => new Date(Date.now() + 1e10) }), 0);
  await etcdctl("put", "a", "1", "--endpoints", server.endpoint);
  assert.match((await place.run(server.endpoint)).stderr, /is ahead of this machine's clock/);
  assert.equal((await choosePoint(place.path, { kind: "latest" })).revision, 2);
  assert.ok((await place.metrics()).last_success_timestamp_seconds! <= Date.now() / 1_000);
});
