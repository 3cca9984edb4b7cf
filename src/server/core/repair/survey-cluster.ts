// Collects what the other members report, for `decide`.
import { formatHexId, parseHexId } from "../../../platform/base/index.ts";
import { type ClusterMember, decodeMembers } from "../../../store/membership/index.ts";
import { readSnapshot } from "../../../store/wal/index.ts";
import type { DataReport, DataResponse, EntryPosition } from "../../peer/index.ts";
import type { DataFault } from "./data-fault.ts";
import type { ClusterFacts, LocalFacts, PeerFacts, QuorumFacts } from "./facts.ts";
import { listPositions } from "./positions.ts";
import { findMajority, isOfCluster, type RepairSources, type Survey, type Surveyor, surveyMembers } from "./survey.ts";

interface SurveyDeps {
  readonly sources: Pick<RepairSources, "inspect" | "locate">;
  readonly isLearner: boolean;
  /** Whether the caller would act if the intact members agreed. Only then do they have to hash their data. */
  needsHashes(assumed: ClusterFacts): boolean;
  /** Further addresses at which to look for the cluster. */
  readonly addresses?: DataFault["peers"];
  /** The members in the settings. They are queried only if nobody else reports, because the list may be outdated. */
  readonly configured?: DataFault["peers"];
}

/** A member with a quorum supplies the member list if there is one, because the local list may be outdated. */
export async function surveyCluster(
  { position, others, log }: Pick<LocalFacts, "position" | "others" | "log">,
  { sources, isLearner, needsHashes, addresses = [], configured = [] }: SurveyDeps,
): Promise<ClusterFacts> {
  const by: Surveyor = {
    sources,
    memberId: parseHexId(position!.memberId)!,
    clusterId: parseHexId(position!.clusterId ?? ""),
  };
  const urls = new Map([...others, ...addresses].map(({ peerUrls }) => [peerUrls.join(), peerUrls]));
  const responses = await Promise.all([...urls.values()].map((peerUrls) => sources.inspect(peerUrls, {})));
  const unasked = configured.filter(({ peerUrls }) => !urls.has(peerUrls.join()));
  const report = listReports(responses, by)[0] ?? (await findOwnCluster(unasked, by));
  const members = report === undefined ? others : decodeMembers(report.members);
  const query = { withSnapshot: log.kind === "damaged" };
  const survey = report === undefined ? undefined : await surveyMembers(members, { ...by, query });
  const locate = async (member: ClusterMember): Promise<PeerFacts> => {
    const found = await sources.locate(member);
    if (typeof found === "string") return { member, position: found };
    // The address may belong to another member by now.
    const isSame = found.memberId === formatHexId(member.id) && isOfCluster(found, by);
    return { member, position: isSame ? found : "silent" };
  };
  const peers = await Promise.all(members.filter(({ id }) => id !== by.memberId).map(locate));
  const clusterId = report?.clusterId ?? listPositions(peers).find((one) => one.clusterId !== undefined)?.clusterId;
  const assumed = {
    peers,
    voters: members.filter((one) => !one.isLearner).length + (report === undefined && !isLearner ? 1 : 0),
    clusterId: parseHexId(clusterId ?? ""),
    isMixed: survey === undefined ? responses.includes("unsupported") : survey === "mixed",
    quorum: typeof survey === "object" ? describeQuorum(survey) : undefined,
  };
  if (typeof survey !== "object" || !needsHashes(assumed)) return assumed;
  const found = await findMajority(survey, by);
  const majority = typeof found === "string" ? [] : found.map(({ member }) => member);
  return { ...assumed, quorum: { ...assumed.quorum!, majority } };
}

function listReports(responses: readonly DataResponse[], by: Surveyor): DataReport[] {
  return responses.filter((one) => typeof one !== "string").filter((one) => isOfCluster(one, by));
}

/** An outdated address may belong to another cluster, so a report counts only if it lists this member's ID. */
async function findOwnCluster(addresses: DataFault["peers"], by: Surveyor): Promise<DataReport | undefined> {
  const responses = await Promise.all(addresses.map(({ peerUrls }) => by.sources.inspect(peerUrls, {})));
  return listReports(responses, by).find(({ members }) => decodeMembers(members).some(({ id }) => id === by.memberId));
}

function describeQuorum(survey: Survey): QuorumFacts {
  const intact = survey.respondents.filter(({ report }) => !report.isDamaged);
  return {
    isRemoved: survey.own === undefined,
    intact: intact.map(({ member }) => member),
    damagedVoters: survey.respondents.length - intact.length,
    majority: intact.length < survey.quorum ? [] : intact.map(({ member }) => member),
    leader: findLeader(survey),
  };
}

function findLeader({ respondents, silent, members }: Survey): EntryPosition | undefined {
  const reports = respondents.map(({ report }) => report);
  const leader = reports.find(({ snapshot, term }) => snapshot && reports.every((one) => one.term <= term));
  // The member list must be unchanged, or the survey may have missed a voter.
  if (silent.length > 0 || leader?.members !== members) return undefined;
  const { index, term } = readSnapshot(Buffer.from(leader.snapshot!, "base64")).metadata;
  return { index, term };
}
