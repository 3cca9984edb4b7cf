// The queries that a member without data sends to the peer URLs of other members. It has not joined yet, so the queries
// carry no member identity.
import { errorMessage, type Logger } from "../../platform/base/index.ts";
import type { ClusterMember } from "../../store/membership/index.ts";

/** A cluster as one of its members knows it. */
export interface RunningCluster {
  readonly clusterId: bigint;
  readonly members: readonly ClusterMember[];
}

/** Each query goes to one peer URL, and rejects without a valid response after `timeoutMs`. */
export interface BootstrapQueries {
  members(peerUrl: string, timeoutMs: number): Promise<RunningCluster>;
  /** The version of the cluster, `3.5.0`, or `not_decided`. */
  clusterVersion(peerUrl: string, timeoutMs: number): Promise<string>;
}

interface PeerQuery<T> {
  readonly peerUrls: readonly string[];
  /** The subject of the query, for log lines: "the members of the cluster". */
  readonly subject: string;
  readonly logger: Logger;
  query(peerUrl: string): Promise<T>;
}

/** All responses, in the order of the URLs. All members are queried concurrently, and failures are logged. */
export async function queryAll<T>({ peerUrls, subject, logger, query }: PeerQuery<T>): Promise<T[]> {
  const responses = await Promise.allSettled(peerUrls.map(async (url) => query(url)));
  return responses.flatMap((response, n) => {
    if (response.status === "fulfilled") return [response.value];
    const error = errorMessage(response.reason);
    logger.warn(`cannot query a member for ${subject}`, { address: peerUrls[n], error });
    return [];
  });
}
