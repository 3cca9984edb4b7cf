// Findings about the members' hashes and alarms. Pure functions.

import { formatUpstreamError } from "../../client/light/index.ts";
import { type Finding, isDataProblem, judgeHashes } from "../../platform/base/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { finding } from "./catalog.ts";
import { type ClusterFacts, nameMember } from "./facts.ts";

const { AlarmType } = etcdserverpb;
const about = "cluster";

export function examineData(facts: ClusterFacts): Finding[] {
  return [...examineHashes(facts), ...examineAlarms(facts)];
}

function judge({ members = [], hashes }: ClusterFacts) {
  const voters = members.filter(({ isLearner }) => !isLearner).map(({ id }) => id);
  const votes = (hashes?.hashes ?? []).map((one) => ({ ...one, isLearner: !voters.includes(one.memberId!) }));
  return judgeHashes(votes, Math.floor(voters.length / 2) + 1);
}

function examineHashes(facts: ClusterFacts): Finding[] {
  if (facts.hashes === undefined) return [];
  const { hashes, revision } = facts.hashes;
  const name = (some: typeof hashes) => some.map(({ memberId }) => nameMember(facts, memberId!)).sort();
  const { majority, differing, isComplete } = judge(facts);
  if (differing.length > 0) {
    if (majority.length === 0) return [finding("hashes-disputed", about, { revision, peers: name(differing) })];
    return differing.map(({ endpoint }) => finding("hash-mismatch", endpoint, { revision, peers: name(majority) }));
  }
  if (isComplete) return [finding("hashes-ok", about, { revision, peers: name(hashes) })];
  const error = hashes.find((one) => one.error)?.error;
  const reason = error ? formatUpstreamError(error) : "their compact revisions differ";
  return [finding("hashes-unknown", about, { reason })];
}

function examineAlarms(facts: ClusterFacts): Finding[] {
  const { alarms, servers } = facts;
  if (alarms === undefined) return [];
  if (alarms.length === 0) return [finding("alarms-none", about)];
  const revision = Math.max(...servers.map(({ status }) => status?.header?.revision ?? 0));
  return alarms.map(({ memberId: id, alarm }) => {
    const raisedBy = { memberId: id.toString(16), member: id === 0n ? null : nameMember(facts, id) };
    if (alarm === AlarmType.NOSPACE) return finding("alarm-nospace", about, { ...raisedBy, revision });
    const unchecked = listUnchecked(facts);
    return finding("alarm-corrupt", about, { ...raisedBy, ...(unchecked && { unchecked }) });
  });
}

/**
 * Returns the members that are not in the majority with equal hashes. Returns undefined if there is no such majority,
 * or if any member's data is in doubt.
 */
function listUnchecked(facts: ClusterFacts): string[] | undefined {
  const { members = [], servers } = facts;
  if (servers.some(({ conditions }) => conditions.some(isDataProblem))) return undefined;
  if (members.length === 1) return [];
  const { majority, differing } = judge(facts);
  if (majority.length === 0 || differing.length > 0) return undefined;
  const others = members.filter(({ id }) => !majority.some(({ memberId }) => memberId === id));
  return others.map(({ id }) => nameMember(facts, id));
}
