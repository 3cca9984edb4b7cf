import { assert } from "../../../platform/base/index.ts";

/** Time limit for a request's entry to be applied, in addition to two election timeouts (etcd: 5 s). */
export const requestTimeoutBaseMs = 5_000;

/**
 * Entries that may be committed but not yet applied before a leader rejects new proposals (etcd:
 * maxGapBetweenApplyAndCommitIndex, on every member). A follower is often that far behind, whenever its disk was a
 * moment slower than the others'. Its proposals wait at the leader, so its clients are served a little later, not
 * rejected.
 */
export const applyLagEntriesMax = 5_000;
/** The same for lease revocations with the feature gate PriorityRequest, so that keys still expire under overload. */
export const priorityApplyLagEntriesMax = 2 * applyLagEntriesMax;

/**
 * Proposals waiting for their result, whose deadlines are all checked in one iteration of the event loop. etcd has no
 * such limit; above it clients get "too many requests".
 */
export const pendingProposalsMax = 200_000;
/** Bytes of proposals waiting for their result, which must fit in one write of the WAL with any memory budget. */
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

/** Forwarded requests of other members held while there is no leader to accept them: bytes and time. */
export const heldProposalBytesMax = 32 * 1024 * 1024;
export const heldProposalMaxMs = 5_000;

/**
 * Election timeouts for which calls that require a leader are held after its process has exited. Upstream members take
 * up to that long to notice the loss.
 */
export const electionHoldTimeouts = 2;
/** Calls that are held meanwhile, and then resume in one iteration of the event loop. Further ones get "no leader". */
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
 * Under load, a follower whose own clients do not wait for a commit index learns it at the latest after this time, if
 * no append carries it before. Its watchers and serializable readers may be behind by as much.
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
