/** Bytes of the file in each message of a snapshot (etcd: snapshotSendBufferSize). */
export const snapshotPieceBytes = 32 * 1024;

/**
 * Concurrent streams of ranges with more than one part, over all connections. etcd has no such limit; each may hold
 * `partsAheadMax` parts of 256 KiB that its client does not read.
 */
export const rangeStreamsMax = 500;
/** Parts that may be on their way to the client while the next one is read. */
export const partsAheadMax = 2;
/** A client that has read nothing for this long no longer delays compactions. */
export const rangeStallMs = 10_000;

/**
 * How long a client may take to read half of what is queued on its stream, 512 KiB, before its snapshot is aborted.
 * etcd has no such limit; as long as a snapshot holds a state of the store, disk space of data overwritten since cannot
 * be freed.
 */
export const snapshotStallMs = 60_000;

/**
 * Encoded slices of large responses that wait for their clients, over all connections. Each response keeps one slice.
 */
export const pendingSliceBytesMax = 1024 ** 3;

/** Longer lists of names, leases, permissions or keys are encoded in parts. */
export const longListItems = 1_000;
/** Responses with such lists that clients have not read yet, over all connections. etcd has no such limit. */
export const pendingListBytesMax = 256 * 1024 * 1024;
