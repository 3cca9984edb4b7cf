// Asks the other members about their data, and finds a majority that agrees.
import { formatHexId } from "../../../platform/base/index.ts";
import { type ClusterMember, decodeMembers, encodeMembers } from "../../../store/membership/index.ts";
import type { DataQuery, DataReport, DataResponse } from "../../peer/index.ts";
import type { DataFault } from "./data-fault.ts";
import type { RepairSources } from "./repair.ts";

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
  /** The number of voters, and of those that form a majority. */
  readonly voters: number;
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

/** Queries all other voters. Returns "mixed" if any is upstream etcd or an older release without repair support. */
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
    voters: voters.length,
    quorum: Math.floor(voters.length / 2) + 1,
    own: members.find(({ id }) => id === by.memberId),
  };
}

/**
 * Like `surveyMembers`, but first fetches the member list from `peers`, because the local list may be outdated. Returns
 * "silent" if no member with a quorum responds.
 */
export async function surveyCluster(
  peers: DataFault["peers"],
  by: Surveyor & { readonly query?: DataQuery },
): Promise<Survey | "mixed" | "silent"> {
  const responses = await Promise.all(peers.map(({ peerUrls }) => by.sources.inspect(peerUrls, {})));
  const report = responses.filter((one) => typeof one !== "string").find((one) => isOfCluster(one, by));
  if (report !== undefined) return surveyMembers(decodeMembers(report.members), by);
  return responses.includes("unsupported") ? "mixed" : "silent";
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
  for (const hash of hashes.filter((one) => one !== undefined)) {
    const group = usable.filter((_, at) => compareHashes(hash, hashes[at]) === "same");
    if (group.length >= quorum) return group;
  }
  return hashes.some((hash) => compareHashes(hash, hashes[0]) === "unknown") ? "unknown" : "none";
}

export function compareHashes(a: DataReport["hash"], b: DataReport["hash"]): "same" | "different" | "unknown" {
  if (a === undefined || a.compactRevision !== b?.compactRevision) return "unknown";
  return a.value === b.value ? "same" : "different";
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

function isOfCluster(report: DataReport, { clusterId }: Surveyor): boolean {
  return clusterId === undefined || report.clusterId === formatHexId(clusterId);
}
