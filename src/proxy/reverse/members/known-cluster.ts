// The proxy's file <data-dir>/proxy/cluster:
//
//   {"PeerURLs":["http://10.0.0.1:2380"],"ClientURLs":["http://10.0.0.1:2379"],"ClusterID":"cdf818194e3a8c32",
//    "Voters":["8e9e05c52164694d"],"Removed":[],"Origin":["8e9e05c52164694d"],"RestoredAtMs":0,"Copies":[]}
//
// Upstream etcd 3.4 writes and reads the first field only, and earlier releases the first three.
import { formatHexId, parseHexId } from "../../../platform/base/index.ts";
import type { ClusterReport, ReportedMember } from "../../../wire/http/index.ts";

/** A cluster as one of its members described it. */
export interface ListedCluster {
  readonly clusterId: bigint;
  readonly members: readonly ReportedMember[];
}

/** The state that a proxy persists across restarts. */
export interface KnownCluster {
  /** This is undefined until the proxy has found its cluster, and in a file that upstream etcd wrote. */
  readonly clusterId: bigint | undefined;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  /** Member IDs. */
  readonly voters: readonly bigint[];
  readonly removed: readonly bigint[];
  /** As in a `ClusterReport`; empty until a member has sent one. */
  readonly origin: readonly bigint[];
  /** The latest restore time that any member has reported. */
  readonly restoredAtMs: number;
  /** IDs of restored clusters that have run beside this one, at other addresses. */
  readonly copies: readonly bigint[];
}

export const unknownCluster: KnownCluster = {
  clusterId: undefined,
  peerUrls: [],
  clientUrls: [],
  voters: [],
  removed: [],
  origin: [],
  restoredAtMs: 0,
  copies: [],
};

export function knownFrom(cluster: ListedCluster | ClusterReport, before = unknownCluster): KnownCluster {
  const { clusterId, members } = cluster;
  const peerUrls = members.flatMap((member) => member.peerUrls).sort();
  return {
    ...before,
    clusterId,
    peerUrls: peerUrls.length > 0 ? peerUrls : before.peerUrls,
    clientUrls: members.flatMap(({ clientUrls }) => clientUrls).sort(),
    voters: members.filter(({ isLearner }) => !isLearner).map(({ id }) => id),
    ...("origin" in cluster && {
      removed: cluster.removed.toSorted((a, b) => (a < b ? -1 : 1)),
      // A member that was restored with upstream's tool does not know the origin, so the known origin is kept.
      origin: cluster.restoredAtMs === 0 && before.restoredAtMs > 0 ? before.origin : cluster.origin,
      restoredAtMs: Math.max(before.restoredAtMs, cluster.restoredAtMs),
    }),
  };
}

export function encodeKnownCluster(known: KnownCluster): string {
  return JSON.stringify({
    PeerURLs: known.peerUrls,
    ClientURLs: known.clientUrls,
    ...(known.clusterId !== undefined && { ClusterID: formatHexId(known.clusterId) }),
    Voters: known.voters.map(formatHexId),
    Removed: known.removed.map(formatHexId),
    Origin: known.origin.map(formatHexId),
    RestoredAtMs: known.restoredAtMs,
    Copies: known.copies.map(formatHexId),
  });
}

/** @throws {Error} if it is not such a file */
export function decodeKnownCluster(text: string): KnownCluster {
  const parsed: unknown = JSON.parse(text);
  if (typeof parsed !== "object" || parsed === null) throw new Error("expected a JSON object");
  const id: unknown = Reflect.get(parsed, "ClusterID");
  const clusterId = typeof id === "string" ? parseHexId(id) : undefined;
  if (id !== undefined && clusterId === undefined) throw new Error("ClusterID is not a hexadecimal number");
  const restoredAtMs: unknown = Reflect.get(parsed, "RestoredAtMs") ?? 0;
  if (typeof restoredAtMs !== "number") throw new Error("RestoredAtMs is not a number");
  return {
    clusterId,
    peerUrls: urls(parsed, "PeerURLs"),
    clientUrls: urls(parsed, "ClientURLs"),
    voters: ids(parsed, "Voters"),
    removed: ids(parsed, "Removed"),
    origin: ids(parsed, "Origin"),
    restoredAtMs,
    copies: ids(parsed, "Copies"),
  };
}

function urls(object: object, name: string): readonly string[] {
  const value: unknown = Reflect.get(object, name) ?? [];
  if (!Array.isArray(value) || !value.every((url) => typeof url === "string" && URL.canParse(url))) {
    throw new Error(`${name} is not a list of URLs`);
  }
  return value;
}

function ids(object: object, name: string): readonly bigint[] {
  const value: unknown = Reflect.get(object, name) ?? [];
  const parsed = Array.isArray(value) ? value.map((text) => parseHexId(String(text))) : [undefined];
  if (!parsed.every((id) => id !== undefined)) throw new Error(`${name} is not a list of IDs`);
  return parsed;
}
