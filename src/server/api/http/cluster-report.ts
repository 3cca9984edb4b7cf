import { type Finding, rateImpairment } from "../../../platform/base/index.ts";
import type { ClusterReport } from "../../../wire/http/index.ts";
import type { Member } from "../../core/index.ts";
import { nameOfAlarm } from "./health.ts";

/** Builds the report for proxies. It uses only local state, so a member without a quorum can respond too. */
export async function reportCluster(
  member: Member,
  { conditions, trustDigest }: { readonly conditions: readonly Finding[]; readonly trustDigest: string | undefined },
): Promise<ClusterReport> {
  const { restoredAtMs, origin, ancestors } = await member.status.lineage();
  const members = await member.members.list({ linearizable: false });
  const { raft, users } = member;
  return {
    clusterId: member.clusterId,
    memberId: member.id,
    leader: raft.leader,
    isLearner: member.status.isLearner,
    impairment: rateImpairment(conditions),
    alarms: [...new Set(member.alarms.replicated().map(({ alarm }) => nameOfAlarm(alarm)))],
    compactRevision: Math.max(0, member.status.compactRevision),
    // A restored CA lacks the newer certificates, so proxies have to confirm theirs again.
    ...(trustDigest !== undefined && { trustDigest: `${trustDigest}-${restoredAtMs}` }),
    ...(users.isAuthEnabled && { isAuthEnabled: true }),
    committed: raft.committedIndex,
    applied: raft.appliedIndex,
    revision: member.header().revision,
    members: members.map(({ id, clientUrls, peerUrls, isLearner }) => ({
      id,
      clientUrls,
      peerUrls: users.isAuthEnabled ? [] : peerUrls,
      isLearner,
    })),
    removed: member.members.removedIds(),
    restoredAtMs,
    origin,
    ancestors,
  };
}
