import { type ClusterMember, computeClusterId, computeMemberId, type Sha1 } from "../../store/membership/index.ts";
import type { RunningCluster } from "./peer-queries.ts";

interface PlannedCluster {
  readonly members: readonly ClusterMember[];
  readonly token: string;
}

/**
 * Whether a running cluster is to be replaced by the planned one, which has a new token, rather than being this
 * member's own. A cluster does not store its token, but its ID and those of its first members derive from it.
 */
export function hasOtherToken(
  running: RunningCluster,
  { members, token }: PlannedCluster,
  { sha1, isTokenChanged }: { readonly sha1: Sha1; readonly isTokenChanged?: boolean | undefined },
): boolean {
  const plannedIds = members.map(({ id }) => id);
  if (running.clusterId === computeClusterId(plannedIds, sha1)) return false;
  if (running.members.some(({ id, peerUrls }) => id === computeMemberId({ peerUrls, token }, sha1))) return false;
  // A restored cluster, or one whose first members are gone, shows no token either. If the peers file does not settle
  // it, only a member that cannot serve alone may start: the running cluster rejects it, and it has no quorum.
  return isTokenChanged ?? members.length > 1;
}
