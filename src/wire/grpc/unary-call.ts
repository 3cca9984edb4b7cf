import { freeBuffer } from "../../platform/base/index.ts";
import type { Http2Stream, StreamReceiver } from "../http2/index.ts";
import { Call, type CallContext, type CallHead, type ServerCall } from "./call.ts";
import { decodeFailure } from "./decode-failure.ts";
import { compressMessage, gzipBytesMax } from "./gzip.ts";
import { LargeMessage } from "./large-message.ts";
import { MessageAssembler, tooManyUnfinished } from "./message-assembler.ts";
import type { MessageCodec, MessageEncoder, MethodShape } from "./message-codec.ts";
import { PrefixedWriter } from "./message-codec.ts";
import { prefixBytes, prefixLength, sendBytesMax, writePrefix } from "./message-prefix.ts";
import type { ServerMethod } from "./server-method.ts";
import { StatusCode, StatusError } from "./status.ts";

/**
 * Handles one request. A response returned synchronously is sent with the rest of the chunk being read, without a
 * promise. To fail the call, throw `StatusError` or reject with it.
 */
export type UnaryHandler<Request, Response> = (
  request: Request,
  call: ServerCall,
) => Response | LargeMessage | Promise<Response | LargeMessage>;

/** A method with one request and one response. */
export function unary<Request, Response>(
  shape: MethodShape<Request, Response>,
  handle: UnaryHandler<Request, Response>,
): ServerMethod {
  const method: UnaryMethod<Request, Response> = {
    request: shape.request,
    response: shape.response,
    writer: new PrefixedWriter(shape.response),
    handle,
  };
  return {
    path: shape.path,
    begin(stream, head, context) {
      return new UnaryCall(stream, head, { context, method });
    },
  };
}

/**
 * A connection with no more unread bytes than this is served even when other clients have used up the `ResponseBudget`.
 */
const freeQueuedBytes = 1024 * 1024;

interface UnaryMethod<Request, Response> {
  readonly request: MessageCodec<Request>;
  readonly response: MessageEncoder<Response>;
  readonly writer: PrefixedWriter<Response>;
  readonly handle: UnaryHandler<Request, Response>;
}

class UnaryCall<Request, Response> extends Call implements StreamReceiver {
  readonly #method: UnaryMethod<Request, Response>;
  #assembler: MessageAssembler | undefined;
  /** The complete request; it is handled when the client has ended its body. */
  #bytes: Buffer | undefined;
  #start = 0;
  #end = 0;
  /** The request's buffer contains nothing else. */
  #isAlone = false;
  /** Size of a complete request that waits for the end of the body. */
  #heldBytes = 0;

  constructor(
    stream: Http2Stream,
    head: CallHead,
    setup: { context: CallContext; method: UnaryMethod<Request, Response> },
  ) {
    super(stream, head, setup.context);
    this.#method = setup.method;
  }

  onData(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    this.stream.consume(end - start);
    if (this.isOver) return;
    const length = end - start - prefixBytes;
    if (
      isLast &&
      this.#assembler === undefined &&
      length >= 0 &&
      length <= this.context.maxReceiveBytes &&
      bytes[start] === 0 &&
      prefixLength(bytes, start) === length
    ) {
      this.#serve(bytes, start + prefixBytes, end);
      return;
    }
    this.#assemble(bytes, start, end);
    if (isLast) this.#onEnd();
    else this.#awaitEnd();
  }

