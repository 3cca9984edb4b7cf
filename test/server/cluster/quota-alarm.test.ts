// Goal: by default, the alarm of a full database ends by itself, and no other does. Method: real
// members are filled and compacted. An alarm is known to stay once the leader has logged why.
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { revisionOf } from "../../support/cluster/observe.ts";
import { compact, disarmNoSpace, put, raiseNoSpace } from "../../support/cluster/requests.ts";
import { runCommand } from "../../support/command.ts";
import { ownCommand } from "../../support/own-command.ts";
import { requireUpstream } from "../../support/upstream.ts";

const { Alarm } = services["etcdserverpb.Maintenance"];
const { Put } = services["etcdserverpb.KV"];

const quota = (mebibytes: number): string => `--quota-backend-bytes=${mebibytes * 2 ** 20}`;
const appliance = (...args: string[]) => ({ kind: "appliance", args }) as const;
const disarmed = /disarmed the NOSPACE alarm/;

async function listAlarms({ client }: ClusterMember): Promise<bigint[]> {
  return (await client.request(Alarm, etcdserverpb.AlarmRequest.create())).alarms.map(({ memberId }) => memberId);
}

async function fillUp(member: ClusterMember): Promise<void> {
  const request = etcdserverpb.PutRequest.create({ key: Buffer.from("key"), value: Buffer.alloc(100_000) });
  await assert.rejects(async () => {
    for (let n = 0; n < 100; n++) await member.client.request(Put, request);
  }, /database space exceeded/);
  await eventually("the alarm is raised", async () => (await listAlarms(member)).length > 0);
}

const compactAll = async (member: ClusterMember) => compact(member, await revisionOf(member));

async function ctl({ clientUrl }: ClusterMember, command: string): Promise<void> {
  const [program, ...own] = ownCommand("etcdctl");
  const { exit, stderr } = await runCommand(program, [...own, "--endpoints", clientUrl, ...command.split(" ")]);
  assert.equal(exit, 0, stderr);
}

test("the alarm waits for every member, learners too, and ends under another leader", async () => {
  const members = [appliance(quota(8)), appliance(quota(2)), appliance(quota(8))];
  await Cluster.with({ members }, async (cluster) => {
    const [m1, m2, m3] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
    const learner = await cluster.add(appliance(), { learner: true });
    await cluster.moveLeader(m1);
    await fillUp(m2);
    await m1.logShows(/more than 75% of the quota is in use on m2"/, 0);

    await learner.kill();
    await compactAll(m1);
    await cluster.moveLeader(m3);
    await m3.logShows(/no report from m4;/, 0);
    assert.deepEqual(await listAlarms(m1), [m2.id]);

    learner.start();
    await m3.logShows(disarmed, 0);
    await put(m2, ["key", "fits"]);

    // The same member's alarm now has another cause.
    await raiseNoSpace(m1, m2.id);
    await m3.logShows(/is not known to come from a member's full database/, 0);
    assert.deepEqual(await listAlarms(m1), [m2.id]);
  });
});

test("a single member with authentication ends its alarm after a restart with a larger quota", async () => {
  const args = [quota(2)];
  await Cluster.with({ members: [{ kind: "appliance", args }] }, async ({ members: [member] }) => {
    await fillUp(member!);
    for (const command of ["user add root:secret", "user grant-role root root", "auth enable"]) {
      await ctl(member!, command);
    }
    await member!.stop();
    const marker = join(member!.dataDir, "member/STATE");
    assert.ok(existsSync(marker));
    args.push(quota(8));
    member!.start();
    await member!.logShows(disarmed, 0);
    await ctl(member!, "--user root:secret put key fits");
    await member!.stop();
    assert.ok(!existsSync(marker));
  });
});

test("the alarm stays beside a member that has turned the setting off, and records nothing", async () => {
  await Cluster.with(
    { members: [appliance(), appliance("--auto-disarm-quota-alarm=false")], args: [quota(2)] },
    async (cluster) => {
      const [m1, m2] = cluster.members as [ClusterMember, ClusterMember];
      await cluster.moveLeader(m2);
      await fillUp(m2);
      await compactAll(m2);
      await cluster.moveLeader(m1);
      await m1.logShows(/no report from m2;/, 0);
      assert.ok((await listAlarms(m1)).includes(m2.id));
      assert.ok(!existsSync(join(m2.dataDir, "member/STATE")));
    },
  );
});

test("alarms stay while a member is upstream, and upstream's alarm also after it has left", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const own = appliance(quota(2));
  await Cluster.with({ members: [own, own, { kind: "upstream" }] }, async (cluster) => {
    const [m1, m2, upstream] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
    await cluster.moveLeader(m2);
    await fillUp(m1);
    await compactAll(m1);
    await raiseNoSpace(upstream, upstream.id);
    await cluster.moveLeader(m1);
    await m1.logShows(/no report from m3;/, 0);
    await cluster.remove(upstream);
    await m1.logShows(new RegExp(`the alarm of ${upstream.id.toString(16)} is not known`), 0);
    assert.ok((await listAlarms(m1)).includes(m1.id));

    await disarmNoSpace(m1, upstream.id);
    await eventually("the other alarms end", async () => (await listAlarms(m1)).length === 0);
    await put(m1, ["key", "fits"]);
  });
});
