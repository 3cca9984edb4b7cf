// A method of the API: a plain function of a request and its caller. `grpc-methods.ts` serves them over gRPC.

import type { MonotonicMs, Reservation } from "../../platform/base/index.ts";
import type { Identity } from "../../store/auth/index.ts";
import {
  type BidiCall,
  type CancelReason,
  type LargeMessage,
  type ResponseStream,
  type ServerCall,
  StatusCode,
  StatusError,
  type MethodShape as WireShape,
} from "../../wire/grpc/index.ts";

/** The caller of a method, and the state of the call. */
export interface Caller {
  /** The user whose permissions currently apply. @throws {EtcdError} InvalidAuthToken */
  readonly who: Identity;
  /** The call's metadata, such as `hasleader` and `client-api-version`. */
  readonly metadata: { get(name: string): string | undefined };
  /** The client's address and certificate. */
  readonly peer: ServerCall["peer"];
  /** For what the handler keeps besides the request and queued responses. It is released when the call is closed. */
  readonly memory: Reservation;
  /** Size of what the client has sent. */
  readonly requestBytes: number;
  /** On the server's clock; undefined if the client sets none. */
  readonly deadlineMs: MonotonicMs | undefined;
  /** Nobody waits for the response any more. */
  readonly isCancelled: boolean;
  /** `listener` runs once, when the call is cancelled; at once if it is already. */
  onCancel(listener: (reason: CancelReason) => void): void;
  /** `listener` runs once, when the call completes, fails or is cancelled; immediately if it already has. */
  onOver(listener: () => void): void;
  /** `listener` runs once, when the call is over and its responses were sent or dropped. */
  onClosed(listener: () => void): void;
  /** Ends the call with this error. Its handler sees a cancelled call. */
  abort(error: unknown): void;
  /** The handler reports each revision that it creates, even if the call is over or fails later. */
  recordWrite(revision: number): void;
  /** `listener` runs for each later `recordWrite`. */
  onWrite(listener: (revision: number) => void): void;
}

/** The responses of a streaming method. */
export type Responses<Response> = Omit<ResponseStream<Response>, keyof ServerCall>;
/** The requests of a streaming client, and the responses to them. */
export type Exchange<Request, Response> = Omit<BidiCall<Request, Response>, keyof ServerCall>;

/** The codecs may differ from the generated ones, for speed or limits. */
interface MethodShape<Request, Response> extends WireShape<Request, Response> {
  readonly requestStream: boolean;
  readonly responseStream: boolean;
}

/** Handles one request. A response that is not a promise is sent in the same tick of the event loop. */
interface UnaryMethod<Request = unknown, Response = unknown> {
  readonly kind: "unary";
  readonly shape: MethodShape<Request, Response>;
  handle(request: Request, caller: Caller): Response | LargeMessage | Promise<Response | LargeMessage>;
}

/** Handles one request with a stream of responses, which it ends. */
interface ServerStreamingMethod<Request = unknown, Response = unknown> {
  readonly kind: "server streaming";
  readonly shape: MethodShape<Request, Response>;
  handle(request: Request, responses: Responses<Response>, caller: Caller): void | Promise<void>;
}

/** Client and server both stream. The handler sets its listeners before it returns. */
interface StreamingMethod<Request = unknown, Response = unknown> {
  readonly kind: "streaming";
  readonly shape: MethodShape<Request, Response>;
  handle(exchange: Exchange<Request, Response>, caller: Caller): void;
}

export type Method = UnaryMethod | ServerStreamingMethod | StreamingMethod;

export function unary<Request, Response>(
  shape: MethodShape<Request, Response>,
  handle: UnaryMethod<Request, Response>["handle"],
): Method {
  return { kind: "unary", shape, handle } as Method;
}

export function serverStreaming<Request, Response>(
  shape: MethodShape<Request, Response>,
  handle: ServerStreamingMethod<Request, Response>["handle"],
): Method {
  return { kind: "server streaming", shape, handle } as Method;
}

export function streaming<Request, Response>(
  shape: MethodShape<Request, Response>,
  handle: StreamingMethod<Request, Response>["handle"],
): Method {
  return { kind: "streaming", shape, handle } as Method;
}

/** Runs `listener` with the reason if the caller cancels or times out before `stop` is called. @returns `stop` */
export function onCancelled(caller: Pick<Caller, "onCancel">, listener: (reason: Error) => void): () => void {
  let isListening = true;
  caller.onCancel((reason) => {
    if (isListening) listener(cancellationError(reason));
  });
  return () => {
    isListening = false;
  };
}

function cancellationError(reason: CancelReason): Error {
  return reason === "deadline"
    ? new StatusError(StatusCode.deadlineExceeded, "context deadline exceeded")
    : new StatusError(StatusCode.cancelled, "context canceled");
}
