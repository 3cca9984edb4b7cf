// Findings about the members' hashes and alarms. Pure functions.
import { type Finding, isDataProblem } from "../../platform/base/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { finding } from "./catalog.ts";
import { type ClusterFacts, type MemberHash, nameMember } from "./facts.ts";

const { AlarmType } = etcdserverpb;
const about = "cluster";

export function examineData(facts: ClusterFacts): Finding[] {
  const ofHashes = examineHashes(facts);
  return [...ofHashes, ...examineAlarms(facts, ofHashes)];
}

/** Hashes are comparable only at equal compact revisions. */
function differs(one: MemberHash, other: MemberHash): boolean {
  return one.compactRevision === other.compactRevision && one.hash !== other.hash;
}

/** Returns the group of equal hashes that covers a majority of all voters, or an empty list if there is none. */
function findMajority({ members = [], hashes: facts }: ClusterFacts): readonly MemberHash[] {
  const voters = members.filter(({ isLearner }) => !isLearner).map(({ id }) => id);
  const groups = Map.groupBy(facts?.hashes ?? [], ({ hash, compactRevision }) => `${hash} ${compactRevision}`);
  const isMajority = (group: readonly MemberHash[]) =>
    2 * group.filter(({ memberId }) => voters.includes(memberId)).length > voters.length;
  return [...groups.values()].find(isMajority) ?? [];
}

function examineHashes(facts: ClusterFacts): Finding[] {
  if (facts.hashes === undefined) return [];
  const { hashes, revision, failure } = facts.hashes;
  const name = (some: readonly MemberHash[]) => some.map(({ memberId }) => nameMember(facts, memberId)).sort();
  const majority = findMajority(facts);
  const outliers = hashes.filter((one) => majority.some((other) => differs(one, other)));
  if (outliers.length > 0) {
    return outliers.map(({ endpoint }) => finding("hash-mismatch", endpoint, { revision, peers: name(majority) }));
  }
  const disputed = hashes.filter((one) => hashes.some((other) => differs(one, other)));
  if (disputed.length > 0) return [finding("hashes-disputed", about, { revision, peers: name(disputed) })];
  if (failure !== undefined || new Set(hashes.map(({ compactRevision }) => compactRevision)).size > 1) {
    return [finding("hashes-unknown", about, { reason: failure ?? "their compact revisions differ" })];
  }
  return [finding("hashes-ok", about, { revision, peers: name(hashes) })];
}

function examineAlarms(facts: ClusterFacts, ofHashes: readonly Finding[]): Finding[] {
  const { alarms, servers } = facts;
  if (alarms === undefined) return [];
  if (alarms.length === 0) return [finding("alarms-none", about)];
  const revision = Math.max(...servers.map(({ status }) => status?.header?.revision ?? 0));
  return alarms.map(({ memberId: id, alarm }) => {
    const raisedBy = { memberId: id.toString(16), member: id === 0n ? null : nameMember(facts, id) };
    if (alarm === AlarmType.NOSPACE) return finding("alarm-nospace", about, { ...raisedBy, revision });
    const unchecked = listUnchecked(facts, ofHashes);
    return finding("alarm-corrupt", about, { ...raisedBy, ...(unchecked && { unchecked }) });
  });
}

/**
 * Returns the members that are not in the majority with equal hashes. Returns undefined if there is no such majority,
 * or if any member's data is in doubt.
 */
function listUnchecked(facts: ClusterFacts, ofHashes: readonly Finding[]): string[] | undefined {
  const { members = [], servers } = facts;
  if (servers.some(({ conditions }) => conditions.some(isDataProblem))) return undefined;
  if (members.length === 1) return [];
  const majority = findMajority(facts);
  if (majority.length === 0 || ofHashes.some(({ severity }) => severity === "problem")) return undefined;
  const others = members.filter(({ id }) => !majority.some(({ memberId }) => memberId === id));
  return others.map(({ id }) => nameMember(facts, id));
}
