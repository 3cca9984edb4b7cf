/** Defaults and limits of the library. */
export const libraryLimits = {
  /** Time limit of a call. etcd's servers give up after 7 s. */
  callMs: 10_000,
  /** How long a lease, lock or leadership outlives its holder. */
  ttlSeconds: 15,
  /** Timeout for releasing a lease, lock or leadership, as the server may be unreachable. */
  closeMs: 5_000,
  /** Pause before trying again to get a lock or to follow an election. */
  queueAgainMs: 100,
} as const;
