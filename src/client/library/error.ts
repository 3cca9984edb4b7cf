/** Why a call failed. Later releases may add codes. */
export type EtcdErrorCode =
  /** No server was reached, or the connection was lost before the response. */
  | "UNAVAILABLE"
  /** The call timed out. */
  | "TIMEOUT"
  /** The cluster has no leader, because a majority of its members is unavailable. */
  | "NO_LEADER"
  /** The server is overloaded. */
  | "TOO_MANY_REQUESTS"
  /** The client was closed. */
  | "CLOSED"
  /** The requested revision is compacted. */
  | "COMPACTED"
  /** The requested revision does not exist yet. */
  | "FUTURE_REVISION"
  /** The lease has expired or was revoked. */
  | "LEASE_NOT_FOUND"
  /** A lease could not be kept alive. */
  | "LEASE_LOST"
  /** A lock or leadership was lost before it was released. */
  | "OWNERSHIP_LOST"
  /** The request is larger than the cluster accepts. */
  | "TOO_LARGE"
  /** The database has reached its quota: the cluster accepts only reads and deletes. */
  | "NO_SPACE"
  /** The credentials are invalid or missing. */
  | "UNAUTHENTICATED"
  /** The user does not have the required permission. */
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

/** Whether a failed call can be retried:
 * - `safe`: a retry may succeed, and the failed call had no effect.
 * - `unsafe`: a retry may succeed, but the failed call may have been applied, so a retry could apply it twice.
 * - `useless`: the call was rejected, and a retry would be rejected too.
 */
export type Retry = "safe" | "unsafe" | "useless";

export interface EtcdErrorFacts {
  readonly code: EtcdErrorCode;
  readonly retry: Retry;
  readonly endpoint?: string | undefined;
  readonly cause?: unknown;
}

/** The error of a failed call. The message comes from the server, or describes the connection failure. */
export class EtcdError extends Error {
  override readonly name: string = "EtcdError";
  readonly code: EtcdErrorCode;
  /** Whether the call can be retried. The library has already retried where that is safe. */
  readonly retry: Retry;
  /** The endpoint that was called, or undefined if none was reached. */
  readonly endpoint: string | undefined;

  constructor(message: string, { code, retry, endpoint, cause }: EtcdErrorFacts) {
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
    this.retry = retry;
    this.endpoint = endpoint;
  }
}
