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

/** The pause between attempts to open a stream doubles up to `dialRetryLongestMs`. etcd always pauses 100 ms. */
export const dialRetryFirstMs = 100;
export const dialRetryLongestMs = 800;
/** Pause after a member said that this one was removed or is incompatible, which does not change quickly. */
export const dialRetryRefusedMs = 5_000;

/**
 * Members that start together do not listen at the same moment. For this long, a refused connection to a member that
 * was never reached is not logged as a warning.
 */
export const firstContactMs = 10_000;

/** Timeout for the head of the response to a dial, including the connection. */
export const dialTimeoutMs = 5_000;

/** The maximum number of messages queued for one stream (etcd: streamBufSize). */
export const streamQueueMessagesMax = 4_096;
/** The maximum estimated size of a stream's queue. etcd: maxPendingBytes, 50 MB, in its latest versions. */
export const streamQueueBytesMax = 64 * 1024 * 1024;
/** Encoded bytes that a socket has not yet passed to the kernel; beyond this, messages wait in the queue. */
export const socketBacklogBytesMax = 1024 * 1024;

/** Chunks of a stream up to this size are joined by copying, which costs less than writing several buffers. */
export const joinedChunkBytesMax = 8 * 1024;

/** The size limit of `EntryFrames`, which caches encoded appends for other followers during one batch of messages. */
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
/** The memory charged for each decoded entry object. It also bounds the number of entries in a msgapp frame. */
export const entryOverheadBytes = 64;
export const frameEntriesMax = messageBytesMax / entryOverheadBytes;
/** The size limit for the raft message at the start of a snapshot upload, which includes the tree of the v2 store. */
export const snapshotMessageBytesMax = messageBytesMax;

/** Snapshots received at the same time, from different members; each member sends one at a time. */
export const incomingSnapshotsMax = 4;
/** Chunks of a snapshot, of 64 KiB each, held until the receiver reads them. */
export const bodyChunksHeldMax = 16;
/** Timeout for the next bytes of a snapshot, on either side. */
export const snapshotSilenceMaxMs = 30_000;
/**
 * The timeout for the response after a snapshot's last byte was written. It grows by about a second per 4 MiB, to give
 * the receiver time to build its store. A small snapshot fits into the buffers of a stalled proxy, so only this timeout
 * detects such a stall. If the receiver is merely slow, it finishes without the connection and notifies the leader
 * through raft.
 */
export function snapshotResponseTimeoutMs(bodyBytes: number): number {
  return snapshotSilenceMaxMs + bodyBytes / 4_096;
}
/** The timeout for the response headers of a store download. The sender first reads its whole store to size it. */
export const storePlanTimeoutMs = 600_000;
/** The idle time after which TCP keepalive probes start on the connection of a snapshot or a store download. */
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

/** The limits for queries outside raft. A response may be large, for example a lease with the names of its keys. */
export const queryRequestBytesMax = 64 * 1024;
export const queryResponseBytesMax = 64 * 1024 * 1024;
export const queryTimeoutMs = 5_000;
/** A promotion is a proposal, so this must exceed etcd's request timeout, which is 7 s by default. */
export const promotionTimeoutMs = 10_000;
/** A hash requires reading the whole store. */
export const hashTimeoutMs = 60_000;
/** The hashes of the regular comparison may queue behind those for other members, and behind a compaction. */
export const dataHashTimeoutMs = 300_000;
/**
 * This timeout is short because /version and /members are requested from one member after another, and some members may
 * be down. etcd uses 1 s plus an election timeout.
 */
export const versionTimeoutMs = 2_000;
/** Connections to one address of a member for plain requests and POST /raft. */
export const connectionsPerAddressMax = 8;
/** Batches of lease renewals in flight to the leader. With several, a lost packet does not delay all renewals. */
export const renewalBatchesMax = 4;
/** A request and its response take 8 bytes for each renewal. */
export const renewalsPerBatchMax = 1_024;
/** Renewals outside a batch get more connections, because each waits for a heartbeat round at the leader. */
export const renewalConnectionsMax = 64;
/**
 * Idle pooled connections are closed after this time. It is below etcd's ConnReadTimeout, so that etcd does not close a
 * connection just as a request starts. It is above the probe interval, so that probes need no new TLS handshake.
 */
export const pooledIdleMaxMs = 4_500;

/**
 * The limits for remotes, which are senders that this member does not know as members yet. Messages to them are sent as
 * single requests, and no streams are opened.
 */
export const remotesMax = 64;
export const remoteUrlsMax = 16;

/** The interval and the timeout of the requests to /raft/probing, which measure round-trip times. */
export const probeIntervalMs = 4_000;
/** A probe response is little more than a timestamp. */
export const probeResponseBytesMax = 4 * 1024;
/** How often each peer URL is tried with a new connection, while it works and is unchanged. */
export const redialIntervalMs = 60_000;

/** The first requests of a process wait this long for a response at its peer URLs. It is below `dialTimeoutMs`. */
export const cloneCheckTimeoutMs = 2_000;
/** A clone is reported once it has sent requests for this long. Those of a process that has just exited end sooner. */
export const cloneReportDelayMs = 3_000;
/** How many clones are remembered. An older one is admitted while its original is down. */
export const clonesMax = 64;

/** Each cause of errors is logged once in this time, with the number of suppressed lines. */
export const logIntervalMs = 10_000;
export const logSubjectsMax = 256;

/** The size limit for a copy of the shared CA. It is enough for 30,000 valid certificates. */
export const sharedCaBytesMax = 16 * 1024 * 1024;
