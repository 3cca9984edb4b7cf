import { etcdError, smallCallBytes } from "../../platform/base/index.ts";
import type { Http2Stream, StreamReceiver } from "../http2/index.ts";
import { Call, type CallContext, type CallHead } from "./call.ts";
import { decodeFailure } from "./decode-failure.ts";
import { compressMessage, gzipBytesMax } from "./gzip.ts";
import { LargeMessage } from "./large-message.ts";
import type { MessageCodec, MessageEncoder, MethodShape } from "./message-codec.ts";
import { PrefixedWriter } from "./message-codec.ts";
import { MessageInput, type MessageSink, requestCopies } from "./message-input.ts";
import { prefixBytes, prefixLength, sendBytesMax, writePrefix } from "./message-prefix.ts";
import type { ServiceMethod, UnaryHandler } from "./server-method.ts";
import { StatusCode, StatusError } from "./status.ts";

/** A method with one request and one response. */
export function unary<Request, Response>(
  shape: MethodShape<Request, Response>,
  handle: UnaryHandler<Request, Response>,
): ServiceMethod {
  const method: UnaryMethod<Request, Response> = {
    request: shape.request,
    response: shape.response,
    writer: new PrefixedWriter(shape.response),
    handle,
  };
  return {
    kind: "unary",
    path: shape.path,
    shape,
    handle: handle as UnaryHandler<unknown, unknown>,
    begin(stream, head, context) {
      return new UnaryCall(stream, head, { context, method });
    },
  };
}

interface UnaryMethod<Request, Response> {
  readonly request: MessageCodec<Request>;
  readonly response: MessageEncoder<Response>;
  readonly writer: PrefixedWriter<Response>;
  readonly handle: UnaryHandler<Request, Response>;
}

class UnaryCall<Request, Response> extends Call implements StreamReceiver, MessageSink {
  readonly #method: UnaryMethod<Request, Response>;
  /** This is created lazily, because a request that arrives in one frame usually does not need it. */
  #input: MessageInput | undefined;
  /** The complete request; it is handled when the client has ended its body. */
  #bytes: Buffer | undefined;
  #start = 0;
  #end = 0;

  constructor(
    stream: Http2Stream,
    head: CallHead,
    setup: { context: CallContext; method: UnaryMethod<Request, Response> },
  ) {
    super(stream, head, setup.context);
    this.#method = setup.method;
  }

  onData(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    if (this.isOver) {
      this.stream.consume(end - start);
      return;
    }
    const length = end - start - prefixBytes;
    if (
      isLast &&
      this.#input === undefined &&
      length >= 0 &&
      length <= this.context.maxReceiveBytes &&
      bytes[start] === 0 &&
      prefixLength(bytes, start) === length &&
      this.memory.tryGrow(requestCopies * length)
    ) {
      this.stream.consume(end - start);
      this.#serve(bytes, start + prefixBytes, end);
      return;
    }
    this.#openInput().push(bytes, start, end);
    if (isLast) this.onEnd();
    this.armDeadline();
  }

  onTrailers(): void {
    this.onEnd();
  }

  onDrain(): void {}

  /** Called when the client has ended its request, which may have had no body. */
  onEnd(): void {
    this.#openInput().end();
  }

  // MessageSink

  onMessage(bytes: Buffer, start: number, end: number): void {
    if (this.#bytes !== undefined) {
      throw new StatusError(StatusCode.internal, "grpc: a unary call has more than one request message");
    }
    this.#bytes = bytes;
    this.#start = start;
    this.#end = end;
    // The client may delay the end of the body forever.
    this.memory.awaitClient(true);
  }

  onInputEnd(isCut: boolean): void {
    if (this.isOver) return;
    const bytes = this.#bytes;
    if (bytes === undefined) {
      // grpc-go passes on its reader's error: io.EOF, or io.ErrUnexpectedEOF inside a message.
      const [code, text] = isCut ? [StatusCode.internal, "unexpected EOF"] : [StatusCode.unknown, "EOF"];
      this.failStatus(new StatusError(code, text));
      return;
    }
    this.#bytes = undefined;
    this.memory.awaitClient(false);
    this.#serve(bytes, this.#start, this.#end);
  }

  onInputError(error: unknown): void {
    this.failWith(error);
  }

  #openInput(): MessageInput {
    this.#input ??= new MessageInput(this, this.stream, {
      maxBytes: this.context.maxReceiveBytes,
      isGzipped: this.head.isGzipped,
    });
    return this.#input;
  }

  #serve(bytes: Buffer, start: number, end: number): void {
    this.countReceived(end - start);
    let request: Request;
    try {
      const codec = this.#method.request;
      request = codec.decodeRequest ? codec.decodeRequest(bytes, start, end) : codec.decode(bytes, start, end);
      if (codec.decodedBytes !== undefined) this.memory.charge(codec.decodedBytes(request));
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
  }

  #await(response: Promise<Response | LargeMessage>): void {
    this.armDeadline();
    // The handler keeps the request even if the client leaves, for example in a proposal.
    this.memory.retain();
    response.then(
      (value) => {
        try {
          this.#respond(value);
        } catch (error) {
          this.failWith(error);
        }
        this.memory.release();
      },
      (error: unknown) => {
        this.failWith(error);
        this.memory.release();
      },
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
    // A write has already been applied at this point. "Too many requests" would invite the client to repeat it, whereas
    // a timeout tells the client that the outcome is unknown.
    if (size > smallCallBytes && !this.memory.canCharge(size)) throw etcdError("Timeout");
    this.countSent(size);
    if (this.head.isGzipped && size <= gzipBytesMax) {
      this.#respondCompressed(response, size);
    } else {
      const body = { length: prefixBytes + size, writer: this.#method.writer, value: response };
      // Both header lists are read before the call is marked as ended, since sending may end the connection.
      stream.sendWhole(this.responseHead, body, this.okTrailers);
    }
    this.settle(StatusCode.ok);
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
