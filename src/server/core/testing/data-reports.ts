import { type ClusterMember, encodeMembers } from "../../../store/membership/index.ts";
import type { DataReport } from "../../peer/index.ts";

/** Members with the IDs 1, 2, ... */
export function votersUpTo(count: number): ClusterMember[] {
  return Array.from({ length: count }, (_, at) => at + 1).map((id) => {
    return { id: BigInt(id), name: `m${id}`, peerUrls: [`http://m${id}:2380`], clientUrls: [], isLearner: false };
  });
}

/** The report of a healthy member of cluster 9. */
export function reportOf(members: readonly ClusterMember[], id: number, fields: Partial<DataReport> = {}): DataReport {
  const position = { term: 5, revision: 10, compactRevision: 2 };
  const health = { isDamaged: false };
  return { memberId: `${id}`, clusterId: "9", members: encodeMembers(members), ...position, ...health, ...fields };
}
