import { ClientError, Status } from "../light/index.ts";
import { fromServiceError, isServiceError } from "./grpc-error.ts";
import type { DuplexCall, ReadableCall } from "./stream-connection.ts";

/** A call with many responses. */
export class ResponseStream<Response> {
  readonly #call: ReadableCall;
  readonly #endpoint: string;
  readonly #onEnd: (error?: ClientError) => void;
  #cancelled: { readonly reason: ClientError | undefined } | undefined;

  /** `onEnd` is called, perhaps more than once, when no further response will arrive. */
  constructor(call: ReadableCall, endpoint: string, onEnd: (error?: ClientError) => void) {
    this.#call = call;
    this.#endpoint = endpoint;
    this.#onEnd = onEnd;
    // Without a listener, an error that arrives while nobody reads would crash the process. The reader still gets it.
    call.on("error", (error) => onEnd(this.#translated(error)));
    call.on("close", () => onEnd());
  }

  /**
   * The server's responses, until it ends the stream or the call is cancelled. Can be read once; unread responses apply
   * backpressure to the server.
   * @throws {ClientError} if the call fails, or was cancelled with a reason
   */
  async *responses(): AsyncGenerator<Response> {
    try {
      for await (const response of this.#call) yield response as Response;
    } catch (error) {
      if (this.#cancelled === undefined) throw this.#translated(error) ?? error;
      if (this.#cancelled.reason !== undefined) throw this.#cancelled.reason;
    }
  }

  /** Ends the call. Its reader gets the reason as an error; without one it just ends. */
  cancel(reason?: ClientError): void {
    this.#cancelled ??= { reason };
    this.#call.cancel();
    this.#onEnd(reason);
  }

  #translated(error: unknown): ClientError | undefined {
    if (error instanceof ClientError) return error;
    if (!isServiceError(error)) return undefined;
    // The library reports a reset by the other side in these words, and also some lost connections.
    if (error.details !== "Call cancelled") return fromServiceError(error, this.#endpoint);
    const message = "stream terminated by RST_STREAM with error code: CANCEL";
    return new ClientError({ code: Status.unavailable, message, endpoint: this.#endpoint, cause: error });
  }
}

/** A call with many requests and many responses. */
export class ClientStream<Request, Response> extends ResponseStream<Response> {
  readonly #call: DuplexCall;

  constructor(call: DuplexCall, endpoint: string, onEnd: (error?: ClientError) => void) {
    super(call, endpoint, onEnd);
    this.#call = call;
  }

  /** Messages sent to a stream that has ended are dropped: the reader learns of the end. */
  send(request: Request): void {
    if (this.#call.writable) this.#call.write(request);
  }
}
