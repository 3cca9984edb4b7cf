// Allowed version changes of a member. Pure functions.

interface VersionStep {
  /** The member's current version, such as `3.6.16`. */
  readonly from: string;
  readonly to: string;
  /** The cluster version, such as `3.6.0`. */
  readonly cluster: string;
  /** Appliances work at every cluster version from 3.4 on, so they may skip minor versions. */
  readonly isAppliance: boolean;
}

/** @returns why the version change is not allowed; undefined if it is */
export function validateVersionChange({ from, to, cluster, isAppliance }: VersionStep): string | undefined {
  const [fromMinor, toMinor, clusterMinor] = [from, to, cluster].map(parseMinor) as [number, number, number];
  if (toMinor < clusterMinor) {
    const advice = `first run etcdctl downgrade enable 3.${clusterMinor - 1}`;
    return `${to} cannot run in a cluster of version ${cluster}: ${advice}`;
  }
  if (!isAppliance && toMinor - fromMinor > 1) {
    return `${from} to ${to} is more than one minor version: install 3.${fromMinor + 1} first`;
  }
  return undefined;
}

/** Only the minor version matters, since all releases with this API are 3.x. */
export function parseMinor(version: string): number {
  return Number(version.split(".")[1]);
}
