import { type Http2Limits, http2Limits, streamWindowFor } from "../../wire/http2/index.ts";

const kib = 1024;
const mib = 1024 * kib;

/** Limits for connections to members. `policyLimits` has the times after which a member counts as stalled. */
export const memberLimits = {
  /** The interval of polls, for a member that does not push its reports or has stalled. */
  pollMs: 1_000,
  /** A connection is closed if nothing arrives for this long although a response is due. */
  silenceMs: 5_000,
  /** Members disconnect a client that pings more than once in 5 s, unless they have sent a response in between. */
  pingMs: 6_000,
  /** Connections of one lane to one member. Another is opened when the member allows no more streams on the others. */
  connectionsMax: 16,
  /** While no member can serve, the pause between dials doubles from the first value to the maximum. */
  redialMs: 250,
  redialMsMax: 2_000,
  /** A dial that has timed out may still succeed until this age, as with slow DNS or a queue of TLS handshakes. */
  lateDialMs: 12_000,
  /** Timeout for the proxy's own requests to a member. */
  responseMs: 5_000,
  /** Largest response to such a request. */
  responseBytesMax: 1 * mib,
  /** How many log entries a member may lag behind (etcd: 5,000 between committed and applied). */
  behindEntriesMax: 5_000,
  /**
   * For how long another member must have been better before anything is cancelled that a client could notice. The
   * first two apply after a failed probe. Members measure their disks over several seconds, each at its own times.
   */
  worseMs: { silent: 150, stalled: 1_500, unhealthy: 3_000, slowDisk: 10_000 },
  /** If this much arrives while streams wait to leave a member, large responses may be delaying its reports. */
  backlogBytes: 64 * kib,
  /** An election is usually over within this time. */
  electionMs: 3_000,
  /** A member is near if its round trip is at most twice the shortest one plus this time. */
  nearMs: 10,
  /** New clients go to the next member once the preferred one has this many streams more. */
  spillStreams: 1_000,
  /** How long a request waits for a member that can serve it. */
  memberWaitMs: 5_000,
  /** Attempts to send one request. */
  attemptsMax: 5,
} as const;

/** Limits for the calls whose messages the proxy reads. */
export const streamLimits = {
  /** While a client's connection holds more than this, its new calls use a bulk connection to the member. */
  lightClientBytesMax: 256 * kib,
  /** The memory overhead of a call to a member, of a watch stream and of a watcher, excluding their messages. */
  callBytes: 4 * kib,
  watchStreamBytes: 9 * kib,
  watcherBytes: 1_000,
  /** Larger responses wait for memory before they are read, or pass in pieces. */
  smallResponseBytes: 16 * kib,
  /** A larger watch response passes in pieces, unless the proxy has to read it. So do all if memory is short. */
  watchResponseBytesMax: 1 * mib,
  /** As at a member. */
  watchersPerStreamMax: 100_000,
  /** No further requests are read from a stream with this many that wait for a member's response. */
  pendingWatchRequestsMax: 256,
  pendingRenewalsMax: 256,
  /** Replaces `pendingRenewalsMax` while the memory budget is short. */
  pendingRenewalsMin: 16,
  /** The interval at which the positions of quiet watchers are updated, so that they stay ahead of compaction. */
  progressMs: 30_000,
  /** The pause before a progress request is repeated. */
  progressRetryMs: 250,
  /** Without ordered progress: an event arrives within this time after a progress response that has overtaken it. */
  overtakenMsMax: 15_000,
  /** A stream that cannot leave a shared feed within this time creates its new watches there. */
  handoverMs: 2_000,
  /** The pause before the read is repeated that shows whether the cluster's revision has gone back. */
  revertRetryMs: 1_000,
} as const;

/** The connection window exceeds the sum of the stream windows, so that a client that does not read blocks no other. */
export function memberHttp2Limits(budgetBytes: number): Http2Limits {
  const streamWindowBytes = streamWindowFor(budgetBytes);
  const streamQueuedBytes = Math.min(256 * kib, streamWindowBytes);
  return { ...http2Limits, connectionWindowBytes: 2 ** 31 - 1, streamWindowBytes, streamQueuedBytes };
}
