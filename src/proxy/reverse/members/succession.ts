// Whether a restored cluster takes the place of the proxy's cluster:
// docs/internals/decisions/0036-proxies-follow-restores.md.
import { createHash } from "node:crypto";
import type { ClusterReport } from "../../../wire/http/index.ts";
import { followLimits } from "../limits.ts";
import type { KnownCluster } from "./known-cluster.ts";

interface Sighting {
  /** For how long no member of the known cluster has had a leader; undefined if one has. */
  readonly leaderlessMs: number | undefined;
  /** The report came from the address of a known member. Advertising that address proves nothing: it may be local. */
  readonly isAtMember: boolean;
}

/** Why a member with another cluster ID is not used; undefined if the proxy switches to its cluster. */
export function findObjection(
  known: KnownCluster,
  report: ClusterReport,
  { leaderlessMs, isAtMember }: Sighting,
): string | undefined {
  if (!isRelated(known, report)) return "it belongs to another cluster";
  if (report.restoredAtMs <= known.restoredAtMs) return "it belongs to a cluster that a restore has replaced";
  if (!isAtMember && known.copies.includes(report.clusterId)) {
    return "it belongs to a restored copy that has run beside the cluster";
  }
  if (report.leader === 0n) return "it belongs to a restored cluster that has no leader yet";
  if (leaderlessMs === undefined) return "it belongs to a restored cluster, and the present one still has a leader";
  const taken = isAtMember ? countTakenUrls(known, report) : 0;
  const mayRegainQuorum = 2 * taken < known.clientUrls.length || taken === 0;
  if (mayRegainQuorum && leaderlessMs < followLimits.graceMs) {
    return "it belongs to a restored cluster, and the present one may elect a leader again";
  }
  return undefined;
}

/** Counts the client URLs of known members that the other cluster advertises. */
function countTakenUrls(known: KnownCluster, { members }: ClusterReport): number {
  const advertised = new Set(members.flatMap(({ clientUrls }) => clientUrls));
  return known.clientUrls.filter((url) => advertised.has(url)).length;
}

/** Whether the known cluster and the reported one descend from the same original cluster. */
function isRelated({ clusterId, origin }: KnownCluster, report: ClusterReport): boolean {
  if (clusterId === undefined || report.origin.length === 0) return false;
  if (report.ancestors.includes(clusterId)) return true;
  if (origin.length === 0) return hasFounders(report.origin, clusterId);
  // A cluster never forgets a member ID, so a later set of IDs is a superset of every earlier one.
  return origin.every((id) => report.origin.includes(id)) || report.origin.every((id) => origin.includes(id));
}

/** Whether some of these members founded the cluster, whose ID is the SHA-1 of their sorted IDs. */
function hasFounders(ids: readonly bigint[], clusterId: bigint): boolean {
  const sorted = ids.toSorted((a, b) => (a < b ? -1 : 1));
  let tried = 0;
  for (let size = 1; size <= sorted.length; size++) {
    for (const founders of combinations(sorted, size)) {
      if (++tried > followLimits.founderSetsMax) return false;
      const bytes = Buffer.alloc(8 * size);
      for (const [at, id] of founders.entries()) bytes.writeBigUInt64BE(id, 8 * at);
      if (createHash("sha1").update(bytes).digest().readBigUInt64BE() === clusterId) return true;
    }
  }
  return false;
}

function* combinations(ids: readonly bigint[], size: number): Generator<readonly bigint[]> {
  if (size === 0) yield [];
  for (let at = 0; size > 0 && at + size <= ids.length; at++) {
    for (const rest of combinations(ids.slice(at + 1), size - 1)) yield [ids[at]!, ...rest];
  }
}

/**
 * Whether the cluster has kept its ID but may have lost revisions. This happens if it was restored with the same token
 * and peer URLs, or recovered by a minority.
 * @param isSeen - Whether this member has reported before. Members are restored one by one, so a later restore time
 *   from a new member does not prove another restore.
 */
export function isRewound(known: KnownCluster, report: ClusterReport, isSeen: boolean): boolean {
  const isRemoved = known.removed.includes(report.memberId);
  if (report.restoredAtMs > known.restoredAtMs) {
    if (isRemoved ? report.leader !== 0n : isSeen || known.restoredAtMs === 0) return true;
  }
  const lost = known.voters.filter((id) => report.removed.includes(id));
  return !isRemoved && 2 * lost.length > known.voters.length;
}
