// Goal: members find their cluster in every supported way, members of both kinds find the same one, and a member that
// does not belong to it is rejected. Method: processes, with an upstream etcd as the discovery service.
// @mixed-versions
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { type TestContext, test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { Cluster, stableElections } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { ClusterMember, type MemberKind } from "../../support/cluster/member.ts";
import { agreedLeader, statusOf } from "../../support/cluster/observe.ts";
import { getText } from "../../support/get-text.ts";
import { requireUpstream, requireUpstreamMinor, upstreamMinor } from "../../support/upstream.ts";

const { PutRequest, RangeRequest, MemberAddRequest, MemberListRequest, MemberUpdateRequest } = etcdserverpb;
const { Put, Range } = services["etcdserverpb.KV"];
const { MemberAdd, MemberList, MemberUpdate } = services["etcdserverpb.Cluster"];

async function create(t: TestContext, kind: MemberKind, name: string): Promise<ClusterMember> {
  const member = await ClusterMember.create({ kind, name });
  t.after(() => member.dispose());
  return member;
}

/** The first version without the v2 API, which discovery by URL needs, and with discovery through another cluster. */
const withoutV2 = 6;
const hasV2 = upstreamMinor() < withoutV2;

/** A single upstream etcd that serves discovery for clusters of three. */
async function startService(t: TestContext): Promise<ClusterMember> {
  const service = await create(t, "upstream", "service");
  const v2 = hasV2 ? ["--enable-v2"] : [];
  service.start(["--initial-cluster", service.initialEntry, ...v2]);
  await service.ready();
  return service;
}

async function put(member: ClusterMember, key: string, value: string): Promise<void> {
  const request = PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value) });
  await member.client.request(Put, request);
}

async function get(member: ClusterMember, key: string): Promise<string | undefined> {
  const response = await member.client.request(Range, RangeRequest.create({ key: Buffer.from(key) }));
  return response.kvs[0]?.value.toString();
}

async function namesOf(member: ClusterMember): Promise<string[]> {
  const { members } = await member.client.request(MemberList, MemberListRequest.create({}));
  return members.map(({ name }) => name).sort();
}

async function membersMeet(t: TestContext, kinds: readonly MemberKind[], discovery: readonly string[]): Promise<void> {
  const members: ClusterMember[] = [];
  for (const [n, kind] of kinds.entries()) members.push(await create(t, kind, `m${n + 1}`));
  for (const member of members) member.start([...discovery, ...stableElections]);
  await Promise.all(members.map((member) => member.ready()));
  await eventually("all members name one leader", () => agreedLeader(members));
  await put(members[0]!, "met", "yes");
  for (const member of members) {
    assert.equal(await get(member, "met"), "yes");
    await eventually("all have published their names", async () =>
      (await namesOf(member)).every((name) => name !== ""),
    );
    assert.deepEqual(await namesOf(member), ["m1", "m2", "m3"]);
  }

  const fourth = await create(t, "appliance", "m4");
  fourth.start([...discovery, "--discovery-fallback=exit"]);
  assert.equal((await fourth.exited).code, 1);
  assert.match(fourth.log, /discovery: cluster is full/);
}

async function meetAtUrl(t: TestContext): Promise<void> {
  if (requireUpstream(t, "etcd") === undefined) return;
  const service = await startService(t);
  const url = `http://${service.endpoint}/v2/keys/_etcd/registry/tok`;
  await fetch(`${url}/_config/size`, { method: "PUT", body: new URLSearchParams({ value: "3" }) });
  await membersMeet(t, ["appliance", "upstream", "appliance"], ["--discovery", url]);
  const fifth = await create(t, "appliance", "m5");
  fifth.start(["--discovery", url]);
  await fifth.ready();
  assert.match(fifth.log, /the cluster is full; becoming a proxy/);
  assert.equal(await get(fifth, "met"), "yes");
  assert.deepEqual(await namesOf(fifth), ["m1", "m2", "m3"]);
  // It remains a proxy after a restart.
  await fifth.stop();
  fifth.start();
  await fifth.ready();
  assert.equal(await get(fifth, "met"), "yes");
}

test("members of both kinds meet at a discovery URL", async (t) => {
  if (requireUpstreamMinor(t, { max: withoutV2 - 1 })) await meetAtUrl(t);
});

test("members meet at another etcd cluster", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const service = await startService(t);
  await put(service, "/_etcd/registry/tok/_config/size", "3");
  const discovery = ["--discovery-endpoints", service.endpoint, "--discovery-token", "tok"];
  await membersMeet(t, ["appliance", hasV2 ? "appliance" : "upstream", "appliance"], discovery);
});

