// `etcdctl cluster recover`: two of four members are permanently lost, and the survivors do not have the same data.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { dataDirLockName, tryLock } from "../../../src/store/datadir/layout/index.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { appendGarbage, awaitCondition } from "../../server/repair/repairs.ts";
import { Load } from "../../support/cluster/load.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { get, put } from "../../support/cluster/requests.ts";
import { Conversation } from "../../support/command.ts";
import { Operator } from "./cluster-command.ts";
import { Machines } from "./machines.ts";

const { AlarmAction, AlarmRequest, AlarmType, PutRequest } = etcdserverpb;
const { Put } = services["etcdserverpb.KV"];

test("the most up-to-date survivor continues with all data, and the other one rejoins", async (t) => {
  const machines = await Machines.open(t);
  const [m1, m2, m3, m4] = [
    await machines.add("m1"),
    await machines.add("m2"),
    await machines.add("m3"),
    await machines.add("m4"),
  ] as [ClusterMember, ClusterMember, ClusterMember, ClusterMember];
  await machines.startCluster();
  const load = await Load.start(machines);
  await load.goesOn();
  await load.finish();
  const operator = new Operator(t, { ETCDCTL_ENDPOINTS: `${m1.endpoint},${m2.endpoint}` });
  const everything = (member: ClusterMember) => operator.dataAt(member.endpoint);
  const recoverOn = (name: string) => [
    "cluster",
    "recover",
    "--yes",
    "--file",
    machines.fileOf(name),
    "--out",
    machines.directory,
  ];
  const unneeded = await operator.run(...recoverOn("m2"));
  assert.match(unneeded.stdout, /^Nothing to do: the cluster has a leader/, unneeded.stderr);

  // m1 misses the last writes. m2 has them, but cannot replicate them to m1, as it is not the leader.
  const leader = await machines.leader();
  if (leader !== m3) {
    const moved = await operator.run("--endpoints", leader.endpoint, "move-leader", m3.id.toString(16));
    assert.equal(moved.exit, 0, moved.stderr);
  }
  m1.suspend();
  // More than the buffers of its connections hold, which it would still read afterwards.
  const filling = Buffer.alloc(1_000_000, "x");
  for (let writes = 0; writes < 24; writes++) {
    await m2.client.request(Put, PutRequest.create({ key: Buffer.from("last"), value: filling }));
  }
  assert.equal((await operator.run("--endpoints", m2.endpoint, "put", "last", "1")).exit, 0);
  // Its lease would expire at some time during this test.
  assert.equal((await operator.run("--endpoints", m2.endpoint, "del", "load/leased")).exit, 0);
  const before = await everything(m2);
  await Promise.all([m3.kill(), m4.kill()]);
  m1.resume();
  const behind = await operator.run(...recoverOn("m1"));
  assert.match(behind.stderr, /m2 \(.*\) is ahead: .* run this command there/, behind.stdout);

  const recover = recoverOn("m2");
  await operator.killAtStep(1, ...recover);
  const recovering = operator.begin(...recover);
  await recovering.until(/restart it there/, 60_000);
  assert.doesNotMatch(readFileSync(machines.fileOf("m2"), "utf8"), /^ETCD_FORCE_NEW_CLUSTER=true/m);
  await m2.stop();
  m2.start();
  await recovering.until(/^\[3\//m, 60_000);
  recovering.kill("SIGKILL");
  await recovering.end();
  assert.doesNotMatch(readFileSync(machines.fileOf("m2"), "utf8"), /^ETCD_FORCE_NEW_CLUSTER=true/m);
  assert.equal(await everything(m2), before);

  const last = operator.begin(...recover);
  await last.until(/etcdctl init --from m1\.join/, 60_000);
  const init = ["init", "--yes", "--from", join(machines.directory, "m1.join"), ...machines.placeOf(m1)];
  await m1.stop();
  const lock = tryLock(join(m1.dataDir, "data", dataDirLockName))!;
  const early = await operator.run(...init);
  assert.match(early.stderr, /a running member uses .*: stop it first/);
  lock.release();
  const { exit, stderr, stdout } = await operator.run(...init);
  assert.equal(exit, 0, stderr + stdout);
  assert.match(stdout, /the old data is kept in /);
  m1.start();
  const end = await last.end(60_000);
  assert.equal(end.exit, 0, end.stderr + end.stdout);
  assert.equal(await everything(m1), before);
  for (const { endpoint } of [m1, m2]) {
    const { stdout } = await operator.run("--endpoints", endpoint, "get", "last", "-w", "json");
    assert.equal(JSON.parse(stdout).header.revision, 1e9, "the revision is raised once, and on both");
    assert.match((await operator.run("--endpoints", endpoint, "watch", "last", "--rev=99999")).stderr, /compacted/);
  }
  const more = await Load.start(machines);
  await more.goesOn();
  await more.finish();
  const { stdout: list } = await operator.run("member", "list");
  assert.equal(list.match(/, started, m[12], .*, false$/gm)?.length, 2, list);
});

test("a run continues if the restart that an interrupted run requested takes effect after its plan", async (t) => {
  const machines = await Machines.open(t);
  const [m1, m2] = [await machines.add("m1"), await machines.add("m2")];
  await machines.startCluster();
  await m2.kill();
  const env = { ETCDCTL_ENDPOINTS: m1.endpoint };
  const recover = ["cluster", "recover", "--yes", "--file", machines.fileOf("m1"), "--out", machines.directory];
  const interrupted = new Operator(t, env).begin(...recover);
  await interrupted.until(/restart it there/, 60_000);
  interrupted.kill("SIGKILL");
  await interrupted.end();

  const program = join(import.meta.dirname, "suspended-etcdctl.ts");
  const again = new Conversation(process.execPath, [program, ...recover], { env });
  t.after(() => again.kill("SIGKILL"));
  await again.until(/suspended/, 60_000);
  await machines.restart("m1");
  await machines.ready();
  again.kill("SIGCONT");
  const { exit, stdout, stderr } = await again.end(60_000);
  assert.equal(exit, 0, stderr + stdout);
  assert.doesNotMatch(stdout, /restart it there/);
});

test("the recovery that a waiting member names works, although a lost member has left an alarm", async (t) => {
  const machines = await Machines.open(t);
  const [m1, m2, m3] = [await machines.add("m1"), await machines.add("m2"), await machines.add("m3")];
  await machines.startCluster();
  await put(m1, ["key", "kept"]);
  await m2.stop();
  const { Alarm } = services["etcdserverpb.Maintenance"];
  await put(m1, ["later", "1"]);
  await m1.client.request(
    Alarm,
    AlarmRequest.create({ action: AlarmAction.ACTIVATE, memberId: m3.id, alarm: AlarmType.CORRUPT }),
  );
  await m3.kill();
  appendGarbage(m2);
  m2.start();
  await awaitCondition(m2, ({ remedy }) => /^start m3; .* on m1, run: etcdctl cluster recover$/.test(remedy));
  const recovering = new Operator(t, {}).begin("cluster", "recover", "--yes", "--file", machines.fileOf("m1"));
  await recovering.until(/restart it there/, 60_000);
  await m1.stop();
  m1.start();
  const { exit, stderr, stdout } = await recovering.end(60_000);
  assert.equal(exit, 0, stderr + stdout);
  await put(m1, ["after", "1"]);
  assert.equal(await get(m1, "key"), "kept");
  await m2.logShows(/permanently removed/, 0);
});
