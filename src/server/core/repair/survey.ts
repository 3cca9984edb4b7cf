// Asks the other members about their data, and finds a majority that agrees.
import { formatHexId, judgeHashes } from "../../../platform/base/index.ts";
import { type ClusterMember, encodeMembers } from "../../../store/membership/index.ts";
import type { DataQuery, DataReport, DataResponse, PositionResponse } from "../../peer/index.ts";
import type { MemberIdentity, MemberPlace } from "../options/member-deps.ts";

/** The other members, which are reached without raft. */
export interface RepairSources {
  /** Requests a member's data report. It never rejects: a failed request yields "silent". */
  inspect(peerUrls: readonly string[], query: DataQuery): Promise<DataResponse>;
  /** Requests a member's position. It never rejects either. */
  locate(member: MemberPlace): Promise<PositionResponse>;
  /** The complete store of another member, as a bbolt file. Rejects if it is incomplete. */
  fetch(own: MemberIdentity, from: MemberPlace): AsyncIterable<Buffer>;
}

export interface Respondent {
  readonly member: ClusterMember;
  readonly report: DataReport;
}

export interface Survey {
  /** The member list that was used, as in `DataReport`. */
  readonly members: string;
  /** The other voters that have sent a report. */
  readonly respondents: readonly Respondent[];
  /** The other voters that have sent none, and are not known to be under repair. */
  readonly silent: readonly ClusterMember[];
  /** The number of voters that form a majority. */
  readonly quorum: number;
  /** This member; undefined if it has been removed. */
  readonly own: ClusterMember | undefined;
}

export interface Surveyor {
  readonly sources: Pick<RepairSources, "inspect">;
  readonly memberId: bigint;
  /** The cluster ID, or undefined if it was lost with the WAL. */
  readonly clusterId: bigint | undefined;
}

/** Queries all other voters. Returns "mixed" if any is upstream etcd. */
export async function surveyMembers(
  members: readonly ClusterMember[],
  { query = {}, ...by }: Surveyor & { readonly query?: DataQuery },
): Promise<Survey | "mixed"> {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const others = voters.filter(({ id }) => id !== by.memberId);
  const responses = await Promise.all(others.map((member) => ask(member, query, by)));
  if (responses.includes("unsupported")) return "mixed";
  return {
    members: encodeMembers(members),
    respondents: responses.flatMap((report, at) => (typeof report === "string" ? [] : { member: others[at]!, report })),
    silent: others.filter((_, at) => responses[at] === "silent"),
    quorum: Math.floor(voters.length / 2) + 1,
    own: members.find(({ id }) => id === by.memberId),
  };
}

/** The hash of each member at a revision; undefined for one that cannot compute it. */
export function fetchHashes(
  respondents: readonly Respondent[],
  { hashRevision, ...by }: Surveyor & { readonly hashRevision: number },
): Promise<DataReport["hash"][]> {
  return Promise.all(
    respondents.map(async ({ member }) => {
      const response = await ask(member, { hashRevision }, by);
      return typeof response === "string" ? undefined : response.hash;
    }),
  );
}

/**
 * Finds undamaged respondents that have the same hash and form a majority of all voters. Returns "none" if there are
 * too few, or "unknown" if a compaction or a lost response prevented the comparison.
 */
export async function findMajority(
  { respondents, quorum }: Pick<Survey, "respondents" | "quorum">,
  by: Surveyor,
): Promise<readonly Respondent[] | "none" | "unknown"> {
  const usable = respondents.filter(({ report }) => !report.isDamaged);
  if (usable.length < quorum) return "none";
  // This is the newest revision that a majority has.
  const hashRevision = usable.map(({ report }) => report.revision).sort((a, b) => b - a)[quorum - 1]!;
  const hashes = await fetchHashes(usable, { ...by, hashRevision });
  const { majority, isComplete } = judgeHashes(
    usable.map((one, at) => ({ ...one, hash: hashes[at] })),
    quorum,
  );
  if (majority.length > 0) return majority;
  return isComplete ? "none" : "unknown";
}

export function formatNames(members: readonly ClusterMember[]): string {
  return members
    .map(({ id, name }) => name || formatHexId(id))
    .sort()
    .join(", ");
}

/** Queries one member. A report with other IDs is ignored, as the address may now belong to a different member. */
async function ask({ id, peerUrls }: ClusterMember, query: DataQuery, by: Surveyor): Promise<DataResponse> {
  const response = await by.sources.inspect(peerUrls, query);
  if (typeof response === "string") return response;
  return response.memberId === formatHexId(id) && isOfCluster(response, by) ? response : "silent";
}

/** Either side may have lost the cluster's ID. */
export function isOfCluster(other: { readonly clusterId?: string | undefined }, { clusterId }: Surveyor): boolean {
  return clusterId === undefined || other.clusterId === undefined || other.clusterId === formatHexId(clusterId);
}
