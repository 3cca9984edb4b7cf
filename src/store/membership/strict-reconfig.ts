// --strict-reconfig-check: before a change is proposed, whether the cluster would still work after it. Depends on the
// current view of the member that receives the request, unlike validate-change.ts.
import { type ClusterMember, etcdError } from "../../platform/base/index.ts";
import { isStarted } from "./member.ts";

/** Voters count as connected when this member has reached them for this long (etcd: HealthInterval). */
export const healthIntervalMs = 5_000;

/** Which members this member can reach at the moment. */
export interface ReachableMembers {
  readonly ownId: bigint;
  /** The members that have been reachable for at least `healthIntervalMs`. The set need not contain `ownId`. */
  readonly connected: ReadonlySet<bigint>;
  /** The members that are reachable now, however briefly. */
  readonly active: ReadonlySet<bigint>;
}

/** @throws {EtcdError} MemberNotEnoughStarted, Unhealthy */
export function checkAddition(
  members: readonly ClusterMember[],
  { isLearner, reach }: { readonly isLearner: boolean; readonly reach: ReachableMembers },
): void {
  const voters = listVoters(members);
  if (!isLearner && !canAddVoter(voters)) throw etcdError("MemberNotEnoughStarted");
  // The new member may never start: the others must form a quorum without it. A cluster of one can always grow.
  const isAlone = voters.length === 1;
  if (!isAlone && connectedVoters(voters, reach) < quorum(voters.length + 1)) {
    throw etcdError("Unhealthy");
  }
}

/** The started voters form a quorum of the larger cluster. A cluster of one can always grow. */
function canAddVoter(voters: readonly ClusterMember[]): boolean {
  const started = voters.filter(isStarted).length;
  const after = voters.length + 1;
  return (started === 1 && after === 2) || started >= quorum(after);
}

/**
 * An unknown id passes this check: it is rejected when the change is applied.
 * @throws {EtcdError} MemberNotEnoughStarted, Unhealthy
 */
export function checkRemoval(
  members: readonly ClusterMember[],
  { id, reach }: { readonly id: bigint; readonly reach: ReachableMembers },
): void {
  if (members.some((member) => member.id === id && member.isLearner)) return;
  const voters = listVoters(members);
  const rest = voters.filter((member) => member.id !== id);
  const started = rest.filter(isStarted).length;
  if (rest.length === 0 || started < quorum(rest.length)) throw etcdError("MemberNotEnoughStarted");
  // Removing a member that is down does not weaken the working quorum.
  if (id !== reach.ownId && !reach.active.has(id)) return;
  const active = connectedVoters(voters, reach);
  if (active - 1 < quorum(voters.length - 1)) throw etcdError("Unhealthy");
}

/** @throws {EtcdError} MemberNotEnoughStarted */
export function checkPromotion(members: readonly ClusterMember[]): void {
  const voters = listVoters(members);
  const started = voters.filter(isStarted).length + 1;
  if (started < quorum(voters.length + 1)) throw etcdError("MemberNotEnoughStarted");
}

function listVoters(members: readonly ClusterMember[]): readonly ClusterMember[] {
  return members.filter(({ isLearner }) => !isLearner);
}

function connectedVoters(voters: readonly ClusterMember[], { ownId, connected }: ReachableMembers): number {
  return voters.filter(({ id }) => id === ownId || connected.has(id)).length;
}

function quorum(size: number): number {
  return Math.floor(size / 2) + 1;
}
