// One unary gRPC call on an HTTP/2 connection, without deadline or retry. Error messages are those of grpc-go.
import {
  ErrorCode,
  type HeaderPair,
  type Http2ClientConnection,
  type Http2Stream,
  type ResponseHead,
  type ResponseReceiver,
} from "../../wire/http2/index.ts";
import { ClientError, Status } from "../policy/index.ts";
import { checkHeaders, parseStatus } from "./grpc-response.ts";

/** gRPC's message prefix: one byte for compression, four for the length. */
const prefixBytes = 5;

/** Takes over a response's body, with the prefixes of its messages. The call's own result is then an empty message. */
export interface BodySink {
  /** The sink is used if the first message exceeds this size. A negative value also allows a body without messages. */
  readonly aboveBytes: number;
  begin(flow: BodyFlow): void;
  push(chunk: Buffer): void;
}

export interface BodyFlow {
  /** Returns bytes to the stream's flow control window, so that the server can send more. */
  readonly consume: (bytes: number) => void;
  readonly resizeWindow: (byBytes: number) => void;
  readonly cancel: () => void;
}

export interface UnaryCallOptions {
  readonly sink?: BodySink | undefined;
  readonly authority: string;
  /** The method's path, such as `/etcdserverpb.KV/Range`. */
  readonly path: string;
  readonly metadata: readonly HeaderPair[];
  readonly message: Buffer;
  readonly receiveBytesMax: number;
}

/** How a call ended, unless it was cancelled. */
export type UnaryOutcome =
  | { readonly kind: "message"; readonly message: Buffer }
  /** The server returned an error. */
  | { readonly kind: "status"; readonly error: ClientError }
  /** The response is malformed or too large. */
  | { readonly kind: "invalid"; readonly error: ClientError }
  /** The stream was reset, or the connection was lost. */
  | { readonly kind: "reset"; readonly code: ErrorCode };

/** The connection must be open. `settle` is called at most once. @returns a function that cancels the call */
export function startUnaryCall(
  connection: Http2ClientConnection,
  options: UnaryCallOptions,
  settle: (outcome: UnaryOutcome) => void,
): () => void {
  const call = new UnaryCall(connection, options, settle);
  return () => call.cancel();
}

class UnaryCall implements ResponseReceiver {
  readonly #stream: Http2Stream;
  readonly #receiveBytesMax: number;
  /** Undefined once the call has ended. */
  #settle: ((outcome: UnaryOutcome) => void) | undefined;
  #chunks: Buffer[] = [];
  #bytes = 0;
  /** Size of prefix and message; undefined until the prefix has arrived. */
  #expectedBytes: number | undefined;
  readonly #sink: BodySink | undefined;
  #isDiverted = false;

  constructor(connection: Http2ClientConnection, options: UnaryCallOptions, settle: (outcome: UnaryOutcome) => void) {
    const { authority, path, metadata, message, receiveBytesMax } = options;
    this.#receiveBytesMax = receiveBytesMax;
    this.#settle = settle;
    this.#sink = options.sink;
    const headers: HeaderPair[] = [
      [":method", "POST"],
      [":scheme", connection.peer.isEncrypted ? "https" : "http"],
      [":path", path],
      [":authority", authority],
      ["content-type", "application/grpc"],
      ["te", "trailers"],
      ...metadata,
    ];
    const body = Buffer.allocUnsafe(prefixBytes + message.length);
    body[0] = 0;
    body.writeUInt32BE(message.length, 1);
    message.copy(body, prefixBytes);
    this.#stream = connection.request(headers, this, false);
    this.#stream.sendPieces([body]);
    this.#stream.finish();
  }

  /** Resets the stream unless it is closed already. */
  cancel(): void {
    this.#settle = undefined;
    this.#chunks = [];
    this.#stream.reset(ErrorCode.cancel);
  }

  onHead(head: ResponseHead, isLast: boolean): void {
    const isTrailers = head.status === 0;
    const error = (isTrailers ? undefined : checkHeaders(head)) ?? (isLast ? parseStatus(head) : undefined);
    if (error !== undefined) this.#end({ kind: "status", error });
    else if (isLast) this.#finish();
  }

  onData(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    if (end > start) this.#add(bytes.subarray(start, end));
    if (isLast) this.#fail("server closed the stream without sending trailers");
  }

  onViolation(reason: string): void {
    this.#fail(reason);
  }

  onReset(code: ErrorCode): void {
    this.#end({ kind: "reset", code });
  }

  onTrailers(): void {}

  onDrain(): void {}

  #add(chunk: Buffer): void {
    if (this.#isDiverted) {
      this.#sink!.push(chunk);
      return;
    }
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
    if (this.#expectedBytes !== undefined) this.#stream.consume(chunk.length);
    else if (this.#bytes >= prefixBytes) this.#readPrefix();
    if (!this.#isDiverted && this.#expectedBytes !== undefined && this.#bytes > this.#expectedBytes) {
      this.#fail("cardinality violation: received more than one message");
    }
  }

  #readPrefix(): void {
    const whole = this.#concat();
    this.#chunks = [whole];
    const length = whole.readUInt32BE(1);
    this.#expectedBytes = prefixBytes + length;
    if (whole[0] !== 0) this.#fail("server sent a compressed message although compression is disabled");
    if (length > this.#receiveBytesMax) {
      const message = `grpc: received message larger than max (${length} vs. ${this.#receiveBytesMax})`;
      this.#fail(message, Status.resourceExhausted);
    }
    if (this.#settle === undefined) return;
    if (this.#sink !== undefined && length > this.#sink.aboveBytes) this.#divert(this.#sink, whole);
    else this.#stream.consume(whole.length);
  }

  #divert(sink: BodySink, first: Buffer): void {
    this.#isDiverted = true;
    this.#chunks = [];
    sink.begin({
      consume: (bytes) => this.#stream.consume(bytes),
      resizeWindow: (byBytes) => this.#stream.resizeWindow(byBytes),
      cancel: () => this.#fail("context canceled", Status.cancelled),
    });
    sink.push(first);
  }

  #finish(): void {
    const mayBeEmpty = this.#sink !== undefined && this.#sink.aboveBytes < 0;
    if (this.#isDiverted || (mayBeEmpty && this.#bytes === 0)) this.#end({ kind: "message", message: Buffer.alloc(0) });
    else if (this.#bytes === 0) this.#fail("cardinality violation: received no response message");
    else if (this.#bytes !== this.#expectedBytes) this.#fail("server closed the stream inside a message");
    else this.#end({ kind: "message", message: this.#concat().subarray(prefixBytes) });
  }

  #concat(): Buffer {
    return this.#chunks.length === 1 ? this.#chunks[0]! : Buffer.concat(this.#chunks);
  }

  #fail(message: string, code: number = Status.internal): void {
    this.#end({ kind: "invalid", error: new ClientError({ code, message }) });
  }

  #end(outcome: UnaryOutcome): void {
    const settle = this.#settle;
    this.cancel();
    settle?.(outcome);
  }
}
