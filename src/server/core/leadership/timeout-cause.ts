import { type EtcdError, etcdError, type MonotonicMs } from "../../../platform/base/index.ts";

/** Possible causes of a timeout. */
export interface TimeoutFacts {
  readonly ownId: bigint;
  /** 0n: unknown. */
  readonly leader: bigint;
  /** When the leader became known; undefined if never. */
  readonly electedMs: MonotonicMs | undefined;
  readonly electionTimeoutMs: number;
  readonly memberIds: readonly bigint[];
  /** Since when a member has been reachable; undefined if it is not. */
  activeSinceMs(id: bigint): MonotonicMs | undefined;
}

/** The error for a request, started at this time, that timed out (etcd: parseProposeCtxErr). */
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

/** Whether the leader was reachable all the time; or, on the leader itself, a quorum. */
function isConnected(sinceMs: MonotonicMs, facts: TimeoutFacts): boolean {
  const { ownId, leader, memberIds } = facts;
  const isReached = (id: bigint): boolean => {
    const activeMs = facts.activeSinceMs(id);
    return id === ownId || (activeMs !== undefined && activeMs < sinceMs);
  };
  if (leader !== ownId) return isReached(leader);
  return memberIds.filter(isReached).length >= Math.floor(memberIds.length / 2) + 1;
}
