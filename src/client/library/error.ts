/** Why a call failed. Later releases may add codes. */
export type EtcdErrorCode =
  /** No server was reached, or the connection was lost before the answer. */
  | "UNAVAILABLE"
  /** The time limit of the call has passed. */
  | "TIMEOUT"
  /** The cluster has no leader, because a majority of its members is missing. */
  | "NO_LEADER"
  /** The server is overloaded. */
  | "TOO_MANY_REQUESTS"
  /** The client was closed. */
  | "CLOSED"
  /** The requested revision is compacted. */
  | "COMPACTED"
  /** The requested revision does not exist yet. */
  | "FUTURE_REVISION"
  /** The lease has ended. */
  | "LEASE_NOT_FOUND"
  /** A lease could not be kept alive. */
  | "LEASE_LOST"
  /** A lock or the leadership ended before it was released. */
  | "OWNERSHIP_LOST"
  /** The request is larger than the cluster accepts. */
  | "TOO_LARGE"
  /** The cluster's store is full: it accepts only reads and deletes. */
  | "NO_SPACE"
  /** User and password are wrong or missing. */
  | "UNAUTHENTICATED"
  /** The user may not do this. */
  | "PERMISSION_DENIED"
  | "NOT_FOUND"
  | "ALREADY_EXISTS"
  | "INVALID_ARGUMENT"
  | "FAILED_PRECONDITION"
  /** The server is too old to support the call. */
  | "UNIMPLEMENTED"
  /** The members of the cluster disagree about its data. */
  | "CORRUPT"
  | "INTERNAL";

/**
 * - `safe`: the same call may succeed later, and this one has changed nothing.
 * - `unsafe`: the same call may succeed later, but this one may have made its change, which would then be made twice.
 * - `useless`: it was refused, and would be again.
 */
export type Retry = "safe" | "unsafe" | "useless";

export interface EtcdErrorFacts {
  readonly code: EtcdErrorCode;
  readonly retry: Retry;
  readonly endpoint?: string | undefined;
  readonly cause?: unknown;
}

/** A call that failed. The message is the server's own, or says what went wrong on the way to it. */
export class EtcdError extends Error {
  override readonly name: string = "EtcdError";
  readonly code: EtcdErrorCode;
  /** Whether the call can be retried. The library has already retried where that is safe. */
  readonly retry: Retry;
  /** The server that was asked; undefined if none was reached. */
  readonly endpoint: string | undefined;

  constructor(message: string, { code, retry, endpoint, cause }: EtcdErrorFacts) {
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
    this.retry = retry;
    this.endpoint = endpoint;
  }
}
