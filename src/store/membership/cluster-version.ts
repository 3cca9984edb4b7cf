import type { Downgrade } from "./membership-change.ts";
import { compareMinors, isNewer, parseVersion, toClusterVersion, type Version } from "./version.ts";

/** Version of a cluster until all members have responded (etcd: MinClusterVersion). */
const clusterVersionMin = "3.0.0";

/** The oldest storage version that an appliance member reports. */
const storageVersionMin = "3.5.0";

/** Returns the storage version that members report since 3.6, or undefined if the cluster has no version yet. */
export function toStorageVersion(clusterVersion: string | undefined): string | undefined {
  if (clusterVersion === undefined) return undefined;
  return isNewer(clusterVersion, storageVersionMin) ? clusterVersion : storageVersionMin;
}

interface VersionsView {
  /** The cluster version, such as `3.5.0`, or undefined if none has been set yet. */
  readonly clusterVersion: string | undefined;
  readonly downgrade: Downgrade;
  /** The version that each member runs, `3.5.17`; undefined for one that could not be queried. */
  readonly servers: readonly (string | undefined)[];
}

/**
 * The version to set for the cluster; undefined if it is already right. It is the lowest that any member runs, and
 * never decreases; but during a downgrade it goes down to the target version and stays there.
 */
export function nextClusterVersion(view: VersionsView): string | undefined {
  const { clusterVersion, downgrade } = view;
  const lowest = lowestVersion(view.servers);
  if (clusterVersion === undefined) {
    return lowest === undefined ? clusterVersionMin : toClusterVersion(lowest);
  }
  const current = parseVersion(clusterVersion);
  const wanted = downgrade.enabled ? parseVersion(downgrade.targetVersion) : lowest;
  if (current === undefined || wanted === undefined) return undefined;
  const change = compareMinors(wanted, current);
  const isAllowed = downgrade.enabled ? change < 0 : change > 0 && wanted.major === current.major;
  return isAllowed ? toClusterVersion(wanted) : undefined;
}

/** Returns the lowest of the members' versions, or undefined if any of them is unknown. */
function lowestVersion(servers: readonly (string | undefined)[]): Version | undefined {
  let lowest: Version | undefined;
  for (const text of servers) {
    const version = text === undefined ? undefined : parseVersion(text);
    if (version === undefined) return undefined;
    if (lowest === undefined || compareMinors(version, lowest) < 0) lowest = version;
  }
  return lowest;
}

/** The version that a member runs. */
export interface MemberVersion {
  /** The full server version, such as `3.7.4`. */
  readonly server: string;
  /** Whether the member is an appliance that can run in a cluster of any version since 3.4. */
  readonly isFlexible: boolean;
}

/**
 * Whether a downgrade is complete (etcd: versionsMatchTarget). Every member that is not flexible must run the target
 * version. There must be at least one such member, because only those keep the cluster version from rising again.
 * @param members has undefined for each member that could not be queried
 */
export function isDowngraded(
  { enabled, targetVersion }: Downgrade,
  members: readonly (MemberVersion | undefined)[],
): boolean {
  const target = parseVersion(targetVersion);
  if (!enabled || target === undefined || members.includes(undefined)) return false;
  const fixed = members.filter((member) => !member!.isFlexible);
  return fixed.length > 0 && fixed.every((member) => hasMinorVersion(member!.server, target));
}

function hasMinorVersion(text: string, wanted: Version): boolean {
  const version = parseVersion(text);
  return version !== undefined && compareMinors(version, wanted) === 0;
}
