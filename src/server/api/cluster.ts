import { type ServiceMethod, unary } from "../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { ClusterMember, Member } from "../core/index.ts";
import { tokenIn } from "./call-credentials.ts";

const {
  MemberAddResponse,
  MemberListResponse,
  MemberPromoteResponse,
  MemberRemoveResponse,
  MemberUpdateResponse,
  ResponseHeader,
} = etcdserverpb;
const shapes = services["etcdserverpb.Cluster"];

/** etcdserverpb.Cluster: the members. Its headers carry no revision. */
export function clusterService(member: Member): readonly ServiceMethod[] {
  const responseFields = (members: readonly ClusterMember[]) => ({
    header: ResponseHeader.create({
      clusterId: member.clusterId,
      memberId: member.id,
      raftTerm: member.raft.appliedTerm,
    }),
    members: members.map(toMemberMessage),
  });
  return [
    unary(shapes.MemberAdd, async ({ peerUrls, isLearner }) => {
      const added = await member.members.add({ peerUrls, isLearner });
      const { id } = added.member;
      const message = etcdserverpb.Member.create({ id, peerUrls: added.member.peerUrls, isLearner });
      return MemberAddResponse.create({ ...responseFields(added.members), member: message });
    }),
    unary(shapes.MemberRemove, async ({ id }) =>
      MemberRemoveResponse.create(responseFields(await member.members.remove(id))),
    ),
    unary(shapes.MemberUpdate, async ({ id, peerUrls }) =>
      MemberUpdateResponse.create(responseFields(await member.members.update(id, peerUrls))),
    ),
    unary(shapes.MemberList, async ({ linearizable }) =>
      MemberListResponse.create(responseFields(await member.members.list({ linearizable }))),
    ),
    unary(shapes.MemberPromote, async ({ id }, { metadata }) =>
      MemberPromoteResponse.create(responseFields(await member.members.promote(id, tokenIn(metadata)))),
    ),
  ];
}

function toMemberMessage({ id, name, peerUrls, clientUrls, isLearner }: ClusterMember): etcdserverpb.Member {
  return etcdserverpb.Member.create({ id, name, peerUrls, clientUrls, isLearner });
}
