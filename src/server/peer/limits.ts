// Limits and timeouts for traffic between members, with their source in etcd (package rafthttp) if there is one. Times
// are in milliseconds, sizes in bytes.

export interface StreamTimeouts {
  /** A stream is closed after this long without data. --raft-read-timeout, etcd's ConnReadTimeout. */
  readonly readMs: number;
  /** A stream is closed if a write is blocked for this long. --raft-write-timeout, etcd's ConnWriteTimeout. */
  readonly writeMs: number;
}

/** The default and the minimum of both timeouts. */
export const silenceMaxMs = 5_000;

/** Each side of a stream sends heartbeats at this interval, which suits any read timeout of the other member. */
export const linkHeartbeatMs = Math.floor(silenceMaxMs / 3);

/** First pause between two attempts to open a stream (etcd: always this), doubled up to the longest. */
export const dialRetryFirstMs = 100;
export const dialRetryLongestMs = 800;
/** Pause after a member said that this one was removed or is incompatible, which does not change quickly. */
export const dialRetryRefusedMs = 5_000;

/**
 * Members that start together are not up at the same moment: for this long, one that was never reached is not reported.
 */
export const firstContactMs = 10_000;

/** Timeout for the head of the response to a dial, including the connection. */
export const dialTimeoutMs = 5_000;

/** Messages waiting for a stream. streamBufSize. */
export const streamQueueMessagesMax = 4_096;
/** Their estimated size. etcd: maxPendingBytes, 50 MB, in its latest versions. */
export const streamQueueBytesMax = 64 * 1024 * 1024;
/** Encoded bytes that a socket has not yet passed to the kernel; beyond this, messages wait in the queue. */
export const socketBacklogBytesMax = 1024 * 1024;

/** Chunks of a stream up to this size are joined by copying, which costs less than writing several buffers. */
export const joinedChunkBytesMax = 8 * 1024;

/** Encoded appends that are kept, as other followers may need the same: those of one tick. */
export const sharedFramesBytesMax = 4 * 1024 * 1024;

/** POST /raft: concurrent requests (connPerPipeline) and messages waiting for one (defaultPipelineBufSize). */
export const pipelineInFlightMax = 4;
export const pipelineQueueMessagesMax = 64;
export const pipelineTimeoutMs = 10_000;

/**
 * Size of one raft message on the wire. etcd reads up to 512 MiB, but a member sends at most 1 MiB of entries plus one
 * request, which its own limits keep at a few MiB.
 */
export const messageBytesMax = 64 * 1024 * 1024;
/** Entries in one frame of a msgapp stream, and the size added for each, as they become objects. */
export const entryOverheadBytes = 64;
export const frameEntriesMax = messageBytesMax / entryOverheadBytes;
/** The message before a snapshot: it includes the tree of the v2 store, which has only the members. */
export const snapshotMessageBytesMax = messageBytesMax;

/** Snapshots received at the same time, from different members; each member sends one at a time. */
export const incomingSnapshotsMax = 4;
/** Chunks of a snapshot, of 64 KiB each, held until the receiver reads them. */
export const bodyChunksHeldMax = 16;
/** Timeout for the next bytes of a snapshot, on either side. */
export const snapshotSilenceMaxMs = 30_000;
/**
 * Timeout for the response after the last byte of a snapshot was written: a second more for every 4 MiB, in which the
 * receiver builds its store. A small snapshot fits into the buffers of a stalled proxy, so this is the only timeout
 * that notices the stall. A receiver that is merely slow finishes without the connection, and notifies the leader
 * through raft.
 */
export function snapshotResponseTimeoutMs(bodyBytes: number): number {
  return snapshotSilenceMaxMs + bodyBytes / 4_096;
}
/** How long a member may take to find the size of its store, which it reads once for that. */
export const storePlanTimeoutMs = 600_000;
/** After this much silence from a receiver, the kernel checks whether it is still there. */
export const snapshotKeepAliveMs = 10_000;

/**
 * Connections from other members (about eight from each, and more for renewals), or from anyone else who reaches the
 * port.
 */
export const connectionsMax = 1_024;
/** A connection without a complete request head is closed within twice this time. */
export const requestHeadTimeoutMs = 10_000;
export const requestHeadBytesMax = 16 * 1024;
/** Timeout for a request's body, except a snapshot's. */
export const requestBodyTimeoutMs = 30_000;

/** Total size of the request bodies being read, except snapshots. */
export const requestBodiesBytesMax = 256 * 1024 * 1024;

/** Bodies of plain requests and responses: a member list, a lease with the names of its keys. */
export const queryRequestBytesMax = 64 * 1024;
export const queryResponseBytesMax = 64 * 1024 * 1024;
export const queryTimeoutMs = 5_000;
/** A promotion is a proposal: etcd's request timeout with default settings is 7 s. */
export const promotionTimeoutMs = 10_000;
/** A hash requires reading the whole store. */
export const hashTimeoutMs = 60_000;
/** The hashes of the regular comparison may queue behind those for other members, and behind a compaction. */
export const dataHashTimeoutMs = 300_000;
/**
 * /version and /members are requested from one member after another, and some may be down. etcd: 1 s and an election
 * timeout.
 */
export const versionTimeoutMs = 2_000;
/** Connections to one address of a member for plain requests and POST /raft. */
export const connectionsPerAddressMax = 8;
/** The same for lease renewals, each of which waits for a round of heartbeats at the leader. */
export const renewalConnectionsMax = 64;
/**
 * Connections unused for this long are closed, before etcd closes them after ConnReadTimeout just as a request starts.
 * Longer than the pauses between probes, which would otherwise each cost a TLS handshake.
 */
export const pooledIdleMaxMs = 4_500;

/**
 * Senders that are not members yet, or were not when this member last checked: they get responses but are not dialled.
 */
export const remotesMax = 64;
export const remoteUrlsMax = 16;

/** /raft/probing, to measure round trips. ConnectionTimeout and probing interval of etcd. */
export const probeIntervalMs = 4_000;

/** Each cause of errors is logged once in this time, with the number of suppressed lines. */
export const logIntervalMs = 10_000;
export const logSubjectsMax = 256;

/** A copy of the shared CA: enough for 30,000 valid certificates. */
export const sharedCaBytesMax = 16 * 1024 * 1024;
