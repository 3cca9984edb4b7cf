import { type EtcdError, etcdError, type MonotonicMs } from "../../../platform/base/index.ts";

/** The facts from which the likely cause of a timeout is derived. */
export interface TimeoutFacts {
  readonly ownId: bigint;
  /** The id of the current leader, or 0n if no leader is known. */
  readonly leader: bigint;
  /** When the leader became known; undefined if never. */
  readonly electedMs: MonotonicMs | undefined;
  readonly electionTimeoutMs: number;
  readonly memberIds: readonly bigint[];
  /** Since when a member has been reachable; undefined if it is not. */
  activeSinceMs(id: bigint): MonotonicMs | undefined;
}

/** Chooses the error for a request that began at `startedMs` and has timed out (etcd: parseProposeCtxErr). */
export function timeoutError(startedMs: MonotonicMs, facts: TimeoutFacts): EtcdError {
  const { electedMs, electionTimeoutMs, leader } = facts;
  // Assume that the old leader failed at most two election timeouts before the election.
  const lostMs = electedMs === undefined ? undefined : electedMs - 2 * electionTimeoutMs;
  if (electedMs !== undefined && startedMs > lostMs! && startedMs < electedMs) {
    return etcdError("TimeoutDueToLeaderFail");
  }
  if (leader === 0n || isConnected(startedMs, facts)) return etcdError("Timeout");
  return etcdError("TimeoutDueToConnectionLost");
}

/** Whether the leader has been reachable since `sinceMs`. On the leader, whether a quorum has been reachable. */
function isConnected(sinceMs: MonotonicMs, facts: TimeoutFacts): boolean {
  const { ownId, leader, memberIds } = facts;
  const isReached = (id: bigint): boolean => {
    const activeMs = facts.activeSinceMs(id);
    return id === ownId || (activeMs !== undefined && activeMs < sinceMs);
  };
  if (leader !== ownId) return isReached(leader);
  return memberIds.filter(isReached).length >= Math.floor(memberIds.length / 2) + 1;
}
