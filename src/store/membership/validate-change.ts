import { type ClusterMember, etcdError } from "../../platform/base/index.ts";
import type { ConfigurationChange } from "./membership-change.ts";

/** Maximum number of learners in a cluster (etcd 3.5; --max-learners in 3.6). */
export const learnersMaxDefault = 1;

/** What a change is checked against. */
export interface MembershipView {
  members(): readonly ClusterMember[];
  member(id: bigint): ClusterMember | undefined;
  isRemoved(id: bigint): boolean;
}

/**
 * Whether a committed change can be applied: all members decide the same. A rejected change is still passed to raft, as
 * a change of node 0.
 * @throws {EtcdError} MemberNotFound (also for removed IDs, which cannot rejoin), MemberExist, PeerURLExist,
 *   MemberNotLearner, TooManyLearners, MemberNotEnoughStarted.
 */
export function validateChange(
  view: MembershipView,
  change: ConfigurationChange,
  learnersMax = learnersMaxDefault,
): void {
  const id = change.kind === "add" ? change.member.id : change.id;
  if (view.isRemoved(id)) throw etcdError("MemberNotFound");
  if (change.kind === "add") {
    validateAddition(view, change.member, learnersMax);
    return;
  }
  const member = view.member(id);
  if (member === undefined) throw etcdError("MemberNotFound");
  if (change.kind === "promote" && !member.isLearner) throw etcdError("MemberNotLearner");
  if (change.kind === "remove") checkNotLastVoter(view.members(), id);
  if (change.kind === "update") rejectUsedUrls(view, { id, peerUrls: change.peerUrls });
}

/**
 * Raft has no configuration without voters; upstream members panic on such an entry.
 * @throws {EtcdError} MemberNotEnoughStarted
 */
export function checkNotLastVoter(members: readonly ClusterMember[], id: bigint): void {
  const voters = members.filter(({ isLearner }) => !isLearner);
  if (voters.length === 1 && voters[0]!.id === id) throw etcdError("MemberNotEnoughStarted");
}

function validateAddition(view: MembershipView, member: ClusterMember, learnersMax: number): void {
  if (view.member(member.id) !== undefined) throw etcdError("MemberExist");
  rejectUsedUrls(view, member);
  if (!member.isLearner) return;
  const learners = view.members().filter(({ isLearner }) => isLearner).length;
  if (learners >= learnersMax) throw etcdError("TooManyLearners");
}

function rejectUsedUrls(view: MembershipView, wanted: Pick<ClusterMember, "id" | "peerUrls">): void {
  const others = view.members().filter(({ id }) => id !== wanted.id);
  const used = new Set(others.flatMap(({ peerUrls }) => peerUrls));
  if (wanted.peerUrls.some((url) => used.has(url))) throw etcdError("PeerURLExist");
}
