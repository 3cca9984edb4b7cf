/** Defaults and limits of the library. */
export const libraryLimits = {
  /** Timeout of a call. etcd servers time out requests after 7 s. */
  callMs: 10_000,
  /** Default TTL of a lease, lock or leadership. */
  ttlSeconds: 15,
  /** Timeout for releasing a lease, lock or leadership, as the server may be unreachable. */
  closeMs: 5_000,
} as const;
