// What members and proxies tell each other beyond etcd's API. `GET /cluster` on the client port needs no user, so it
// has only what a proxy routes by. IDs are hexadecimal:
//
//   {"clusterId":"cdf818194e3a8c32","memberId":"8e9e05c52164694d","leader":"8e9e05c52164694d","isLearner":false,
//    "committed":7,"applied":7,"revision":3,"removed":[],"restoredAtMs":0,"origin":["8e9e05c52164694d"],"ancestors":[],
//    "members":[{"id":"8e9e05c52164694d","clientUrls":["http://10.0.0.1:2379"],"peerUrls":[],"isLearner":false}]}
//
// A member whose report has `canPush` also serves these requests:
//
// - `GET /cluster?follow` streams one report per line: at once, whenever a field other than the indexes and the
//   revision changes, and every `pushLimits.reportMs`. The stream ends after about `pushLimits.streamMs`, so that the
//   next request shows that the proxy is still there.
// - `GET /cluster?follow&heartbeat` adds an empty line every `pushLimits.heartbeatMs`.
// - `GET /cluster?linearizable` returns one report after a linearizable read, or status 503 if that read fails.
import { formatHexId, parseHexId } from "../../platform/base/index.ts";

export const clusterReportPath = "/cluster";

/** Proxies take a longer silence for a fault, so later releases must not lengthen the first two intervals. */
export const pushLimits = { heartbeatMs: 1_500, reportMs: 10_000, streamMs: 60_000 } as const;

/**
 * A request with this field comes from an intermediary, so the connection's certificate does not identify its client.
 * etcd's JSON gateway sets it on gRPC calls for the same reason.
 */
export const intermediaryField = "grpcgateway-accept";

/**
 * As the only value of `intermediaryField`, it says that the client is a program on the proxy's host, which may act as
 * the host user in the proxy's certificate. Clients cannot forge it, as proxies of every release set or add a value.
 */
export const localClientMark = "local-client";

export interface ReportedMember {
  readonly id: bigint;
  readonly clientUrls: readonly string[];
  /** Empty while authentication is enabled. */
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
}

/** A member's view of itself and its cluster. */
export interface ClusterReport {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  /** 0 if the member knows no leader. */
  readonly leader: bigint;
  readonly isLearner: boolean;
  /** See `rateImpairment`. */
  readonly impairment?: number;
  readonly canPush?: boolean;
  /** The member's own linearizable reads fail or are overdue. */
  readonly isStalled?: boolean;
  /** A change makes proxies update the positions of quiet watches. */
  readonly compactRevision?: number;
  /** The types of the cluster's active alarms, such as `NOSPACE`. */
  readonly alarms?: readonly string[];
  /** Changes when proxies have to fetch the CA bundle and the CRL again. Absent if the member shares no CA. */
  readonly trustDigest?: string;
  /** A cancelled Lock or Campaign keeps a key that another call shares. */
  readonly keepsSharedCandidates?: boolean;
  /** Proxies must then serve nothing from their caches. */
  readonly isAuthEnabled?: boolean;
  /** `committed` and `applied` are raft log indexes. */
  readonly committed: number;
  readonly applied: number;
  readonly revision: number;
  readonly members: readonly ReportedMember[];
  readonly removed: readonly bigint[];
  /** For these three, see store/membership/lineage.ts. */
  readonly restoredAtMs: number;
  readonly origin: readonly bigint[];
  readonly ancestors: readonly bigint[];
}

export function encodeClusterReport(report: ClusterReport): string {
  return JSON.stringify(report, (_, value) => (typeof value === "bigint" ? formatHexId(value) : value));
}

/** Ignores unknown fields. @throws {Error} if it is not a report */
export function decodeClusterReport(text: string): ClusterReport {
  const report = JSON.parse(text);
  return {
    clusterId: parseId(report.clusterId),
    memberId: parseId(report.memberId),
    leader: parseId(report.leader),
    isLearner: report.isLearner === true,
    ...(report.impairment !== undefined && { impairment: parseCount(report.impairment) }),
    ...(report.canPush === true && { canPush: true }),
    ...(report.isStalled === true && { isStalled: true }),
    ...(report.compactRevision !== undefined && { compactRevision: parseCount(report.compactRevision) }),
    ...(Array.isArray(report.alarms) && { alarms: report.alarms.map(String) }),
    ...(typeof report.trustDigest === "string" && { trustDigest: report.trustDigest }),
    ...(report.keepsSharedCandidates === true && { keepsSharedCandidates: true }),
    ...(report.isAuthEnabled === true && { isAuthEnabled: true }),
    committed: parseCount(report.committed),
    applied: parseCount(report.applied),
    revision: parseCount(report.revision),
    members: report.members.map((member: Record<string, unknown>) => ({
      id: parseId(member.id),
      clientUrls: parseUrls(member.clientUrls),
      peerUrls: parseUrls(member.peerUrls),
      isLearner: member.isLearner === true,
    })),
    removed: report.removed.map(parseId),
    restoredAtMs: parseCount(report.restoredAtMs),
    origin: report.origin.map(parseId),
    ancestors: report.ancestors.map(parseId),
  };
}

function parseId(value: unknown): bigint {
  const id = typeof value === "string" ? parseHexId(value) : undefined;
  if (id === undefined) throw new Error(`${JSON.stringify(value)} is not an ID`);
  return id;
}

function parseCount(value: unknown): number {
  if (typeof value === "number" && Number.isSafeInteger(value) && value >= 0) return value;
  throw new Error(`${JSON.stringify(value)} is not a count`);
}

/** Skips URLs that cannot be parsed, so that one member's invalid URL does not invalidate the whole report. */
function parseUrls(value: unknown): string[] {
  if (!Array.isArray(value)) throw new Error(`${JSON.stringify(value)} is not a list of URLs`);
  return value.filter((url) => typeof url === "string" && URL.canParse(url));
}