  /**
   * A client may delay the end of the body forever, and a compressed message takes far more memory than it took to
   * send.
   */
  #awaitEnd(): void {
    this.armDeadline();
    if (this.#bytes === undefined || this.#heldBytes > 0) return;
    if (this.stream.hold(this.#end - this.#start)) this.#heldBytes = this.#end - this.#start;
    else this.failStatus(tooManyUnfinished());
  }

  onTrailers(): void {
    this.#onEnd();
  }

  onDrain(): void {}

  /** MessageSink */
  onMessage(bytes: Buffer, start: number, end: number): boolean {
    if (this.#bytes !== undefined) {
      const text = "grpc: a unary call has more than one request message";
      this.failStatus(new StatusError(StatusCode.internal, text));
      return false;
    }
    this.#bytes = bytes;
    this.#start = start;
    this.#end = end;
    return true;
  }

  /** The client has ended the request; without a body if nothing arrived before. */
  onEnd(): void {
    this.#onEnd();
  }

  #assemble(bytes: Buffer, start: number, end: number): void {
    this.#assembler ??= new MessageAssembler(this, this.stream, {
      maxBytes: this.context.maxReceiveBytes,
      isGzipped: this.head.isGzipped,
    });
    try {
      this.#assembler.push(bytes, start, end);
      this.#isAlone = this.#bytes !== bytes;
    } catch (error) {
      this.failWith(error);
    }
  }

  #onEnd(): void {
    if (this.isOver) return;
    if (this.#bytes === undefined) {
      // grpc-go passes on its reader's error: io.EOF, or io.ErrUnexpectedEOF inside a message.
      const isCut = this.#assembler?.isMidMessage === true;
      const [code, text] = isCut ? [StatusCode.internal, "unexpected EOF"] : [StatusCode.unknown, "EOF"];
      this.failStatus(new StatusError(code, text));
      return;
    }
    const bytes = this.#bytes;
    this.#bytes = undefined;
    if (this.#heldBytes > 0) this.stream.hold(-this.#heldBytes);
    this.#serve(bytes, this.#start, this.#end);
  }

  #serve(bytes: Buffer, start: number, end: number): void {
    this.countReceived(end - start);
    let request: Request;
    try {
      const codec = this.#method.request;
      request = codec.decodeRequest ? codec.decodeRequest(bytes, start, end) : codec.decode(bytes, start, end);
    } catch (error) {
      this.failWith(decodeFailure("error unmarshalling request:", error));
      return;
    }
    try {
      const response = this.#method.handle(request, this);
      if (response instanceof Promise) this.#await(response);
      else this.#respond(response);
    } catch (error) {
      this.failWith(error);
    }
    if (this.#isAlone && this.#method.request.hasLeft?.(request, bytes)) freeBuffer(bytes);
  }

  #await(response: Promise<Response | LargeMessage>): void {
    this.armDeadline();
    response.then(
      (value) => {
        try {
          this.#respond(value);
        } catch (error) {
          this.failWith(error);
        }
      },
      (error: unknown) => this.failWith(error),
    );
  }

  #respond(response: Response | LargeMessage): void {
    if (this.isOver) {
      if (response instanceof LargeMessage) response.source.close?.();
      return;
    }
    if (response instanceof LargeMessage) {
      this.#respondLarge(response);
      return;
    }
    const size = this.#method.response.size(response);
    if (!this.#checkSize(size)) return;
    const { stream } = this;
    if (stream.connectionQueuedBytes > freeQueuedBytes) this.context.responses.check(size);
    this.countSent(size);
    if (this.head.isGzipped && size <= gzipBytesMax) {
      this.#respondCompressed(response, size);
    } else {
      const body = { length: prefixBytes + size, writer: this.#method.writer, value: response };
      // Both header lists are read before the call is marked as ended, since sending may end the connection.
      stream.sendWhole(this.responseHead, body, this.okTrailers);
    }
    if (stream.queuedBytes > 0) this.#countUntilClosed(size);
    this.settle(StatusCode.ok);
  }

  #countUntilClosed(bytes: number): void {
    const { responses } = this.context;
    responses.add(bytes);
    this.stream.onClosed(() => responses.remove(bytes));
  }

  #respondCompressed(response: Response, size: number): void {
    const message = Buffer.allocUnsafe(size);
    this.#method.response.writeBefore(response, message, size);
    this.stream.sendHeaders(this.responseHead);
    this.stream.sendPieces(compressMessage(message));
    this.stream.finish(this.okTrailers);
  }

  #respondLarge(response: LargeMessage): void {
    const size = response.source.length;
    if (!this.#checkSize(size)) {
      response.source.close?.();
      return;
    }
    const prefix = Buffer.allocUnsafe(prefixBytes);
    writePrefix(prefix, 0, size);
    this.stream.sendHeaders(this.responseHead);
    this.stream.sendPieces([prefix]);
    this.stream.sendSource(response.source);
    this.countSent(size);
    this.stream.finish(this.okTrailers);
    this.settle(StatusCode.ok);
  }

  #checkSize(size: number): boolean {
    const { maxSendBytes } = this.context;
    if (size <= Math.min(maxSendBytes, sendBytesMax)) return true;
    const text = `grpc: trying to send message larger than max (${size} vs. ${maxSendBytes})`;
    this.failStatus(new StatusError(StatusCode.resourceExhausted, text));
    return false;
  }
}
