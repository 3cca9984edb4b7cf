import { etcdErrors } from "../../platform/base/index.ts";
import { goStatusName, Status } from "./status.ts";

export interface ClientErrorInit {
  /** The gRPC status code. */
  readonly code: number;
  readonly message: string;
  readonly endpoint?: string;
  readonly cause?: unknown;
  readonly isUnsent?: boolean;
  readonly compactRevision?: number;
}

/** A call was rejected, or reached no server. The message is the server's own, or describes the failure. */
export class ClientError extends Error {
  override readonly name = "ClientError";
  /** The gRPC status code. */
  readonly code: number;
  /** The server that was called; undefined if none was reached. */
  readonly endpoint: string | undefined;
  /** No server has processed the request, so even a write may be sent again. */
  readonly isUnsent: boolean;
  /** For a watch that starts in compacted history: the first available revision. */
  readonly compactRevision: number | undefined;

  constructor(init: ClientErrorInit) {
    super(init.message, init.cause === undefined ? undefined : { cause: init.cause });
    this.code = init.code;
    this.endpoint = init.endpoint;
    this.isUnsent = init.isUnsent ?? false;
    this.compactRevision = init.compactRevision;
  }

  /** Whether a learner rejected the call. The message is compared because the code depends on the cluster version. */
  get isFromLearner(): boolean {
    return this.message === etcdErrors.NotSupportedForLearner.message;
  }

  /** The server was unreachable, too slow, stopping or a learner: the call may be retried. */
  get isTransient(): boolean {
    return this.code === Status.unavailable || this.code === Status.deadlineExceeded || this.isFromLearner;
  }
}

const contextTexts: ReadonlySet<string> = new Set(["context deadline exceeded", "context canceled"]);

export function deadlineError(cause?: unknown): ClientError {
  return new ClientError({ code: Status.deadlineExceeded, message: "context deadline exceeded", cause });
}

export function canceledError(cause?: unknown): ClientError {
  return new ClientError({ code: Status.cancelled, message: "context canceled", cause });
}

/** The client was closed before the call ended. */
export function closedError(): ClientError {
  const message = "grpc: the client connection is closing";
  return new ClientError({ code: Status.cancelled, message });
}

/** The connection ended before the request was sent. */
export function notConnectedError(endpoint: string): ClientError {
  const message = "there is no connection available";
  return new ClientError({ code: Status.unavailable, message, endpoint, isUnsent: true });
}

/** Formats an error as upstream tools do. etcd and context errors are bare messages, and others include the code. */
export function formatUpstreamError(error: ClientError): string {
  const isPlain = error.message.startsWith("etcdserver: ") || contextTexts.has(error.message);
  return isPlain ? error.message : formatStatusError(error);
}

/** As grpc-go prints an error: `rpc error: code = Unavailable desc = ...`. */
export function formatStatusError(error: ClientError): string {
  return `rpc error: code = ${goStatusName(error.code)} desc = ${error.message}`;
}
