import { etcdError } from "../../platform/base/index.ts";
import type { MemberVersion } from "./cluster-version.ts";
import type { Downgrade } from "./membership-change.ts";
import { compareMinors, parseVersion, toClusterVersion, type Version } from "./version.ts";

export interface DowngradeView {
  readonly clusterVersion: string | undefined;
  readonly downgrade: Downgrade;
}

/**
 * Once the target is reached, the next downgrade may start: appliance members work with either version and need not be
 * replaced.
 */
export function hasReachedTarget({ clusterVersion, downgrade }: DowngradeView): boolean {
  return downgrade.enabled && clusterVersion === downgrade.targetVersion;
}

/**
 * Whether all members can be in a cluster of this version. Upstream members may be at most one minor version above it.
 * @param members undefined for one that could not be queried
 */
export function allMembersSupport(members: readonly (MemberVersion | undefined)[], clusterVersion: string): boolean {
  const wanted = parseVersion(clusterVersion);
  if (wanted === undefined) return false;
  const newest = { ...wanted, minor: wanted.minor + 1 };
  return members.every((member) => {
    const version = member === undefined ? undefined : parseVersion(member.server);
    if (version === undefined) return false;
    return member?.isFlexible || compareMinors(version, newest) <= 0;
  });
}

/**
 * The cluster version that a downgrade to `target` (`3.4`, `3.4.0` or `3.4.23`) leads to: one minor below the current
 * one, down to the oldest that the appliance supports.
 * @throws {EtcdError} WrongDowngradeVersionFormat, ClusterVersionUnavailable, InvalidDowngradeTargetVersion,
 *   DowngradeInProcess; in this order.
 */
export function checkDowngrade(view: DowngradeView, target: string): string {
  const wanted = parseVersion(target) ?? parseVersion(`${target}.0`);
  if (wanted === undefined) throw etcdError("WrongDowngradeVersionFormat");
  const current = currentVersion(view);
  const allowed = { ...current, minor: current.minor - 1 };
  const isAllowed = compareMinors(wanted, allowed) === 0 && compareMinors(wanted, oldest) >= 0;
  if (!isAllowed) throw etcdError("InvalidDowngradeTargetVersion");
  if (view.downgrade.enabled && !hasReachedTarget(view)) throw etcdError("DowngradeInProcess");
  return toClusterVersion(wanted);
}

const oldest: Version = { major: 3, minor: 4, patch: 0 };

function currentVersion({ clusterVersion }: DowngradeView): Version {
  const version = clusterVersion === undefined ? undefined : parseVersion(clusterVersion);
  if (version === undefined) throw etcdError("ClusterVersionUnavailable");
  return version;
}

/** @throws {EtcdError} NoInflightDowngrade */
export function checkDowngradeCancel({ downgrade }: DowngradeView): void {
  if (!downgrade.enabled) throw etcdError("NoInflightDowngrade");
}
