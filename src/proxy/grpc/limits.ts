import { memoryLimitBytes } from "../../platform/host/index.ts";

const kib = 1024;
const mib = 1024 * kib;

function cacheBytes(): number {
  return Math.min(64 * mib, memoryLimitBytes() / 16);
}

/** Limits and delays of the gRPC proxy. */
export const proxyLimits = {
  /** Largest request of a client, unless --max-send-bytes is larger (grpc-go's default). */
  receiveBytesMin: 4 * mib,
  /** The memory that the proxy needs without any clients. */
  runtimeBytes: 64 * mib,
  /** The memory overhead of a call to the cluster, a watcher and a decoded event, excluding their messages. */
  callBytes: 6 * kib,
  watcherBytes: 1_500,
  eventBytes: 600,
  /** Larger responses are charged to their client as they arrive. */
  smallResponseBytes: 16 * kib,
  /** The flow-control window for events from a member: 40 MB/s at a round trip of 100 ms. */
  watchWindowBytes: 4 * mib,
  /** While a client's connection holds more than this, its new calls use the bulk connection to the member. */
  lightClientBytesMax: 256 * kib,
  /** The share of the memory budget for the events of one revision, which are then encoded again. */
  revisionShare: 1 / 3,
  /** A member that has not responded to a call after this time gets no further ones if others can be reached. */
  slowMemberMs: 1_500,
  /** The poll interval, timeout and size limit for the members' health reports. */
  reportIntervalMs: 2_000,
  reportTimeoutMs: 2_000,
  reportBytesMax: 1 * mib,
  /** Ping interval for a member with pending requests, and the ping timeout. */
  pingMs: 10_000,
  pongMs: 3_000,
  /** Watchers that a client may have on one stream. */
  watchersPerStreamMax: 100_000,
  /**
   * The proxy stops reading a stream that has this many unconfirmed watches, because the create requests of other
   * clients would queue behind them.
   */
  creatingPerStreamMax: 128,
  /**
   * A watch uses a separate stream for its client if its request exceeds `sharedWatchBytesMax`, or if the shared stream
   * already has `sharedWatchesMax` watches. This protects other clients: members close a stream after a request above
   * 512 KiB + --max-request-bytes, and accept 100,000 watches per stream.
   */
  sharedWatchBytesMax: 64 * 1024,
  sharedWatchesMax: 90_000,
  /**
   * Time allowed for a watch at a past revision to start replaying. Until then, watches at the current revision are not
   * merged into it.
   */
  historyPauseMs: 1_000,
  /** Interval at which watches on the same range are merged. */
  joinMs: 1_000,
  /** Watch responses are split from this size on if the client allows it (etcd: --max-request-bytes). */
  fragmentBytes: 1.5 * mib,
  /** A lease is renewed at most once in this time, for all of its clients together. */
  renewalIntervalMs: 200,
  /** Renewals that a client may have in flight on one stream; then no further requests are read. */
  renewalsPerStreamMax: 1_000,
  /** Replaces `renewalsPerStreamMax` while the memory budget is short. */
  renewalsPerStreamMin: 16,
  /** The maximum number of entries, total size and entry age of the range cache. */
  cachedRangesMax: 2_048,
  get cachedBytesMax(): number {
    return cacheBytes();
  },
  cachedAgeMaxMs: 5_000,
  /** Responses above this size are not cached. */
  cachedResponseBytesMax: mib,
  /** Cached ranges that span more than one key. Every write scans all of them. */
  cachedIntervalsMax: 256,
  /** Interval at which a key's owner is checked, after it was asked to release the key. */
  ownerPollIntervalMs: 10,
  /** Time after which the keys of a proxy that was killed can be written again. */
  ownerTtlSeconds: 10,
  /** The maximum number of keys that a proxy owns, and the size of the largest value that it caches for them. */
  get ownedKeysMax(): number {
    return Math.floor(cacheBytes() / this.ownedValueBytesMax);
  },
  ownedValueBytesMax: 16 * 1024,
  /** Delay before a released key may be acquired again. Each acquisition costs a write. */
  freedKeyMs: 2_000,
  /** Interval at which the TLS files for the cluster are polled. A change is loaded at the second poll. */
  filePollIntervalMs: 5_000,
  /** The timeouts of the read and the watch that the health endpoints make. */
  healthReadMs: 1_000,
  healthWatchMs: 3_000,
  /** Time and size limits for a member's page of metrics. */
  memberMetricsMs: 10_000,
  memberMetricsBytesMax: 64 * mib,
  /** Pause before the next attempt to register the proxy. */
  registerPauseMs: 1_000,
  /** Time for open calls to end when the proxy stops. */
  stopGraceMs: 300,
} as const;
