// Scenarios for a cluster of both kinds, whoever leads it. Each leaves the cluster healthy.
import assert from "node:assert/strict";
import { logHeldAfterSnapshotMs } from "../../../src/server/core/snapshots/limits.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import type { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { type ClusterMember, type MemberKind, runsUpstream } from "../../support/cluster/member.ts";
import { agreement, revisionOf, statusOf } from "../../support/cluster/observe.ts";
import {
  compact,
  defragment,
  disarmNoSpace,
  fill,
  get,
  goneOn,
  grant,
  keepAlive,
  leaseFacts,
  put,
  putRejection,
  raiseNoSpace,
  remove,
  swap,
} from "../../support/cluster/requests.ts";

const { PutRequest } = etcdserverpb;
const { Put } = services["etcdserverpb.KV"];

/**
 * A leader keeps this many entries for members that lag; beyond them it must send a snapshot. In upstream etcd 3.4 it
 * is not a setting.
 */
const keptEntries = { upstream: 5_000, appliance: 500 } as const;
/** Entries of the log between two snapshots, as the tests start members. */
const snapshotCount = 100;
const resourceExhausted = 8;
const largeValueBytes = 1_500_000;
/** Members raise it to the minimum that their election timeout allows. */
const shortTtlSeconds = 1;
const longTtlSeconds = 600;

/** `--quota-backend-bytes` of members that run out of space. */
export const smallQuotaBytes = 8_000_000;
const spaceValueBytes = 500_000;

/**
 * Frequent snapshots keep the scenarios short. Without pre-vote, which is off in 3.4, a member that returns may depose
 * the leader, and the next leader may still have the entries that were meant to arrive as a snapshot.
 */
export const mixedArgs = ["--snapshot-count", String(snapshotCount), "--pre-vote"] as const;

export function catchUpArgs(kind: MemberKind): readonly string[] {
  return runsUpstream(kind) ? [] : ["--snapshot-catchup-entries", `${keptEntries.appliance}`];
}

export async function writesThroughEveryMember(cluster: Cluster): Promise<void> {
  for (const member of cluster.members) {
    const [key, other] = [`kv/${member.name}`, `kv/other/${member.name}`];
    await put(member, [key, "one"]);
    for (const reader of cluster.members) assert.equal(await get(reader, key), "one");
    const keys = [key, other] as const;
    assert.equal(await swap(member, { keys, from: "another", to: "two" }), false);
    assert.equal(await swap(member, { keys, from: "one", to: "two" }), true);
    for (const reader of cluster.members) assert.equal(await get(reader, other), "two");
  }
  await largeValues(cluster);
  const writer = cluster.members.at(-1)!;
  assert.equal(await remove(writer, "kv/other/"), cluster.members.length);
  const revision = await put(writer, ["kv/last", "x"]);
  await compact(writer, revision - 1);
  const held = await agreement(cluster.members);
  assert.equal(held.compactRevision, revision - 1);
}

/** Nearly the maximum size of a request: more than fits into one message between members with others. */
async function largeValues(cluster: Cluster): Promise<void> {
  const values = cluster.members.map(({ name }) => name.padEnd(largeValueBytes, name));
  await Promise.all(cluster.members.map((member, place) => put(member, ["kv/large", values[place]!])));
  const [held, ...others] = await Promise.all(cluster.members.map((member) => get(member, "kv/large")));
  assert.ok(values.includes(held!));
  for (const other of others) assert.ok(other === held, "all members hold the same large value");
}

/**
 * Granted and renewed through each member; one expires, the others stay, and all members report the same.
 * @param applyFirst - A member that must apply each grant before the renewals. A linearizable read waits for that.
 */
export async function leasesThroughEveryMember(cluster: Cluster, applyFirst?: ClusterMember): Promise<void> {
  // On a busy machine the lease can expire before the put.
  const expiring = await eventually("a key is attached to a short lease", async () => {
    const lease = await grant(cluster.members[0]!, shortTtlSeconds);
    await put(cluster.members.at(-1)!, ["lease/expiring", "x"], { lease });
    return lease;
  });
  for (const member of cluster.members) {
    const lease = await grant(member, longTtlSeconds);
    const key = `lease/${member.name}`;
    await put(member, [key, "x"], { lease });
    if (applyFirst !== undefined) await get(applyFirst, key);
    for (const other of cluster.members) {
      assert.equal(await keepAlive(other, lease), longTtlSeconds, `renewed on ${other.name}`);
      const { ttl, ...facts } = await leaseFacts(other, lease);
      assert.deepEqual(facts, { grantedTtl: longTtlSeconds, keys: [key] });
      assert.ok(ttl > longTtlSeconds - 10 && ttl <= longTtlSeconds, `${ttl} s on ${other.name}`);
    }
  }
  for (const member of cluster.members) {
    await goneOn(member, "lease/expiring");
    assert.equal((await leaseFacts(member, expiring)).ttl, -1);
    assert.equal(await keepAlive(member, expiring), 0);
  }
  await agreement(cluster.members);
}

/** An alarm for each member stops writes everywhere until it is disarmed through another. */
export async function alarmsOfEveryMember(cluster: Cluster): Promise<void> {
  for (const [place, member] of cluster.members.entries()) {
    const other = cluster.members[(place + 1) % cluster.members.length]!;
    await raiseNoSpace(other, member.id);
    const { alarms } = await agreement(cluster.members);
    assert.deepEqual(alarms, [`${member.id.toString(16)} 1`]);
    for (const asked of cluster.members) {
      const { code, details } = await putRejection(asked, "alarm");
      assert.equal(code, resourceExhausted);
      assert.equal(details, "etcdserver: mvcc: database space exceeded");
    }
    await disarmNoSpace(member, member.id);
    assert.deepEqual((await agreement(cluster.members)).alarms, []);
    await put(other, ["alarm", "over"]);
  }
}

