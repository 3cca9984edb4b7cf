/** Bytes of the file in each message of a snapshot (etcd: snapshotSendBufferSize). */
export const snapshotPieceBytes = 32 * 1024;

/** What a snapshot takes besides its stream's queue: the records that are being read, and the pages built from them. */
export const snapshotWorkBytes = 2 * 1024 * 1024;

/** Parts of a streamed range that may be on their way to the client while the next one is read. */
export const partsAheadMax = 2;

/**
 * How long a client may take to read half of what is queued on its stream, 512 KiB, before its snapshot is aborted.
 * etcd has no such limit; as long as a snapshot holds a state of the store, disk space of data overwritten since cannot
 * be freed.
 */
export const snapshotStallMs = 60_000;

/** Longer lists of names, leases, permissions or keys are encoded in parts. */
export const longListItems = 1_000;

/**
 * Lease renewals that are in progress on a member besides the first of each stream. A follower forwards about as many
 * at a time, so they delay the renewals of other streams by one round trip.
 */
export const extraRenewalsMax = 64;
