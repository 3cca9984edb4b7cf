// `etcdctl cluster recover` where one survivor is an appliance and the other one runs upstream etcd, which was
// restarted after the loss and serves no clients.
import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { runCommand } from "../../support/command.ts";
import { ownCommand } from "../../support/own-command.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { Operator } from "./cluster-command.ts";
import { Machines } from "./machines.ts";
import { restartCommand } from "./restart-command.ts";

const { PutRequest } = etcdserverpb;
const { Put } = services["etcdserverpb.KV"];

/** More than the buffers of a suspended member's connections hold. */
const filling = Buffer.alloc(1_000_000, "x");

/** Four members, of which m2 runs upstream etcd. Then m3 and m4 are lost, and `late` never got the last writes. */
async function halved(t: TestContext, late: "m1" | "m2") {
  const machines = await Machines.open(t);
  const members = [
    await machines.add("m1"),
    await machines.add("m2", { kind: "upstream" }),
    await machines.add("m3"),
    await machines.add("m4"),
  ] as const;
  const [m1, m2, m3, m4] = members;
  const list = members.map(({ initialEntry }) => initialEntry).join(",");
  for (const member of members) {
    machines.writeSettings(member);
    member.start(["--initial-cluster", list]);
  }
  await machines.ready();
  const operator = new Operator(t, { ETCDCTL_ENDPOINTS: m1.endpoint });
  const leader = await machines.leader();
  if (leader !== m3) {
    const move = ["--endpoints", leader.endpoint, "move-leader", m3.id.toString(16)];
    assert.equal((await operator.run(...move)).exit, 0);
  }
  const [behind, ahead] = late === "m1" ? [m1, m2] : [m2, m1];
  const put = (value: Buffer) => m3.client.request(Put, PutRequest.create({ key: value.subarray(0, 4), value }));
  await put(Buffer.from("early"));
  behind.suspend();
  for (let writes = 0; writes < 24; writes++) await put(filling);
  await put(Buffer.from("last"));
  const data = await operator.dataAt(m3.endpoint);
  await eventually("the other survivor has all", async () => (await operator.dataAt(ahead.endpoint)) === data);
  await Promise.all([m3.kill(), m4.kill()]);
  behind.resume();
  // It serves no clients from here on.
  await m2.kill();
  m2.start();
  const command = await restartCommand(t, (name) => machines.restart(name));
  const recover = (name: string) => [
    "cluster",
    "recover",
    "--yes",
    "--restart-command",
    command,
    "--file",
    machines.fileOf(name),
    "--out",
    machines.directory,
  ];
  return { machines, operator, data, m1, m2, recover };
}

test("an upstream survivor that is behind rejoins, interrupted after every change", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const { data, m1, m2, machines, operator, recover } = await halved(t, "m2");
  const list = `${m1.initialEntry},${m2.initialEntry}`;
  let isBack = false;
  const { changes } = await operator.throughInterruptions(recover("m1"), {
    says: new RegExp(`ETCD_INITIAL_CLUSTER=${list}\n`),
    async run() {
      if (isBack) return;
      isBack = true;
      await m2.stop();
      await rm(m2.dataDir, { recursive: true });
      m2.start(["--initial-cluster-state", "existing", "--initial-cluster", list]);
    },
  });
  t.diagnostic(`interrupted after ${changes.length} changes`);
  await machines.ready();
  for (const member of [m1, m2]) assert.equal(await operator.dataAt(member.endpoint), data);
  const { stdout: members } = await operator.run("member", "list");
  assert.equal(members.match(/, started, m[12], .*, false$/gm)?.length, 2, members);
});

test("if an upstream survivor is ahead, the cluster continues with its data in an appliance", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const { data, m2, machines, operator, recover } = await halved(t, "m1");
  const { exit, stderr, stdout } = await operator.run(...recover("m1"));
  assert.equal(exit, 1, stdout);
  assert.match(stderr, /m2 \(.*\) is ahead: .*; import its data into an appliance, and run this/);
  await m2.stop();
  const [program, ...args] = ownCommand("etcdutl");
  const to = join(m2.dataDir, "data");
  const imported = await runCommand(program, [...args, "import", m2.dataDir, "--data-dir", to]);
  assert.equal(imported.exit, 0, imported.stderr);
  const appliance = await machines.add("m2");
  appliance.start();
  const end = await operator.run(...recover("m2"), "--without", "m1");
  assert.equal(end.exit, 0, end.stderr + end.stdout);
  assert.equal(await operator.dataAt(appliance.endpoint), data);
});
