/** Concurrent snapshots to other members; each keeps a view of the store open, and uses some 3 MB of memory. */
export const outgoingSnapshotsMax = 2;

/** Block size for sending files of a store; each snapshot has two blocks in memory. */
export const fileStreamBlockBytes = 1 << 20;

/**
 * Sealed segments are sent in rounds before the snapshot's manifest. Another round follows if the segments sealed
 * during the previous round total at least `aheadAgainBytesMin`. Less data is sent so quickly that the receiver soon
 * catches up. `aheadRoundsMax` ends the rounds for a store that grows faster than it is sent.
 */
export const aheadAgainBytesMin = 16 << 20;
export const aheadRoundsMax = 4;

/**
 * Size limit for the names of the files to keep and the members in the v2 store. Enough for a million files.
 */
export const manifestBytesMax = 32 << 20;

/**
 * How long raft log compaction is suspended after a snapshot has arrived, so that its receiver can continue from there
 * (etcd: releaseDelayAfterSnapshot).
 */
export const logHeldAfterSnapshotMs = 30_000;
