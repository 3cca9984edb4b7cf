import { assert } from "../../../platform/base/index.ts";

/** Time limit for a request's entry to be applied, in addition to two election timeouts (etcd: 5 s). */
export const requestTimeoutBaseMs = 5_000;

/**
 * The number of committed but unapplied entries above which a leader rejects proposals (etcd:
 * maxGapBetweenApplyAndCommitIndex). Unlike in etcd, followers are exempt, because a short delay of their disk often
 * puts them that far behind. Their clients are served a little later instead of being rejected.
 */
export const applyLagEntriesMax = 5_000;
/** The higher limit for lease revocations with the feature gate PriorityRequest, so that keys expire under overload. */
export const priorityApplyLagEntriesMax = 2 * applyLagEntriesMax;

/**
 * The maximum number of proposals that wait for their result. It is limited because all their deadlines are checked in
 * one event loop iteration. Beyond it, clients get "too many requests". etcd has no such limit.
 */
export const pendingProposalsMax = 200_000;
/** The maximum total size of waiting proposals. However large the memory budget is, they must fit in one WAL write. */
export const pendingProposalBytesMax = 256 * 1024 * 1024;

/** Requests that may wait for a leader; they are all proposed at once when there is one. */
export const leaderlessRequestsMax = 1_000;

/** How long one iteration of the apply loop may block the event loop. */
export const applySliceMs = 5;

/** Keys that a request deletes before yielding to the event loop: less than a millisecond. */
export const stepKeysDefault = 1_000;

/** An entry that is applied in steps waits for the disk whenever it has written this much. */
export const entrySpillBytes: number = 8 * 1024 * 1024;

/** An entry that is still being applied after this time is logged. */
export const longEntryMs = 2_000;

/**
 * If no committed entry, or step of one, was applied for this long, the member is stuck, and the watchdog may restart
 * it.
 */
export const applyStallMaxMs = 60_000;
/** A WAL write that takes longer is considered stuck. Slow disks take seconds at worst. */
export const walWriteMaxMs = 60_000;

/** The size and time limits for forwarded proposals that are held while no leader can accept them. */
export const heldProposalBytesMax = 32 * 1024 * 1024;
export const heldProposalMaxMs = 5_000;

/**
 * Election timeouts for which calls that require a leader are held by `EarlyElection`. Upstream members take up to
 * that long to notice that their leader has exited.
 */
export const electionHoldTimeouts = 2;
/** The maximum number of held calls, which all resume in one event loop iteration. Further calls get "no leader". */
export const heldCallsMax = 100_000;

/** gRPC's overhead in addition to the request limit (etcd: grpcOverheadBytes). */
export const grpcOverheadBytes = 512 * 1024;

/**
 * Bytes of entries that a follower accepts while one WAL write is in progress; more are dropped, and the leader sends
 * them again. Otherwise a full or slow disk would fill the memory: a leader sends up to 512 MiB ahead.
 */
export const unwrittenBytesMax = 64 * 1024 * 1024;

/**
 * Concurrent snapshots for clients; etcd has no such limit. Each keeps a view of the store open, and with it the files
 * that compaction would remove.
 */
export const clientSnapshotsMax = 4;
/** How long preparing a client's snapshot may block the event loop at a time. */
export const clientSnapshotSliceMs = 1;
/** Pause between two chunks while there are writes: 1 GB then takes some 27 s, and 4 s without writes. */
export const clientSnapshotPauseMs = 4;

/**
 * The longest time for which a busy leader withholds a new commit index from a follower that is not waiting for it.
 * That follower's watchers and serializable reads may lag by this time.
 */
export const commitBroadcastMaxMs = 2;

/** Interval for checking leases, and maximum number revoked per pass (etcd: lessor). */
export const leaseExpiryIntervalMs = 500;
export const leaseRevokesPerPassMax = 500;
export const leaseRevokesInFlightMax = 16;

/** TTL of a lock or election session created for a client without a lease (etcd: 60 s). */
export const sessionLeaseTtlSeconds = 60n;

assert(leaseRevokesInFlightMax <= leaseRevokesPerPassMax, "a pass fills the revoke window");

/** Size of upstream etcd's file without keys: five pages, one of them free. Smaller stores report the same size. */
export const emptyStoreBytes = 5 * 4096;
export const emptyStoreInUseBytes = 4 * 4096;
