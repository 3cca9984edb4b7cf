import { assert } from "../../platform/base/index.ts";
import type { Http2Stream, StreamReceiver } from "../http2/index.ts";
import { Call, type CallContext, type CallHead } from "./call.ts";
import { decodeFailure } from "./decode-failure.ts";
import { compressMessage, gzipBytesMax } from "./gzip.ts";
import type { LargeMessage } from "./large-message.ts";
import {
  type MessageCodec,
  type MessageEncoder,
  type MethodShape,
  PrefixedWriter,
  piecesWriter,
} from "./message-codec.ts";
import { MessageInput, type MessageSink } from "./message-input.ts";
import { prefixBytes, sendBytesMax, writePrefix } from "./message-prefix.ts";
import type { BidiCall, BidiHandler, ResponseStream, ServerStreamHandler, ServiceMethod } from "./server-method.ts";
import { StatusCode, StatusError } from "./status.ts";

/**
 * A method with a stream of requests; also for those with a single response, which the handler sends before `end`. An
 * error thrown by the handler or a listener fails the call.
 */
export function streaming<Request, Response>(
  shape: MethodShape<Request, Response>,
  handle: BidiHandler<Request, Response>,
): ServiceMethod {
  const writer = new PrefixedWriter(shape.response);
  return {
    kind: "streaming",
    path: shape.path,
    shape,
    handle: handle as BidiHandler<unknown, unknown>,
    begin(stream, head, context) {
      const call = new StreamCall<Request, Response>(stream, head, { context, shape, writer });
      call.guard(() => handle(call));
      return call.receiver;
    },
  };
}

/**
 * Creates a method with one request and a stream of responses. The handler must call `end`. A rejection of its promise
 * fails the call, but fulfilling the promise does not end it.
 */
export function serverStreaming<Request, Response>(
  shape: MethodShape<Request, Response>,
  handle: ServerStreamHandler<Request, Response>,
): ServiceMethod {
  const method = streaming(shape, (call) => {
    let request: { message: Request } | undefined;
    call.onMessage((message) => {
      if (request !== undefined) {
        throw new StatusError(StatusCode.internal, "grpc: more than one request message");
      }
      request = { message };
    });
    call.onEnd(() => {
      if (request === undefined) throw new StatusError(StatusCode.unknown, "EOF");
      const running = handle(request.message, call);
      if (running instanceof Promise) running.catch((error: unknown) => call.fail(error));
    });
  });
  return { ...method, kind: "server streaming", handle: handle as ServerStreamHandler<unknown, unknown> };
}

/**
 * Returns a view of a call in which some methods are replaced, for an interceptor that must see the messages of a
 * stream. The other methods are bound to the call itself, because they use its private fields.
 */
export function interceptStream<Stream extends ResponseStream<unknown>>(
  call: Stream,
  replaced: Partial<Stream>,
): Stream {
  return new Proxy(call, {
    get(_call, name) {
      const replacement = replaced[name as keyof Stream];
      if (replacement !== undefined) return replacement;
      const value = call[name as keyof Stream];
      return typeof value === "function" ? value.bind(call) : value;
    },
  });
}

interface StreamSetup<Request, Response> {
  readonly context: CallContext;
  readonly shape: MethodShape<Request, Response>;
  readonly writer: PrefixedWriter<Response>;
}

/** What the connection's side needs of a call. */
interface ReceivingCall {
  deliver(bytes: Buffer, start: number, end: number): void;
  ended(isCut: boolean): void;
  drained(): void;
  fail(error: unknown): void;
  onReset(): void;
}

/** The connection's side of a call; separate from the handler's side, whose methods have the same names. */
class ConnectionSide implements StreamReceiver, MessageSink {
  readonly input: MessageInput;
  readonly #call: ReceivingCall;

  constructor(call: ReceivingCall, options: { stream: Http2Stream; maxBytes: number; isGzipped: boolean }) {
    this.#call = call;
    this.input = new MessageInput(this, options.stream, options);
  }

  onData(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    this.input.push(bytes, start, end);
    if (isLast) this.input.end();
  }

  onTrailers(): void {
    this.input.end();
  }

  onEnd(): void {
    this.input.end();
  }

  onReset(): void {
    this.#call.onReset();
  }

  onDrain(): void {
    this.#call.drained();
  }

  onMessage(bytes: Buffer, start: number, end: number): void {
    this.#call.deliver(bytes, start, end);
  }

  onInputEnd(isCut: boolean): void {
    this.#call.ended(isCut);
  }

  onInputError(error: unknown): void {
    this.#call.fail(error);
  }
}

class StreamCall<Request, Response> extends Call implements BidiCall<Request, Response> {
  readonly receiver: ConnectionSide;
  readonly #request: MessageCodec<Request>;
  readonly #response: MessageEncoder<Response>;
  readonly #writer: PrefixedWriter<Response>;
  readonly #input: MessageInput;
  #onMessage: ((message: Request) => void) | undefined;
  #onEnd: (() => void) | undefined;
  #onDrain: (() => void) | undefined;