test("a founder with only itself in --initial-cluster does not start an empty cluster when it has lost its data", async (t) => {
  const founder = await create(t, "appliance", "founder");
  const alone = ["--initial-cluster", founder.initialEntry, ...stableElections];
  founder.start(alone);
  await founder.ready();
  const second = await create(t, "appliance", "second");
  const peerUrls = [second.initialEntry.split("=")[1]!];
  await founder.client.request(MemberAdd, MemberAddRequest.create({ peerUrls }));
  const entries = `${founder.initialEntry},${second.initialEntry}`;
  second.start(["--initial-cluster", entries, "--initial-cluster-state", "existing"]);
  await second.ready();
  await eventually("the founder has recorded its peer", async () => existsSync(`${founder.dataDir}.peers`));
  await founder.kill();
  await rm(founder.dataDir, { recursive: true });
  founder.start(alone);
  assert.equal((await founder.exited).code, 1);
  assert.match(founder.log, /Cannot start a new cluster: member [0-9a-f]+ has already been boot/);

  await second.kill();
  founder.start(alone);
  assert.equal((await founder.exited).code, 1);
  assert.ok(founder.log.includes(`none of the members in ${founder.dataDir}.peers responds`), founder.log);
  await rm(`${founder.dataDir}.peers`);
  founder.start(alone);
  await founder.ready();
});

test("a member that lost its data cannot restart or rejoin under its old identity", async () => {
  const options = { members: [{ kind: "appliance" }, { kind: "appliance" }, { kind: "appliance" }] } as const;
  await Cluster.with(options, async (cluster) => {
    const [member] = await cluster.followers();
    await member!.kill();
    await rm(member!.dataDir, { recursive: true });
    member!.start();
    assert.equal((await member!.exited).code, 1);
    assert.match(member!.log, /Cannot start a new cluster: member [0-9a-f]+ has already been boot/);
    const entries = cluster.members.map(({ initialEntry }) => initialEntry).join(",");
    member!.start(["--initial-cluster", entries, "--initial-cluster-state", "existing"]);
    assert.equal((await member!.exited).code, 1);
    assert.match(member!.log, /Cannot join the cluster: member [0-9a-f]+ \(m\d\) has already been/);
  });
});

test("a member that was not added cannot join", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const options = { members: [{ kind: "upstream" }] } as const;
  await Cluster.with(options, async ({ members }) => {
    const stranger = await create(t, "appliance", "m2");
    const entries = `${members[0]!.initialEntry},${stranger.initialEntry}`;
    stranger.start(["--initial-cluster", entries, "--initial-cluster-state", "existing"]);
    assert.equal((await stranger.exited).code, 1);
    assert.match(stranger.log, /member count is unequal: --initial-cluster has 2, the cluster has 1/);
  });
});

test("the last member of a lost cluster continues alone, and others may join it", async (t) => {
  const options = { members: [{ kind: "appliance" }, { kind: "appliance" }, { kind: "appliance" }] } as const;
  await Cluster.with(options, async (cluster) => {
    const leader = await cluster.leader();
    for (let n = 0; n < 20; n += 1) await put(leader, `key${n}`, `value${n}`);
    const [last, ...lost] = await cluster.followers();
    await cluster.hasCaughtUp(last!);
    await Promise.all([leader, ...lost].map((member) => member.kill()));
    await last!.stop();

    last!.start(["--force-new-cluster", ...stableElections]);
    const first = await eventually("a member list", () => getText(`${last!.peerUrl}/members`), { everyMs: 1 });
    assert.equal(JSON.parse(first.body).length, 1, first.body);
    await last!.ready();
    assert.deepEqual(await namesOf(last!), [last!.name]);
    for (let n = 0; n < 20; n += 1) assert.equal(await get(last!, `key${n}`), `value${n}`);
    await put(last!, "later", "1");
    await last!.stop();
    last!.start(stableElections);
    await last!.ready();
    assert.equal(await get(last!, "later"), "1");
    const next = await create(t, "appliance", "next");
    const added = MemberAddRequest.create({ peerUrls: [next.peerUrl] });
    await last!.client.request(MemberAdd, added);
    const entries = `${last!.initialEntry},${next.initialEntry}`;
    next.start(["--initial-cluster", entries, "--initial-cluster-state", "existing"]);
    await next.ready();
    assert.equal(await get(next, "later"), "1");
  });
});

test("a member moves to another address and the others find it there", async (t) => {
  const options = { members: [{ kind: "appliance" }, { kind: "appliance" }, { kind: "appliance" }] } as const;
  await Cluster.with(options, async (cluster) => {
    const [member] = await cluster.followers();
    const place = await create(t, "appliance", "place");
    await member!.stop();
    const urls = ["--listen-peer-urls", place.peerUrl];
    member!.start([...urls, "--initial-advertise-peer-urls", place.peerUrl, ...stableElections]);
    await member!.logShows(/knows this member by other peer URLs.*member update/, 0);
    const leader = await cluster.leader();
    await leader.client.request(
      MemberUpdate,
      MemberUpdateRequest.create({ id: member!.id, peerUrls: [place.peerUrl] }),
    );
    await put(leader, "moved", "1");
    await cluster.hasCaughtUp(member!);
    const { leader: known } = await statusOf(member!);
    assert.notEqual(known, 0n);
  });
});
