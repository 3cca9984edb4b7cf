/** Limits for the keys below a prefix; undefined: no limit. */
export interface PrefixLimits {
  readonly keys: number | undefined;
  readonly bytes: number | undefined;
}

/** Limits for one user; undefined: no limit. */
export interface Limits {
  readonly requestsPerSecond: number | undefined;
  readonly bytesInFlight: number | undefined;
  readonly watches: number | undefined;
  /** By prefix, one character per byte. */
  readonly prefixes: ReadonlyMap<string, PrefixLimits>;
}

/** The content of `--limits-file`. */
export interface LimitsTable {
  /** For all other users except root. */
  readonly default: Limits;
  readonly users: ReadonlyMap<string, Limits>;
}
