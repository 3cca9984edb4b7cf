import type { MonotonicMs } from "../../platform/base/index.ts";
import type { HeapNode } from "./deadline-heap.ts";
import type { SortedKeys } from "./sorted-keys.ts";

/** A lease as stored by every member. */
export interface Lease {
  readonly id: bigint;
  /** As granted, in seconds: at least this member's minimum. */
  readonly ttlSeconds: number;
  /** As in the log entry, and so the same on all members. */
  readonly storedTtlSeconds: number;
  /** Remaining TTL at the last checkpoint; 0 if there was none, or if the lease was renewed since. */
  remainingTtlSeconds: number;
  /** This member has proposed a checkpoint that is not applied yet. A renewal must cancel that one too. */
  isCheckpointProposed: boolean;
  /** Attached keys, latin1. */
  readonly keys: SortedKeys;
  /** Only known on the primary. */
  isRevoked: boolean;
  /** Used only by `ExpiryQueue`. */
  time: LeaseTime | undefined;
}

export interface LeaseTime {
  /** The owning `ExpiryQueue`. A deadline from an earlier term is ignored. */
  readonly owner: object;
  deadlineMs: MonotonicMs;
  /**
   * When to examine it again: at its deadline, or earlier, since a renewal changes only the deadline. So renewing costs
   * nothing, and a lease that is still alive at that time is requeued.
   */
  expiry: HeapNode<Lease>;
  checkpoint: HeapNode<Lease> | undefined;
}

/** The TTL that a new primary gives the lease: the remaining TTL at the last checkpoint, or the full TTL. */
export function secondsLeft(lease: Lease): number {
  return lease.remainingTtlSeconds > 0 ? lease.remainingTtlSeconds : lease.ttlSeconds;
}
