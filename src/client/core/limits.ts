const mib = 1024 * 1024;

/** Limits and delays of streams. */
export const streamLimits = {
  /** Events that a watch buffers for a slow reader. Beyond this the watch leaves the stream until they are read. */
  watchQueueBytes: 16 * mib,
  watchQueueResponses: 10_000,
  /** Total size of the joined fragments of one response: as large as the largest unfragmented response. */
  joinedBytes: 2 ** 31 - 1,
  /** The interval of the progress requests that keep quiet watches ahead of compaction. It doubles while unanswered. */
  progressMs: 5_000,
  progressMsMax: 60_000,
  /** Unread responses about a lease; the oldest is dropped (etcd: LeaseResponseChSize). */
  keepAliveResponses: 16,
  /** Timeout for removing the key after waiting for a lock or an election was cancelled. */
  leaveQueueMs: 5_000,
  /** Shortest time for the response to a lease renewal, before another connection is tried. */
  keepAliveResponseMsMin: 500,
  /** Assumed TTL of a lease until the first response (etcd: client/v3/lease.go). */
  firstKeepAliveMs: 5_000,
} as const;
