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
  /** The memory overhead of a decoded event, excluding its message. */
  eventBytes: 600,
  /** The share of the memory budget for one shared response, or for the events of one revision in a namespace. */
  revisionShare: 1 / 3,
  /** A stream with more different watches is not shared. When it leaves the others, each is created again. */
  sharedWatchesMax: 16,
  /** A stream is not shared for this long after it has left the others, or after its client has been too slow. */
  unsharedMs: 5_000,
  /** The backlog of a client that shares its watches, and the limit of that as a part of the memory budget. */
  sharedBacklogBytesMax: 16 * mib,
  sharedBacklogShare: 1 / 16,
  /** The pause before a failed member is dialled again, while others can serve. */
  failureWaitMs: 2_000,
  /** Idle time before the kernel sends TCP keepalive probes to a member. */
  keepAliveMs: 15_000,
  /** The timeout for a login of the proxy's own user. */
  loginMs: 30_000,
  /** A lease is renewed at most once in this time, for all of its clients together. */
  renewalIntervalMs: 200,
  /** The maximum number of entries, total size and entry age of the range cache. */
  cachedRangesMax: 2_048,
  get cachedBytesMax(): number {
    return cacheBytes();
  },
  cachedAgeMaxMs: 5_000,
  /** Responses above this size are not cached. */
  cachedResponseBytesMax: mib,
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