/** Each member has its own space, but if one has no more left, all are affected. */
export async function spaceRunsOut(cluster: Cluster, small: ClusterMember): Promise<void> {
  const [other] = cluster.members.filter((member) => member !== small);
  const refused = await eventually(`${small.name} has no space left`, async () => {
    const key = Buffer.from("space");
    const request = PutRequest.create({ key, value: Buffer.alloc(spaceValueBytes, 1) });
    const outcome = await small.client.call(Put, request);
    return outcome.kind === "failed" ? outcome.error : undefined;
  });
  assert.equal(refused.details, "etcdserver: mvcc: database space exceeded");
  const { alarms } = await eventually("all members know", async () => {
    const held = await agreement(cluster.members);
    return held.alarms.length > 0 ? held : undefined;
  });
  assert.deepEqual(alarms, [`${small.id.toString(16)} 1`]);
  assert.equal((await putRejection(other!, "space")).code, resourceExhausted);
  assert.equal(await remove(other!, "space"), 1);
  await compact(other!, await revisionOf(other!));
  await eventually(`${small.name} has space again`, async () => {
    await defragment(small);
    return (await statusOf(small)).dbSize < smallQuotaBytes / 2;
  });
  await disarmNoSpace(other!, small.id);
  await put(small, ["space", "again"]);
  assert.deepEqual((await agreement(cluster.members)).alarms, []);
}

async function snapshotsReceived(member: ClusterMember): Promise<number> {
  const lines = (await member.get("/metrics"))?.body.split("\n") ?? [];
  return lines
    .filter((line) => line.startsWith("etcd_network_snapshot_receive_success"))
    .reduce((total, line) => total + Number(line.slice(line.lastIndexOf(" "))), 0);
}

/**
 * A leader that has sent a snapshot keeps its whole log for a while. An appliance may have sent one when the cluster
 * started: it cuts its log if an upstream member publishes itself before the cluster has a version.
 */
async function fillUntilLogIsCompacted(leader: ClusterMember): Promise<void> {
  const from = leader.log.length;
  const probe = async (): Promise<boolean> => {
    await fill(leader, { puts: 2 * snapshotCount, prefix: "away/late/" });
    return leader.isUpstream || leader.log.includes("compacted Raft logs", from);
  };
  await eventually("the leader compacts its raft log", probe, { withinMs: 2 * logHeldAfterSnapshotMs, everyMs: 200 });
}

/**
 * While the member is away, the log grows so far that it needs a snapshot to return. Between members of the appliance
 * the snapshot comes as files, otherwise as a bbolt file.
 */
export async function awayUntilSnapshot(cluster: Cluster, away: ClusterMember): Promise<void> {
  let leader = await cluster.leader();
  assert.notEqual(leader, away);
  const lease = await grant(leader, longTtlSeconds);
  await away.stop();
  const awayFrom = away.logEnd;
  // On a busy machine another may lead meanwhile, which keeps more entries.
  for (let filled: ClusterMember | undefined; filled !== leader; leader = await cluster.leader()) {
    filled = leader;
    const kept = keptEntries[leader.isUpstream ? "upstream" : "appliance"];
    await fill(leader, { puts: kept + 3 * snapshotCount, prefix: "away/" });
  }
  const revision = await put(leader, [`lease/away/${away.name}`, "x"], { lease });
  await remove(leader, "kv/");
  await compact(leader, revision);
  await fillUntilLogIsCompacted(leader);
  away.start();
  await cluster.hasCaughtUp(away);
  await cluster.ready();
  assert.ok((await snapshotsReceived(away)) > 0, `${away.name} came back without a snapshot`);
  if (away.kind === "appliance") {
    const format = leader.kind === "appliance" ? "files" : "bolt";
    await away.logShows(new RegExp(`"created a backend from the leader's snapshot".*"${format}"`), awayFrom);
  }
  await agreement(cluster.members);
  // A member that returned this way is a normal member.
  await put(away, ["away/back", away.name]);
  assert.equal(await keepAlive(away, lease), longTtlSeconds);
}

/** Each member in turn is stopped or killed, and started again. */
export async function restartsOfEveryMember(cluster: Cluster): Promise<void> {
  for (const how of ["kill", "stop"] as const) {
    for (const member of [...cluster.members]) {
      const key = `restart/${member.name}/${how}`;
      await put(member, [key, "before"]);
      await member[how]();
      const leader = await cluster.leader();
      await put(leader, [key, "meanwhile"]);
      member.start();
      await cluster.ready();
      assert.equal(await get(member, key), "meanwhile");
    }
  }
  await agreement(cluster.members);
}

/** A voter joins, participates, and leaves again; so does a learner, after a promotion. */
export async function membersComeAndGo(cluster: Cluster, kind: ClusterMember["kind"]): Promise<void> {
  for (const learner of [true, false]) {
    const member = await cluster.add({ kind }, { learner });
    if (learner) {
      await cluster.promote(member);
      await eventually(`${member.name} votes`, async () => !(await statusOf(member)).isLearner);
    }
    await put(member, [`joined/${member.name}`, "x"]);
    await agreement(cluster.members);
    await cluster.remove(member);
    await member.exited;
    await agreement(cluster.members);
  }
}
