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

export interface UnaryCallOptions {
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

  constructor(connection: Http2ClientConnection, options: UnaryCallOptions, settle: (outcome: UnaryOutcome) => void) {
    const { authority, path, metadata, message, receiveBytesMax } = options;
    this.#receiveBytesMax = receiveBytesMax;
    this.#settle = settle;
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
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
    this.#stream.consume(chunk.length);
    if (this.#expectedBytes === undefined && this.#bytes >= prefixBytes) this.#readPrefix();
    if (this.#expectedBytes !== undefined && this.#bytes > this.#expectedBytes) {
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
  }

  #finish(): void {
    if (this.#bytes === 0) this.#fail("cardinality violation: received no response message");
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
