import type { Http2Stream, StreamReceiver } from "../http2/index.ts";
import type { CallContext, CallHead, ServerCall } from "./call.ts";
import type { LargeMessage } from "./large-message.ts";
import type { MethodShape } from "./message-codec.ts";

/**
 * Handles one request. A response returned synchronously is sent with the rest of the chunk being read, without a
 * promise. To fail the call, throw `StatusError` or reject with it.
 */
export type UnaryHandler<Request, Response> = (
  request: Request,
  call: ServerCall,
) => Response | LargeMessage | Promise<Response | LargeMessage>;

/**
 * The sending side of a streaming call. Sending after the call has ended does nothing. Sending never throws, because
 * one sender often serves many clients: a message that cannot be sent aborts the call.
 */
export interface ResponseStream<Response> extends ServerCall {
  /** Sends the response's head now, for clients that wait for it; otherwise it is sent with the first message. */
  sendHead(): void;
  /** Returns false if the send queue is full. The handler should then wait for `onDrain` before it sends much more. */
  send(message: Response): boolean;
  /**
   * Like `send`, for an encoded message. Its pieces now belong to the call and must not change before they are written.
   */
  sendEncoded(pieces: readonly Buffer[]): boolean;
  /** Sends a message in slices. Nothing else may be sent until the source is closed, which also happens on failure. */
  sendLarge(message: LargeMessage): void;
  /** `written` runs when everything sent so far has left the process; never if the call ends before. */
  onceWritten(written: () => void): void;
  /** `listener` runs each time the queue is short again after `send` returned false. */
  onDrain(listener: () => void): void;
  /** Ends the call successfully, after everything sent before. */
  end(): void;
  /** Ends the call with this status, after everything sent before. */
  fail(error: unknown): void;
}

/** Both sides of a streaming call. Listeners are set before the handler returns. */
export interface BidiCall<Request, Response> extends ResponseStream<Response> {
  onMessage(listener: (message: Request) => void): void;
  /** The client has sent its last message. */
  onEnd(listener: () => void): void;
  /** Stops delivering messages until `resume`. Flow control then blocks the client. */
  pause(): void;
  resume(): void;
}

export type BidiHandler<Request, Response> = (call: BidiCall<Request, Response>) => void;
export type ServerStreamHandler<Request, Response> = (
  request: Request,
  call: ResponseStream<Response>,
) => void | Promise<void>;

/** A running call. */
interface BegunCall extends StreamReceiver {
  /** The request ended with its header block: there is no body. */
  onEnd(): void;
}

/** What the server needs of a method to start its calls. */
export interface ServerMethod {
  readonly path: string;
  begin(stream: Http2Stream, head: CallHead, context: CallContext): BegunCall;
}

interface MethodOfKind<Kind, Handler> extends ServerMethod {
  readonly kind: Kind;
  readonly shape: MethodShape<unknown, unknown>;
  readonly handle: Handler;
}

/**
 * A method as `unary`, `serverStreaming` or `streaming` creates it. It exposes its handler, so that an interceptor can
 * build another method around it.
 */
export type ServiceMethod =
  | MethodOfKind<"unary", UnaryHandler<unknown, unknown>>
  | MethodOfKind<"server streaming", ServerStreamHandler<unknown, unknown>>
  | MethodOfKind<"streaming", BidiHandler<unknown, unknown>>;
