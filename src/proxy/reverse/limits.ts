import { type Http2Limits, http2Limits, streamWindowFor } from "../../wire/http2/index.ts";

const kib = 1024;
const mib = 1024 * kib;

/** Limits for connections to members. */
export const upstreamLimits = {
  /** Interval between probes. This also keeps firewalls from dropping the idle connection. */
  probeMs: 1_000,
  /** A member that sends nothing for this long after a probe is disconnected. */
  silenceMs: 5_000,
  /** Connections to one member; another is opened when a member allows no more streams on the first ones. */
  connectionsMax: 16,
  /** Pause before the next attempt to connect if no member can be reached, whatever --proxy-failure-wait says. */
  redialMs: 250,
  /** Interval between progress requests on each movable stream, in units of `probeMs`. */
  progressProbes: 30,
  /** Timeout for the proxy's own requests to a member. */
  responseMs: 5_000,
  /** Largest response to such a request. */
  responseBytesMax: 1 * mib,
  /**
   * How many log entries a member may lag behind the cluster's recent index (etcd: 5,000 between committed and
   * applied).
   */
  behindEntriesMax: 5_000,
  /** Consecutive bad reports after which streams leave a member. */
  badReportsMax: 3,
} as const;

/** Limits for tracking the cluster's membership and restores. */
export const followLimits = {
  /**
   * For this long after a report is adopted, the proxy ignores member lists from reports with a lower applied index,
   * and does not call MemberList.
   */
  reportValidMs: 3_000,
  /** How long a cluster that may regain its quorum is without a leader before a restored one takes its place. */
  graceMs: 10_000,
  /** How many restored copies of the cluster are remembered. The oldest is forgotten first. */
  copiesMax: 16,
  /**
   * How many subsets of members `hasFounders` tries. This covers all subsets of 12 members, or all subsets of up to
   * three out of 29.
   */
  founderSetsMax: 4_096,
} as const;

/** Limits for gRPC calls and streams. */
export const callLimits = {
  /** How long a request waits for a member that can serve it. */
  memberWaitMs: 5_000,
  /** The memory overhead of a call, excluding its messages: the relay and its stream to a member. */
  stateBytes: 2 * kib,
  /** The memory overhead of a tracked watcher and of a pending renewal, excluding their messages. */
  watcherBytes: 400,
  renewalBytes: 150,
  /** While a client's connection holds more than this, its new calls use the bulk connection to the member. */
  lightClientBytesMax: 256 * kib,
  /** A stream with more pending renewals or watch creations than this also moves to the bulk connection. */
  lightPendingMax: 256,
  /** Attempts to send one request. */
  attemptsMax: 5,
  /** Request bytes buffered for a retry until a member responds. Larger requests are not retried. */
  keptBytesMax: 2 * mib,
  /**
   * Request messages up to this size are forwarded only when complete. A larger one is streamed, so that the member can
   * reject it by its length prefix, unless it is configured to accept that size.
   */
  bufferedMessageBytesMax: 32 * mib,
  /** Largest transaction that a read-only proxy inspects. Must fit in a stream's window. */
  checkedBytesMax: 1 * mib,
  /**
   * Watch and lease renewal messages up to this size are tracked. Larger ones are forwarded, but their stream cannot
   * move.
   */
  followedBytesMax: 1 * mib,
  /** A stream with more pending lease renewals than this is no longer tracked, and cannot be resumed. */
  renewalsMax: 10_000,
  /** Different header lists that are sent in compressed form. */
  commonHeadersMax: 256,
} as const;

/** Limits for plain HTTP requests. */
export const httpLimits = {
  /** Idle connections kept to each member (etcd's v2 proxy: 128). */
  idleConnectionsMax: 128,
  /** Request bodies up to this size are kept, so that reads can be retried. */
  keptBytesMax: 64 * kib,
  /** The memory overhead of a request, excluding its body: its state and a connection to a member. */
  stateBytes: 14 * kib,
  /** The bytes that Node reads ahead from a socket whose reader is paused. */
  pausedSourceBytes: 128 * kib,
} as const;

/**
 * Limits for member connections. The connection window exceeds the sum of the stream windows; otherwise one client that
 * does not read would block the others.
 */
export function memberHttp2Limits(budgetBytes: number): Http2Limits {
  const streamWindowBytes = streamWindowFor(budgetBytes);
  const streamQueuedBytes = Math.min(256 * kib, streamWindowBytes);
  return { ...http2Limits, connectionWindowBytes: 2 ** 31 - 1, streamWindowBytes, streamQueuedBytes };
}

/** Limits for client connections. */
export const clientHttp2Limits: Partial<Http2Limits> = { streamQueuedBytes: 256 * kib };
