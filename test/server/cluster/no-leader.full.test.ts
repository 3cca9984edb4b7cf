// Goal: clients decide by the status whether to retry, so a cluster in trouble must return upstream's. Method: every
// call to the last of three members, upstream's and the appliance's, long after it has lost its leader.
import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb, type MethodDescriptor, services } from "../../../src/wire/protobuf/index.ts";
import { Cluster, quickElections } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import type { ClusterMember, MemberKind } from "../../support/cluster/member.ts";
import { statusOf } from "../../support/cluster/observe.ts";
import { requireUpstream, upstreamMinor } from "../../support/upstream.ts";

const KV = services["etcdserverpb.KV"];
const Lease = services["etcdserverpb.Lease"];
const Members = services["etcdserverpb.Cluster"];
const Maintenance = services["etcdserverpb.Maintenance"];
const key = Buffer.from("key");
const responseWithinMs = 30_000;

const {
  AlarmAction,
  AlarmRequest,
  AlarmType,
  CompactionRequest,
  DefragmentRequest,
  DeleteRangeRequest,
  HashKVRequest,
  HashRequest,
  LeaseGrantRequest,
  LeaseLeasesRequest,
  LeaseRevokeRequest,
  LeaseTimeToLiveRequest,
  MemberAddRequest,
  MemberListRequest,
  MemberPromoteRequest,
  MemberRemoveRequest,
  MemberUpdateRequest,
  MoveLeaderRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  StatusRequest,
  TxnRequest,
} = etcdserverpb;

/**
 * The server's message, which 3.4 sends with the code UNKNOWN; or the client's own, for calls that upstream never
 * responds to.
 */
const timedOut = "deadline exceeded";

interface Call {
  readonly what: string;
  run(member: ClusterMember): Promise<string>;
}

function defineCall<Request, Response>(
  what: string,
  method: MethodDescriptor<Request, Response>,
  request: Request,
): Call {
  return {
    what,
    async run({ client }) {
      const outcome = await client.call(method, request, { withinMs: responseWithinMs });
      if (outcome.kind === "answered") return "answered";
      const { code, details } = outcome.error;
      return details.includes("eadline exceeded") ? timedOut : `${code} ${details}`;
    },
  };
}

const put = PutRequest.create({ key });
const reads = { success: [RequestOp.create({ requestRange: RangeRequest.create({ key }) })] };
const writes = { success: [RequestOp.create({ requestPut: put })] };
const peerUrls = ["http://127.0.0.1:9"];

const calls: readonly Call[] = [
  defineCall("range", KV.Range, RangeRequest.create({ key })),
  defineCall("serializable range", KV.Range, RangeRequest.create({ key, serializable: true })),
  defineCall("put", KV.Put, put),
  defineCall("delete", KV.DeleteRange, DeleteRangeRequest.create({ key })),
  defineCall("reading txn", KV.Txn, TxnRequest.create(reads)),
  defineCall("writing txn", KV.Txn, TxnRequest.create(writes)),
  defineCall("compaction", KV.Compact, CompactionRequest.create({ revision: 1n })),
  defineCall("lease grant", Lease.LeaseGrant, LeaseGrantRequest.create({ ttl: 60n })),
  defineCall("lease revoke", Lease.LeaseRevoke, LeaseRevokeRequest.create({ id: 7n })),
  defineCall("lease time", Lease.LeaseTimeToLive, LeaseTimeToLiveRequest.create({ id: 7n })),
  defineCall("leases", Lease.LeaseLeases, LeaseLeasesRequest.create()),
  defineCall("members", Members.MemberList, MemberListRequest.create({ linearizable: true })),
  defineCall("members here", Members.MemberList, MemberListRequest.create()),
  defineCall("member add", Members.MemberAdd, MemberAddRequest.create({ peerUrls })),
  defineCall("member update", Members.MemberUpdate, MemberUpdateRequest.create({ id: 7n, peerUrls })),
  defineCall("member remove", Members.MemberRemove, MemberRemoveRequest.create({ id: 7n })),
  defineCall("member promote", Members.MemberPromote, MemberPromoteRequest.create({ id: 7n })),
  defineCall("alarms", Maintenance.Alarm, AlarmRequest.create({ action: AlarmAction.GET })),
  defineCall(
    "alarm off",
    Maintenance.Alarm,
    AlarmRequest.create({ action: AlarmAction.DEACTIVATE, alarm: AlarmType.NOSPACE }),
  ),
  defineCall("status", Maintenance.Status, StatusRequest.create()),
  defineCall("hash", Maintenance.Hash, HashRequest.create()),
  defineCall("hash of keys", Maintenance.HashKV, HashKVRequest.create()),
  defineCall("defragment", Maintenance.Defragment, DefragmentRequest.create()),
  defineCall("move leader", Maintenance.MoveLeader, MoveLeaderRequest.create({ targetId: 7n })),
];

/** Responses of the last of three members, once it knows that there is no leader. */
function withoutLeader(kind: MemberKind): Promise<Record<string, string>> {
  const members = [{ kind }, { kind }, { kind }];
  return Cluster.with({ members, args: quickElections }, async (cluster) => {
    const [last, ...others] = cluster.members as [ClusterMember, ...ClusterMember[]];
    await Promise.all(others.map((member) => member.kill()));
    await eventually("nobody leads", async () => (await statusOf(last)).leader === 0n);
    const responses = await Promise.all(calls.map(async (one) => [one.what, await one.run(last)] as const));
    return Object.fromEntries(responses);
  });
}

test("without a leader each call fails as upstream's does", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const [upstream, own] = [await withoutLeader("upstream"), await withoutLeader("appliance")];
  // Before 3.5 lists of members were never linearizable.
  if (upstreamMinor() === 4) upstream.members = own.members!;
  assert.deepEqual(own, upstream);
});
