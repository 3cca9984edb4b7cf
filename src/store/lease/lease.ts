import type { MonotonicMs } from "../../platform/base/index.ts";
import type { HeapNode } from "./deadline-heap.ts";
import type { SortedKeys } from "./sorted-keys.ts";

/** A lease as stored by every member. */
export interface Lease {
  readonly id: bigint;
  /** The effective TTL, which is the granted TTL raised to this member's minimum. */
  readonly ttlSeconds: number;
  /** The TTL from the log entry. This is the value that is persisted, because it is the same on all members. */
  readonly storedTtlSeconds: number;
  /** Remaining TTL at the last checkpoint; 0 if there was none, or if the lease was renewed since. */
  remainingTtlSeconds: number;
  /** This member has proposed a checkpoint that is not applied yet. A renewal must cancel that one too. */
  isCheckpointProposed: boolean;
  /** The keys attached to the lease, as latin1 strings. */
  readonly keys: SortedKeys;
  /** Only the primary sets this, so that a promotion in progress does not give a revoked lease a deadline. */
  isRevoked: boolean;
  /** Used only by `ExpiryQueue`. */
  time: LeaseTime | undefined;
}

export interface LeaseTime {
  /** The owning `ExpiryQueue`. A deadline from an earlier term is ignored. */
  readonly owner: object;
  deadlineMs: MonotonicMs;
  /**
   * Schedules the next expiry check, which may be before the deadline. A renewal updates only `deadlineMs`, to avoid a
   * heap operation, and a lease that is still alive at the check is requeued.
   */
  expiry: HeapNode<Lease>;
  checkpoint: HeapNode<Lease> | undefined;
}

/** The TTL that a new primary gives the lease: the remaining TTL at the last checkpoint, or the full TTL. */
export function secondsLeft(lease: Lease): number {
  return lease.remainingTtlSeconds > 0 ? lease.remainingTtlSeconds : lease.ttlSeconds;
}
