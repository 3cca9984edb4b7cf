/** Bytes of the file in each message of a snapshot (etcd: snapshotSendBufferSize). */
export const snapshotPieceBytes = 32 * 1024;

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
