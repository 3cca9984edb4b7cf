import { etcdError, type MonotonicMs } from "../../../platform/base/index.ts";
import { isNewer, isVersionDecided, type MemberVersion } from "../../../store/membership/index.ts";
import type { PeerQueries } from "../../peer/index.ts";
import type { Cluster } from "./cluster.ts";

export interface VersionSources {
  readonly ownId: bigint;
  /** The version of etcd that the appliance implements, such as `3.7.4`. */
  readonly ownVersion: string;
  readonly cluster: Pick<Cluster, "members">;
  readonly queries: Pick<PeerQueries, "version">;
}

/** The version of each member; undefined for one that does not respond. */
export function fetchMemberVersions({
  ownId,
  ownVersion,
  cluster,
  queries,
}: VersionSources): Promise<readonly (MemberVersion | undefined)[]> {
  return Promise.all(
    cluster.members().map(async ({ id }) => {
      if (id === ownId) return { server: ownVersion, isFlexible: true };
      return queries.version(id).catch(() => undefined);
    }),
  );
}

/**
 * The oldest version that will read a new log entry: the cluster's version. While that is undecided, it is the oldest
 * among the upstream members that are connected, and undefined if there are none. Nothing is assumed about members that
 * have not started.
 * @throws {EtcdError} Unhealthy, if a connected member does not report its version
 */
export type OldestVersion = () => Promise<string | undefined>;

interface OldestVersionSources extends Pick<VersionSources, "queries"> {
  readonly cluster: Pick<Cluster, "members" | "version">;
  activeSinceMs(id: bigint): MonotonicMs | undefined;
}

export async function findOldestVersion({
  cluster,
  queries,
  activeSinceMs,
}: OldestVersionSources): Promise<string | undefined> {
  if (isVersionDecided(cluster.version)) return cluster.version;
  const connected = cluster.members().filter(({ id }) => activeSinceMs(id) !== undefined);
  const versions = await Promise.all(connected.map(({ id }) => queries.version(id))).catch((cause: unknown) => {
    throw etcdError("Unhealthy", { cause });
  });
  let oldest: string | undefined;
  for (const version of versions) {
    if (version.isFlexible) continue;
    if (oldest === undefined || isNewer(oldest, version.server)) oldest = version.server;
  }
  return oldest;
}
