// Goal: responses report the term of the last applied entry, as upstream's do. Patroni recognizes a stale member by it.
// Method: a member without a quorum and without pre-vote raises its term alone, and is then called in every way that
// needs no quorum. The same scenario runs against upstream.
// @mixed-versions
import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { Cluster, quickElections } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import type { ClusterMember, MemberKind } from "../../support/cluster/member.ts";
import { statusOf } from "../../support/cluster/observe.ts";
import { requireUpstream } from "../../support/upstream.ts";

const { HashKVRequest, MemberListRequest, PutRequest, RangeRequest, TxnRequest, WatchRequest } = etcdserverpb;
const { Put, Range, Txn } = services["etcdserverpb.KV"];
const { HashKV } = services["etcdserverpb.Maintenance"];
const { MemberList } = services["etcdserverpb.Cluster"];
const { Watch } = services["etcdserverpb.Watch"];
const key = Buffer.from("k");
const range = RangeRequest.create({ key, serializable: true });

async function listTerms(member: ClusterMember): Promise<Record<string, number | undefined>> {
  const { client } = member;
  const createRequest = etcdserverpb.WatchCreateRequest.create({ key });
  const watch = await client.exchange(Watch, WatchRequest.create({ createRequest }));
  const success = [etcdserverpb.RequestOp.create({ requestRange: range })];
  const status = await statusOf(member);
  return {
    range: (await client.request(Range, range)).header?.raftTerm,
    txn: (await client.request(Txn, TxnRequest.create({ success }))).header?.raftTerm,
    watch: watch.kind === "answered" ? watch.response.header?.raftTerm : undefined,
    members: (await client.request(MemberList, MemberListRequest.create({}))).header?.raftTerm,
    hash: (await client.request(HashKV, HashKVRequest.create({}))).header?.raftTerm,
    statusHeader: status.header?.raftTerm,
    status: status.raftTerm,
  };
}

async function assertTerm(member: ClusterMember, expected: number): Promise<void> {
  for (const [kind, term] of Object.entries(await listTerms(member))) assert.equal(term, expected, kind);
}

async function checkTerms(kind: MemberKind): Promise<void> {
  const args = [...quickElections, "--pre-vote=false"];
  await Cluster.with({ members: [{ kind }, { kind }], args }, async (cluster) => {
    const [alone, other] = cluster.members as [ClusterMember, ClusterMember];
    const put = () => eventually("a put succeeds", () => alone.client.request(Put, PutRequest.create({ key })));
    await put();
    await other.kill();
    const findTerm = async (): Promise<number> =>
      JSON.parse((await alone.get("/debug/vars"))!.body)["raft.status"].term;
    const before = await findTerm();
    await eventually("the member raises its term", async () => (await findTerm()) > before + 1);
    const { raftTerm } = await statusOf(alone);
    assert.ok(raftTerm > 1 && raftTerm <= before, `term ${raftTerm} was applied, not one after ${before}`);
    await assertTerm(alone, raftTerm);
    other.start();
    assert.ok((await put()).header!.raftTerm > before + 1);
  });
}

test("a member that holds elections alone reports the term of its data", () => checkTerms("appliance"));

test("upstream does so too", async (t) => {
  if (requireUpstream(t, "etcd") !== undefined) await checkTerms("upstream");
});
