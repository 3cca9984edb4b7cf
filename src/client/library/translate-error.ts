import { type EtcdErrorKind, etcdErrors } from "../../platform/base/index.ts";
import { ClientError, isOutage, Status } from "../policy/index.ts";
import { EtcdError, type EtcdErrorCode, type Retry } from "./error.ts";

/** Errors whose gRPC status is not specific enough, or depends on the cluster version. */
const codesByKind: Partial<Record<EtcdErrorKind, EtcdErrorCode>> = {
  AuthFailed: "UNAUTHENTICATED",
  AuthOldRevision: "UNAUTHENTICATED",
  ClusterVersionUnavailable: "UNAVAILABLE",
  Compacted: "COMPACTED",
  FutureRev: "FUTURE_REVISION",
  LeaseExist: "ALREADY_EXISTS",
  LeaseNotFound: "LEASE_NOT_FOUND",
  MemberExist: "ALREADY_EXISTS",
  NoLeader: "NO_LEADER",
  NoSpace: "NO_SPACE",
  NotCapable: "UNAVAILABLE",
  NotSupportedForLearner: "UNAVAILABLE",
  PeerURLExist: "ALREADY_EXISTS",
  RequestTooLarge: "TOO_LARGE",
  RequestTooManyRequests: "TOO_MANY_REQUESTS",
  RoleAlreadyExist: "ALREADY_EXISTS",
  RoleNotFound: "NOT_FOUND",
  UserAlreadyExist: "ALREADY_EXISTS",
  UserEmpty: "UNAUTHENTICATED",
  UserNotFound: "NOT_FOUND",
};

const codesByStatus: Readonly<Record<number, EtcdErrorCode>> = {
  [Status.cancelled]: "CLOSED",
  [Status.invalidArgument]: "INVALID_ARGUMENT",
  [Status.deadlineExceeded]: "TIMEOUT",
  [Status.notFound]: "NOT_FOUND",
  [Status.alreadyExists]: "ALREADY_EXISTS",
  [Status.permissionDenied]: "PERMISSION_DENIED",
  [Status.resourceExhausted]: "TOO_LARGE",
  [Status.failedPrecondition]: "FAILED_PRECONDITION",
  [Status.aborted]: "FAILED_PRECONDITION",
  [Status.outOfRange]: "INVALID_ARGUMENT",
  [Status.unimplemented]: "UNIMPLEMENTED",
  [Status.unavailable]: "UNAVAILABLE",
  [Status.dataLoss]: "CORRUPT",
  [Status.unauthenticated]: "UNAUTHENTICATED",
};

const codesByMessage: ReadonlyMap<string, EtcdErrorCode | undefined> = new Map(
  Object.entries(etcdErrors).map(([kind, { code, message }]) => [
    message,
    codesByKind[kind as EtcdErrorKind] ?? codesByStatus[code],
  ]),
);

/** Transient errors for which the request was rejected without any effect. */
const transientRejections: ReadonlySet<EtcdErrorCode> = new Set(["NO_LEADER", "TOO_MANY_REQUESTS"]);

function classifyRetry(error: ClientError, code: EtcdErrorCode, isRepeatable: boolean): Retry {
  // A timeout before any server was reached has the dial error as its cause.
  const isUnsent = error.isUnsent || error.cause instanceof ClientError;
  if (code !== "CLOSED" && (isUnsent || transientRejections.has(code))) return "safe";
  if (isOutage(error)) return isRepeatable ? "safe" : "unsafe";
  return "useless";
}

/** Upstream etcd cancels watches with a grpc-go error string as the reason. This extracts its description. */
function extractMessage({ message }: ClientError): string {
  return /^rpc error: code = \w+ desc = (.+)$/s.exec(message)?.[1] ?? message;
}

interface FailedCall {
  /** The call is safe to run twice. */
  readonly isRepeatable: boolean;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Converts a `ClientError` to an `EtcdError`, or to the signal's reason if the signal cancelled the call. Other errors
 * are returned unchanged.
 */
export function publicError(error: unknown, { isRepeatable, signal }: FailedCall): unknown {
  if (!(error instanceof ClientError)) return error;
  if (signal?.aborted === true && error.code === Status.cancelled) return signal.reason;
  const { cause, endpoint, code: status } = error;
  const message = extractMessage(error);
  const code = codesByMessage.get(message) ?? codesByStatus[status] ?? "INTERNAL";
  const fullMessage = code === "TIMEOUT" && cause instanceof ClientError ? `${message}: ${cause.message}` : message;
  return new EtcdError(fullMessage, { code, retry: classifyRetry(error, code, isRepeatable), endpoint, cause: error });
}
