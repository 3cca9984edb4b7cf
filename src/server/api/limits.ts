/** Bytes of the file in each message of a snapshot (etcd: snapshotSendBufferSize). */
export const snapshotPieceBytes = 32 * 1024;

/**
 * The memory that a snapshot needs in addition to its send queue, for the records being read and the pages built from
 * them.
 */
export const snapshotWorkBytes = 2 * 1024 * 1024;

/** Parts of a streamed range that may be on their way to the client while the next one is read. */
export const partsAheadMax = 2;

/**
 * A snapshot is aborted if its client takes longer than this to read half of the send queue (512 KiB). Upstream has no
 * such limit. It is needed because an open snapshot keeps the disk space of overwritten data from being freed.
 */
export const snapshotStallMs = 60_000;

/** Longer lists of names, leases, permissions or keys are encoded in parts. */
export const longListItems = 1_000;

/**
 * The maximum number of concurrent lease renewals on a member, not counting the first one of each stream. A follower
 * forwards about this many at a time, so they delay the renewals of other streams by one round trip.
 */
export const extraRenewalsMax = 64;
