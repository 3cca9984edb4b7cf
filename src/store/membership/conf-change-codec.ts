// A configuration change as raftpb.ConfChange. Its context is the member as JSON (see member-json.ts); absent for a
// removal; for a promotion `{"id":<id>,"peerURLs":null,"isPromote":true}`, with the type of an added voter. An added
// learner also has `"maxLearners":<n>`, which upstream members ignore.

import type { ClusterMember } from "../../platform/base/index.ts";
import { raftpb } from "../../wire/protobuf/index.ts";
import {
  encodeMember,
  MembershipFormatError,
  memberFields,
  parseBoolean,
  parseMember,
  parseObject,
} from "./member-json.ts";
import type { ConfigurationChange } from "./membership-change.ts";

const { ConfChange, ConfChangeType } = raftpb;

/** `requestId` matches the response to the proposer's request; 0 for entries that nobody waits for. */
export function encodeConfChange(change: ConfigurationChange, requestId: bigint): raftpb.ConfChange {
  const { nodeId, type, context } = splitIntoParts(change);
  return ConfChange.create({ id: requestId, nodeId, type, context });
}

type Parts = Pick<raftpb.ConfChange, "type" | "nodeId" | "context">;

function splitIntoParts(change: ConfigurationChange): Parts {
  switch (change.kind) {
    case "add": {
      const { member, learnersMax } = change;
      const limit = learnersMax === undefined ? "" : `,"maxLearners":${learnersMax}`;
      const { ConfChangeAddNode, ConfChangeAddLearnerNode } = ConfChangeType;
      return {
        type: member.isLearner ? ConfChangeAddLearnerNode : ConfChangeAddNode,
        nodeId: member.id,
        context: Buffer.from(`{${memberFields(member)}${limit}}`),
      };
    }
    case "promote":
      return {
        type: ConfChangeType.ConfChangeAddNode,
        nodeId: change.id,
        context: Buffer.from(`{${memberFields(bare(change.id))},"isPromote":true}`),
      };
    case "remove":
      return { type: ConfChangeType.ConfChangeRemoveNode, nodeId: change.id, context: undefined };
    case "update": {
      const { id, peerUrls, isLearner } = change;
      return {
        type: ConfChangeType.ConfChangeUpdateNode,
        nodeId: id,
        context: Buffer.from(encodeMember({ ...bare(id), peerUrls, isLearner })),
      };
    }
  }
}

function bare(id: bigint): ClusterMember {
  return { id, name: "", peerUrls: [], clientUrls: [], isLearner: false };
}

/** @throws {MembershipFormatError} if the type or the context is unknown, or names another member. */
export function decodeConfChange({ type, nodeId, context }: Parts): ConfigurationChange {
  if (type === ConfChangeType.ConfChangeRemoveNode) return { kind: "remove", id: nodeId };
  const object = parseObject(context?.toString() ?? "");
  const member = parseMember(object);
  if (member.id !== nodeId) {
    throw new MembershipFormatError(`Cannot change member ${nodeId}: the context is of member ${member.id}`);
  }
  switch (type) {
    case ConfChangeType.ConfChangeUpdateNode: {
      const { id, peerUrls, isLearner } = member;
      return { kind: "update", id, peerUrls, isLearner };
    }
    case ConfChangeType.ConfChangeAddNode:
    case ConfChangeType.ConfChangeAddLearnerNode:
      if (parseBoolean(object.isPromote)) return { kind: "promote", id: nodeId };
      return typeof object.maxLearners === "bigint"
        ? { kind: "add", member, learnersMax: Number(object.maxLearners) }
        : { kind: "add", member };
    default:
      throw new MembershipFormatError(`Cannot change member ${nodeId}: unknown type ${type}`);
  }
}
