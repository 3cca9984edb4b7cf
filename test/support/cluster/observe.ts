// What members report, and whether they agree.
import assert from "node:assert/strict";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import type { CallOptions } from "../etcd-client.ts";
import { eventually } from "./eventually.ts";
import type { ClusterMember } from "./member.ts";

const { AlarmAction, AlarmRequest, HashKVRequest, LeaseLeasesRequest, MemberListRequest, RangeRequest, StatusRequest } =
  etcdserverpb;
const { Alarm, HashKV, Status } = services["etcdserverpb.Maintenance"];
const { MemberList } = services["etcdserverpb.Cluster"];
const { LeaseLeases } = services["etcdserverpb.Lease"];
const { Range } = services["etcdserverpb.KV"];

/** A poll for the leader is repeated, so it need not wait long for a member that hangs. */
const pollOptions: CallOptions = { withinMs: 2_000 };

export async function statusOf(member: ClusterMember, options?: CallOptions): Promise<etcdserverpb.StatusResponse> {
  return member.client.request(Status, StatusRequest.create(), options);
}

/** The leader, if it is one of these members and all of them name it, in the same term. */
export async function agreedLeader(members: readonly ClusterMember[]): Promise<ClusterMember | undefined> {
  const statuses = await Promise.all(members.map((member) => statusOf(member, pollOptions)));
  const [first] = statuses;
  const isAgreed = statuses.every(({ leader, raftTerm }) => leader === first!.leader && raftTerm === first!.raftTerm);
  if (!isAgreed) return undefined;
  return members[statuses.findIndex(({ leader, header }) => leader === header!.memberId)];
}

/** What must be the same on every member, as plain data. */
export interface Agreement {
  readonly hash: number;
  readonly compactRevision: number;
  readonly members: readonly string[];
  readonly leases: readonly string[];
  readonly alarms: readonly string[];
}

async function agreementAt(member: ClusterMember, revision: number): Promise<Agreement> {
  const { client } = member;
  const hashAt = (at: number) => client.request(HashKV, HashKVRequest.create({ revision: BigInt(at) }));
  // Asked for its compact revision by number, only a member that ran the compaction returns the hash from before it.
  const current = await hashAt(0);
  const { hash, compactRevision } = current.header!.revision === revision ? current : await hashAt(revision);
  const { members } = await client.request(MemberList, MemberListRequest.create());
  const { leases } = await client.request(LeaseLeases, LeaseLeasesRequest.create());
  const list = AlarmRequest.create({ action: AlarmAction.GET });
  const { alarms } = await client.request(Alarm, list);
  return {
    hash,
    compactRevision,
    members: members
      .map(({ id, name, peerUrls, clientUrls, isLearner }) =>
        [id.toString(16), name, ...peerUrls, ...clientUrls, isLearner].join(" "),
      )
      .sort(),
    leases: leases.map(({ id }) => id.toString(16)).sort(),
    alarms: alarms.map(({ memberId, alarm }) => `${memberId.toString(16)} ${alarm}`).sort(),
  };
}

/** The member's local revision. */
export async function revisionOf(member: ClusterMember): Promise<number> {
  const request = RangeRequest.create({ key: Buffer.from("\0"), serializable: true });
  return (await member.client.request(Range, request)).header!.revision;
}

/**
 * Resolves with the data of all these members once it is the same: key space up to one revision, members, leases and
 * alarms.
 *
 * @throws {Error} If it is not in time; its cause shows the difference.
 */
export async function agreement(members: readonly ClusterMember[]): Promise<Agreement> {
  return eventually("all members hold the same", async () => {
    const revisions = await Promise.all(members.map(revisionOf));
    const revision = Math.min(...revisions);
    assert.deepEqual(
      revisions,
      revisions.map(() => Math.max(...revisions)),
    );
    const [first, ...others] = await Promise.all(members.map((member) => agreementAt(member, revision)));
    for (const other of others) assert.deepEqual(other, first);
    return first;
  });
}
