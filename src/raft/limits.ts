// The limits of the raft core, with their etcd equivalents. `RaftOptions` can override most of them.

/** etcd `election-timeout` / `heartbeat-interval` (1000 ms / 100 ms) with one tick per heartbeat. */
export const electionTicksDefault = 10;
export const heartbeatTicksDefault = 1;

/** Appends in flight to one follower. etcd server `maxInflightMsgs`. */
export const inflightMessagesMax = 512;

/**
 * Entry bytes in flight to one follower; the last append may exceed it. It is twice the largest TCP send buffer that
 * Linux uses by default. More would only wait in the transport, and be sent twice if a reconnection reorders it. raft:
 * MaxInflightBytes, which etcd leaves unlimited.
 */
export const inflightBytesMax = 8 * 1024 * 1024;

/** Entry bytes in one append. etcd server `maxSizePerMsg`. One entry is always sent, however large. */
export const messageBytesMax = 1024 * 1024;

/**
 * Entry bytes handed out for applying in one Ready. etcd: MaxCommittedSizePerReady, which is MaxSizePerMsg by default.
 */
export const committedBytesMax = 1024 * 1024;

/** Entry bytes handed out for applying and not yet reported as applied. */
export const applyingBytesMax = 64 * 1024 * 1024;

/**
 * Data bytes proposed by a leader and not yet committed; past it proposals are dropped. etcd:
 * MaxUncommittedEntriesSize.
 */
export const uncommittedBytesMax = 1024 * 1024 * 1024;

/**
 * The maximum number of reads that wait for a quorum. The same limit applies separately to reads that wait for the
 * leader's first commit in its term. Further reads are dropped.
 */
export const pendingReadsMax = 65_536;

/** How many `TermMark`s a log remembers, the newest ones. A term has up to two. */
export const termMarksMax = 512;

/** Per-entry overhead in addition to its data: term, index, type and their tags on the wire, rounded up. */
export const entryOverheadBytes = 24;