  constructor(stream: Http2Stream, head: CallHead, setup: StreamSetup<Request, Response>) {
    super(stream, head, setup.context);
    this.#request = setup.shape.request;
    this.#response = setup.shape.response;
    this.#writer = setup.writer;
    this.receiver = new ConnectionSide(this, {
      stream,
      maxBytes: setup.context.maxReceiveBytes,
      isGzipped: head.isGzipped,
    });
    this.#input = this.receiver.input;
    this.armDeadline();
  }

  // For the connection's side

  drained(): void {
    this.guard(() => this.#onDrain?.());
  }

  // For the handler

  onMessage(listener: (message: Request) => void): void {
    this.#onMessage = listener;
  }

  onEnd(listener: () => void): void {
    this.#onEnd = listener;
  }

  onDrain(listener: () => void): void {
    this.#onDrain = listener;
  }

  pause(): void {
    this.#input.pause();
  }

  resume(): void {
    this.#input.resume();
  }

  sendHead(): void {
    if (!this.isOver && this.stream.output === "none") this.stream.sendHeaders(this.responseHead);
  }

  send(message: Response): boolean {
    if (this.isOver) return true;
    try {
      return this.#send(message);
    } catch (error) {
      this.abort(error);
      return true;
    }
  }

  sendEncoded(pieces: readonly Buffer[]): boolean {
    if (this.isOver) return true;
    try {
      return this.#sendEncoded(pieces);
    } catch (error) {
      this.abort(error);
      return true;
    }
  }

  sendLarge({ source }: LargeMessage): void {
    try {
      if (!this.isOver) this.#count(source.length);
    } catch (error) {
      this.abort(error);
    }
    if (this.isOver) {
      source.close?.();
      return;
    }
    const prefix = Buffer.allocUnsafe(prefixBytes);
    writePrefix(prefix, 0, source.length);
    try {
      this.stream.sendPieces([prefix]);
      this.stream.sendSource(source);
    } catch (error) {
      this.abort(error);
    }
  }

  #send(message: Response): boolean {
    const size = this.#response.size(message);
    this.#count(size);
    if (this.#shouldCompress(size)) {
      const bytes = Buffer.allocUnsafe(size);
      this.#response.writeBefore(message, bytes, size);
      return this.stream.sendPieces(compressMessage(bytes));
    }
    return this.stream.sendInPlace({ length: prefixBytes + size, writer: this.#writer, value: message });
  }

  #sendEncoded(pieces: readonly Buffer[]): boolean {
    let size = 0;
    for (const piece of pieces) size += piece.length;
    this.#count(size);
    if (this.#shouldCompress(size)) return this.stream.sendPieces(compressMessage(Buffer.concat(pieces)));
    if (size <= inPlaceBytesMax) {
      const length = prefixBytes + size;
      return this.stream.sendInPlace({ length, writer: piecesWriter, value: pieces });
    }
    const prefix = Buffer.allocUnsafe(prefixBytes);
    writePrefix(prefix, 0, size);
    return this.stream.sendPieces([prefix, ...pieces]);
  }

  onceWritten(written: () => void): void {
    this.stream.onceWritten(written);
  }

  end(): void {
    if (this.isOver) return;
    this.sendHead();
    this.stream.finish(this.okTrailers);
    this.settle(StatusCode.ok);
  }

  fail(error: unknown): void {
    this.failWith(error);
  }

  /** Runs the handler's code; an error thrown by it fails the call. */
  guard(run: () => void): void {
    try {
      run();
    } catch (error) {
      this.failWith(error);
    }
  }

  #shouldCompress(size: number): boolean {
    return this.head.isGzipped && size <= gzipBytesMax;
  }

  #count(size: number): void {
    const { maxSendBytes } = this.context;
    if (size > Math.min(maxSendBytes, sendBytesMax)) {
      throw new StatusError(
        StatusCode.resourceExhausted,
        `grpc: trying to send message larger than max (${size} vs. ${maxSendBytes})`,
      );
    }
    this.sendHead();
    this.countSent(size);
  }

  /** Passes a message to the handler. */
  deliver(bytes: Buffer, start: number, end: number): void {
    if (this.isOver) {
      this.#input.stop();
      return;
    }
    this.countReceived(end - start);
    const message = this.#decode(bytes, start, end);
    assert(this.#onMessage !== undefined, "a streaming handler listens before it returns");
    this.#onMessage(message);
  }

  #decode(bytes: Buffer, start: number, end: number): Request {
    try {
      const codec = this.#request;
      return codec.decodeRequest ? codec.decodeRequest(bytes, start, end) : codec.decode(bytes, start, end);
    } catch (error) {
      throw decodeFailure("failed to unmarshal the received message", error);
    }
  }

  /** The client has sent everything. */
  ended(isCut: boolean): void {
    if (this.isOver) return;
    if (isCut) this.failStatus(new StatusError(StatusCode.internal, "unexpected EOF"));
    else this.#onEnd?.();
  }
}

/** Encoded messages up to this size are copied next to their prefix; larger ones are sent without a copy. */
const inPlaceBytesMax = 8 * 1024;
