const mib = 1024 * 1024;

/** Limits for messages and retries. */
export const clientLimits = {
  /**
   * Larger requests are rejected locally: etcd's servers accept 1.5 MiB plus gRPC's overhead (clientv3:
   * MaxCallSendMsgSize).
   */
  sendBytesMax: 2 * mib,
  /** Responses have no limit of their own; this is the largest length in gRPC (clientv3: MaxCallRecvMsgSize). */
  receiveBytesMax: 2 ** 31 - 1,
  /**
   * HTTP/2 has IDs for 2^30 calls, and the gRPC library fails all later ones without closing the connection. The rest
   * is for the probes of streams that stay on it.
   */
  callsPerConnectionMax: 2 ** 29,
  /** What a server may send without a window update, on each stream and on the connection. */
  receiveWindowBytes: 16 * mib,
  /** The maximum number of keys in one page of a large range. Keys-only reads always use this size. */
  partKeysMax: 1_000,
  /** The initial and minimum page size with values. This many fit in memory even at the maximum of 1.5 MB each. */
  partKeysMin: 16,
  /** Target size of a part with values. */
  partBytesWanted: 4 * mib,
  /** Attempts of one call (clientv3: defaultUnaryMaxRetries). */
  attemptsMax: 100,
  /** Timeout for a connection to one server. */
  dialTimeoutMs: 2_000,
  /** The longest that one login waits. Calls with more time start another. */
  loginMsMax: 30_000,
  /** The minimum ping interval. grpc-go enforces the same, because servers disconnect clients that ping too often. */
  keepaliveTimeMsMin: 10_000,
  keepaliveTimeoutMs: 6_000,
} as const;
