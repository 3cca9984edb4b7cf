/** The limits for the keys below a prefix. An undefined field means no limit. */
export interface PrefixLimits {
  readonly keys: number | undefined;
  readonly bytes: number | undefined;
}

/** The limits for one user. An undefined field means no limit. */
export interface Limits {
  readonly requestsPerSecond: number | undefined;
  readonly bytesInFlight: number | undefined;
  readonly watches: number | undefined;
  /** The limits by key prefix. A prefix is a latin1 string, with one character per byte. */
  readonly prefixes: ReadonlyMap<string, PrefixLimits>;
}

/** The content of `--limits-file`. */
export interface LimitsTable {
  /** The limits for users without an entry in `users`. They do not apply to root. */
  readonly default: Limits;
  readonly users: ReadonlyMap<string, Limits>;
}
