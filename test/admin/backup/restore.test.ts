// `etcdctl restore` on machines with a service each.
import assert from "node:assert/strict";
import { mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { runEtcdctl } from "../../../src/bin/etcdctl/index.ts";
import { shellQuote } from "../../../src/platform/base/index.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import type { ServiceHost } from "../../support/hosts/service-host.ts";
import { ownCommand } from "../../support/own-command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startRecording } from "./recording.ts";
import { startMachines } from "./start-machines.ts";

test("a member is restored to its state just before a delete", async (t) => {
  const { machines, place } = await startMachines(t, "m1");
  const [m1] = machines as [ServiceHost];
  await m1.put("a", "1");
  await place.backUp(m1.client);
  const recording = startRecording(t, { directory: place.path, endpoint: m1.client });
  await recording.begun();
  await m1.put("a", "2");
  const wanted = await m1.put("b", "1");
  const content = await m1.content();
  await recording.until(wanted);
  const atMs = Date.now();
  const last = await m1.put("a", "spoilt");
  await recording.until(last);
  await recording.stop();
  const from = ["--directory", place.path, "--revision", String(wanted)];
  const dry = await m1.restore(...from, "--dry-run");
  assert.match(dry.stdout, /restores {2}revision 4 of .*: the backup, and 2 revisions recorded after it/);
  const at = new Date(atMs).toISOString();
  const byTime = await m1.restore("--directory", place.path, "--at", at, "--dry-run");
  assert.match(byTime.stdout, /restores {2}revision 4 of /, byTime.stderr);
  assert.match(byTime.stdout, /^time {6}\S+\+00:00 \(\S+Z\)\n/);
  assert.match(dry.stdout, /drops {5}what was written later, up to revision 5/);
  assert.equal((await m1.content()).revision, last);
  const { exit, stdout, stderr } = await m1.restore(...from);
  assert.equal(exit, 0, stderr + stdout);
  assert.deepEqual(await m1.content(), { ...content, revision: 1_000_000_000 });
  const names = await readdir(m1.dataDir);
  assert.deepEqual(names.filter((name) => name.startsWith("member.before-")).length, 1);
  assert.ok(!names.includes("restored"));
  const again = await m1.restore(...from);
  assert.match(again.stdout, /was restored to this point at/);
  assert.equal(again.exit, 0, again.stderr);
  const changes = async (...flags: string[]) =>
    JSON.parse((await m1.restore(...from, "-w", "json", ...flags)).stdout).changed;
  assert.deepEqual([await changes("--dry-run"), await changes()], [false, false]);
  assert.equal(await changes("--dry-run", "--token=other"), true);
  await m1.put("a", "spoilt again");
  assert.deepEqual([await changes("--dry-run"), await changes()], [true, true]);
});

test("three members that run the same command are one cluster", async (t) => {
  const { machines, place } = await startMachines(t, "m1", "m2", "m3");
  const [m1, m2, m3] = machines as [ServiceHost, ServiceHost, ServiceHost];
  await m1.put("a", "1");
  const { keys } = await m2.content();
  await place.backUp(m1.client);
  await m3.put("a", "2");
  const results = await Promise.all(machines.map((machine) => machine.restore("--directory", place.path, "--latest")));
  for (const { exit, stderr, stdout } of results) assert.equal(exit, 0, stderr + stdout);
  for (const machine of machines) {
    assert.deepEqual(await machine.content(), { keys, revision: 1_000_000_000 });
  }
});

for (const names of [
  ["m1", "m2", "m3"],
  ["m1", "m2", "m3", "m4", "m5"],
]) {
  test(`one command checks and then restores ${names.length} members, and enables their units`, async (t) => {
    const { machines, place, services } = await startMachines(t, ...names);
    const [m1, m2, m3] = machines as [ServiceHost, ServiceHost, ServiceHost];
    const ssh = join(await temporaryDirectory(t), "ssh");
    const program = ownCommand("etcdctl").map(shellQuote).join(" ");
    const remote = `${program} $* --file ${m1.at("..")}/$name/etcd.conf --service $name`;
    const broken = `case "$name $*" in "$BROKEN"*--yes*) exit 255 ;; esac`;
    await writeFile(ssh, `name=$1; shift 2\n${broken}\nexec sh -c "${remote}"\n`);
    const restore = (brokenAt = "none") =>
      m1
        .restoring("--directory", place.path, "--latest", "--ssh-command", `BROKEN=${brokenAt} sh ${ssh} {name}`)
        .end(300_000);
    const calls: string[] = [];
    services.hook = (verb, unit) => void (/stop|enable/.test(verb) && calls.push(`${verb} ${unit}`));
    await m1.put("a", "1");
    const { keys } = await m1.content();
    await place.backUp(m1.client);
    await m1.put("a", "2");

    const settings = await readFile(m3.settingsFile, "utf8");
    for (const [wrong, error] of [
      [await readFile(m2.settingsFile, "utf8"), /on m3 .*describes m2=.*; expected m3=/],
      [`${settings}ETCD_LIMITS_FILE=/nonexistent\n`, /on m3 .*could not start/],
    ] as const) {
      await writeFile(m3.settingsFile, wrong);
      assert.match((await restore()).stderr, error);
      assert.deepEqual(calls, []);
    }
    await writeFile(m3.settingsFile, settings);
    assert.match((await restore("m3")).stderr, /connection has failed.*\nm1 is restored. To finish, .* on m3/);
    const { exit, stdout, stderr } = await restore();
    assert.equal(exit, 0, stdout + stderr);
    for (const machine of machines) {
      assert.deepEqual(await machine.content(), { keys, revision: 1_000_000_000 });
      assert.ok(calls.includes(`enable ${machine.name}`));
      assert.equal(calls.filter((call) => call === `stop ${machine.name}`).length, 1);
    }
  });
}

test("the plan says that acknowledged writes are dropped, as long as the old majority runs", async (t) => {
  const { machines, place, services } = await startMachines(t, "m1", "m2", "m3");
  const m1 = machines[0]!;
  await m1.put("a", "1");
  await place.backUp(m1.client);
  const plan = async () => (await m1.restore("--directory", place.path, "--latest", "--dry-run")).stdout;
  for (const name of ["m1", "m2"]) {
    assert.match(await plan(), /^clients +the old cluster acknowledges writes .* dropped/m);
    await services.run("stop", name);
  }
  assert.match(await plan(), /^service .*\nNothing was changed/m);
});

test("outdated settings do not decide the members, and the other machines need no backups", async (t) => {
  const { machines, place, services } = await startMachines(t, "m1", "m2", "m3");
  const [m1, m2, m3] = machines as [ServiceHost, ServiceHost, ServiceHost];
  await m1.put("a", "1");
  const { keys } = await m1.content();
  await place.backUp(m1.client);
  const recording = startRecording(t, { directory: place.path, endpoint: m1.client });
  await recording.begun();
  const settings = await Promise.all(machines.map(({ settingsFile }) => readFile(settingsFile, "utf8")));
  for (const [n, { name, peer, settingsFile }] of machines.entries()) {
    await writeFile(settingsFile, settings[n]!.replace(/(INITIAL_CLUSTER)=.*/, `$1=${name}=http://${peer}`));
    await services.run("stop", name);
  }
  const first = m1.restore("--directory", place.path, "--latest");
  await eventually("m1 runs, and m2 is restored", async () => (await m2.restore("--like", "m1")).exit === 0);
  assert.match((await first).stdout, /with m2, m3: .*\nsettings {2}list other members than the data directory/);
  const last = await m3.restore("--like", "m1");
  assert.equal(last.exit, 0, last.stderr);
  for (const [n, machine] of machines.entries()) {
    assert.deepEqual(await machine.content(), { keys, revision: 1_000_000_000 });
    assert.equal(await readFile(machine.settingsFile, "utf8"), settings[n]);
  }
  await recording.begun(1_000_000_000);
  assert.match(recording.stderrText, /the cluster ID has changed; taking a new backup/);
  await recording.until(await m3.put("a", "2"));
  await recording.stop();
});

test("one machine is restored as the only member, although its settings have listed others", async (t) => {
  const { machines, place, services } = await startMachines(t, "m1", "m2");
  const m1 = machines[0]!;
  await m1.put("a", "1");
  await place.backUp(m1.client);
  await services.run("stop", "m2");
  const alone = `m1=http://${m1.peer}`;
  let settingsAtStart = "";
  services.hook = async (verb) => {
    if (verb === "start") settingsAtStart = await readFile(m1.settingsFile, "utf8");
    return undefined;
  };
  const { exit, stdout, stderr } = await m1.restore("--directory", place.path, "--latest", "--initial-cluster", alone);
  assert.equal(exit, 0, stderr + stdout);
  // With the former list, the member would report cluster-differs, for which the command fails.
  assert.equal(/^ETCD_INITIAL_CLUSTER=(.*)/m.exec(settingsAtStart)?.[1], alone);
});

test("authentication is turned off only by --disable-auth, and the plan lists the users that come back", async (t) => {
  const { machines, place, services } = await startMachines(t, "m1");
  const [m1] = machines as [ServiceHost];
  const root = ["--user=root:secret", "--dial-timeout=60s"];
  const run = async (command: string) =>
    assert.equal(await runEtcdctl([...command.split(" "), "--endpoints", m1.client, ...root], fakeIo()), 0);
  const plan = async (...from: string[]) => (await m1.restore(...from, "--dry-run")).stdout;
  const latest = ["--latest", "--directory", place.path];
  for (const command of ["user add root:secret", "user grant-role root root", "user add ann:x"]) await run(command);
  const open = await place.backUp(m1.client);
  const alone = await place.at(`${place.path}-other`).backUp(m1.client);
  const isQuiet = async (...from: string[]) => assert.doesNotMatch(await plan(...from), /^(auth|users) /m);
  const isRefused = async (reason: RegExp, ...from: string[]) => {
    const { exit, stderr } = await m1.restore(...from);
    assert.match(stderr, reason);
    assert.match(stderr, /--disable-auth/);
    assert.notEqual(exit, 0);
  };
  await isQuiet(...latest);
  await run("auth enable");
  await isRefused(/authentication is enabled now/, ...latest);
  const withAnn = await place.backUp(m1.client, root);
  await isQuiet(...latest);
  for (const command of ["user delete ann", "user add bob:x", "role add app", "user grant-role root app"])
    await run(command);
  const changed = /come back.*: ann\n.*former roles.*: root\n.*are deleted: bob\n/;
  assert.match(await plan(...latest), changed);
  await run("auth disable");
  assert.match(await plan(...latest), /auth +is turned on/);
  await isQuiet(await place.backUp(m1.client));
  await run("auth enable");

  await services.run("stop", "m1");
  assert.match(await plan(withAnn), changed);
  await isRefused(/authentication is enabled now/, alone);
  // The backend has lost the users, and the WAL no longer has them.
  for (const part of ["store", "wal"]) await rm(join(m1.dataDir, "member", part), { recursive: true });
  await mkdir(join(m1.dataDir, "member/store"));
  await isRefused(/the current users cannot be read/, alone);
  assert.match(await plan(withAnn), /come back.*: ann, root\n/);
  const { exit, stdout, stderr } = await m1.restore(open, "--disable-auth");
  assert.equal(exit, 0, stderr);
  assert.match(stdout, /auth +will be OFF/);
});
