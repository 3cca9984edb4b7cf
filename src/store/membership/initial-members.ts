import type { ClusterMember, ListedMember } from "../../platform/base/index.ts";
import { byId } from "./member.ts";
import { computeMemberId, type Sha1 } from "./member-id.ts";

/**
 * The members of a new cluster, in order of their IDs, as all of them write them to their logs.
 * The caller has checked the URLs, that names differ and that no URL occurs twice.
 */
export function initialMembers(
  initialCluster: readonly ListedMember[],
  { token, sha1 }: { readonly token: string; readonly sha1: Sha1 },
): ClusterMember[] {
  return initialCluster
    .map(({ name, peerUrls }) => {
      const id = computeMemberId({ peerUrls, token }, sha1);
      return { id, name, peerUrls: [...peerUrls].sort(), clientUrls: [], isLearner: false };
    })
    .sort(byId);
}
