// The proxy's file <data-dir>/proxy/cluster:
//
//   {"PeerURLs":["http://10.0.0.1:2380"],"ClientURLs":["http://10.0.0.1:2379"],"ClusterID":"cdf818194e3a8c32"}
//
// Upstream etcd 3.4 writes and reads the first field only.
import { formatHexId, parseHexId } from "../../../platform/base/index.ts";

interface ListedMember {
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
}

/** A cluster as one of its members described it. */
export interface ListedCluster {
  readonly clusterId: bigint;
  readonly members: readonly ListedMember[];
}

/** The state that a proxy persists across restarts. */
export interface KnownCluster {
  /** undefined: written by upstream etcd. */
  readonly clusterId: bigint | undefined;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
}

export function knownFrom({ clusterId, members }: ListedCluster): KnownCluster {
  return {
    clusterId,
    peerUrls: members.flatMap(({ peerUrls }) => peerUrls).sort(),
    clientUrls: members.flatMap(({ clientUrls }) => clientUrls).sort(),
  };
}

export function encodeKnownCluster({ clusterId, peerUrls, clientUrls }: KnownCluster): string {
  const id = clusterId === undefined ? {} : { ClusterID: formatHexId(clusterId) };
  return JSON.stringify({ PeerURLs: peerUrls, ClientURLs: clientUrls, ...id });
}

/** @throws {Error} if it is not such a file */
export function decodeKnownCluster(text: string): KnownCluster {
  const parsed: unknown = JSON.parse(text);
  if (typeof parsed !== "object" || parsed === null) throw new Error("expected a JSON object");
  const id: unknown = Reflect.get(parsed, "ClusterID");
  const clusterId = typeof id === "string" ? parseHexId(id) : undefined;
  if (id !== undefined && clusterId === undefined) throw new Error("ClusterID is not a hexadecimal number");
  return { clusterId, peerUrls: urls(parsed, "PeerURLs"), clientUrls: urls(parsed, "ClientURLs") };
}

function urls(object: object, name: string): readonly string[] {
  const value: unknown = Reflect.get(object, name) ?? [];
  if (!Array.isArray(value) || !value.every((url) => typeof url === "string" && URL.canParse(url))) {
    throw new Error(`${name} is not a list of URLs`);
  }
  return value;
}
