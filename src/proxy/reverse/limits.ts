import type { Http2Limits } from "../../wire/http2/index.ts";

const kib = 1024;
const mib = 1024 * kib;

/** Limits for tracking the cluster's membership and restores. */
export const followLimits = {
  /**
   * For this long after a report is adopted, the proxy ignores member lists from reports with a lower applied index,
   * and does not call MemberList.
   */
  reportValidMs: 15_000,
  /** The pause after a failed search for members doubles from the first value (etcd's v2 proxy: 1 s) to the maximum. */
  searchMs: 1_000,
  searchMsMax: 4_000,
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
  /** The memory overhead of a call, excluding its messages: the relay and its stream to a member. */
  stateBytes: 2 * kib,
  /** Request bytes buffered for a retry until a member responds. Larger requests are not retried. */
  keptBytesMax: 2 * mib,
  /**
   * Request messages up to this size are forwarded only when complete. A larger one is streamed, so that the member can
   * reject it by its length prefix, unless it is configured to accept that size.
   */
  bufferedMessageBytesMax: 32 * mib,
  /** Largest transaction that a read-only proxy inspects. Must fit in a stream's window. */
  checkedBytesMax: 1 * mib,
  /** Different header lists that are sent in compressed form. */
  commonHeadersMax: 256,
} as const;

/** Limits for plain HTTP requests. */
export const httpLimits = {
  /** Idle time before TCP keepalive probes, which find a connection that a firewall has forgotten. */
  keepAliveMs: 5_000,
  /**
   * A lease renewal without a result is repeated once after this time. Packet loss can stall its own TCP connection for
   * longer than a TTL, while the member responds on all others.
   */
  renewalRetryMs: 3_000,
  /** Request bodies up to this size are kept, so that reads can be retried. */
  keptBytesMax: 64 * kib,
  /** The memory overhead of a request, excluding its body: its state and a connection to a member. */
  stateBytes: 14 * kib,
  /** The bytes that Node reads ahead from a socket whose reader is paused. */
  pausedSourceBytes: 128 * kib,
} as const;

/** Limits for client connections. */
export const clientHttp2Limits: Partial<Http2Limits> = { streamQueuedBytes: 256 * kib };
