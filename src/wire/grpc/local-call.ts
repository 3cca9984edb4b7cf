// A gRPC call from within the process, without a connection. Gateways use it for requests in other protocols. Methods
// see no difference, so size limits, deadlines, metrics and errors are the same.
import { assert, EtcdError, Queue, type Reservation } from "../../platform/base/index.ts";
import {
  Http2Stream,
  type InPlaceBody,
  type OutgoingHeaders,
  type Peer,
  type PullSource,
  type StreamHost,
} from "../http2/index.ts";
import type { CallContext, CallHead } from "./call.ts";
import { prefixBytes, writePrefix } from "./message-prefix.ts";
import type { ServerMethod } from "./server-method.ts";
import { StatusCode, StatusError } from "./status.ts";

/** The sender waits while the method has more than this many bytes of unread requests. */
const unreadBytesMax = 64 * 1024;
/** The method is told to wait when more than this many bytes of responses are queued. */
const queuedBytesMax = 1024 * 1024;
/** Bytes of a large response that are built at a time. */
const sliceBytes = 64 * 1024;

export interface LocalHead extends Pick<CallHead, "metadata" | "timeoutMs"> {
  readonly peer: Peer;
  /** The reservation of the request that the call serves. Its owner closes it. */
  readonly memory: Reservation;
}

/**
 * An encoded response. A large response is built as its slices are read, and they must all be read before the next
 * response is requested. If the call fails in between, the iteration throws the call's `StatusError`.
 */
export type LocalResponse = Buffer | { readonly length: number; readonly slices: AsyncIterable<Buffer> };

interface QueuedResponse {
  readonly response: LocalResponse;
  /** The bytes charged to the memory budget for this response. */
  readonly bytes: number;
  readonly onWritten: (() => void)[];
}

type End = { readonly error: StatusError | undefined };

/** The caller must call `cancel` when it is done with the call, however it ended. */
export class LocalCall implements StreamHost {
  readonly peer: Peer;
  /** This is always 0, because a local call has no connection. */
  readonly queuedBytes = 0;
  readonly #context: CallContext;
  readonly #memory: Reservation;
  readonly #stream: Http2Stream;
  readonly #method: ReturnType<ServerMethod["begin"]>;
  #responses = new Queue<QueuedResponse>();
  #responseBytes = 0;
  /** The response that the caller got last. It is in use until the caller requests the next one, or cancels. */
  #current: QueuedResponse | undefined;
  #unreadBytes = 0;
  /** The large response that has not been read to its end. */
  #source: PullSource | undefined;
  #end: End | undefined;
  /** Resolves when a response or a slice may be ready, or the call ends. */
  #responseReady: PromiseWithResolvers<void> | undefined;
  /** Resolves when the method has read requests, or the call ends. */
  #requestsDrained: PromiseWithResolvers<void> | undefined;

  constructor(method: ServerMethod, { metadata, timeoutMs, peer, memory }: LocalHead, context: CallContext) {
    this.peer = peer;
    this.#context = context;
    this.#memory = memory;
    this.#stream = new Http2Stream(1, this, { sendBytes: 0, receiveBytes: 0 });
    const head = { path: method.path, metadata, timeoutMs, isGzipped: false };
    this.#method = method.begin(this.#stream, head, context);
  }

  /** Sends an encoded request. Resolves when the method can take the next one, or the call has ended. */
  async send(request: Buffer, { isLast }: { readonly isLast: boolean }): Promise<void> {
    const bytes = Buffer.allocUnsafeSlow(prefixBytes + request.length);
    request.copy(bytes, writePrefix(bytes, 0, request.length));
    this.#unreadBytes += bytes.length;
    this.#memory.charge(bytes.length);
    try {
      this.#method.onData(bytes, 0, bytes.length, isLast);
    } catch (error) {
      this.fail(error);
    }
    while (this.#unreadBytes > unreadBytesMax && this.#end === undefined) {
      this.#requestsDrained = Promise.withResolvers();
      await this.#requestsDrained.promise;
    }
  }

  /** Ends the requests. */
  finishRequests(): void {
    this.#method.onEnd();
  }

  /**
   * @returns undefined after the last response
   * @throws {StatusError} if the call has failed
   */
  async next(): Promise<LocalResponse | undefined> {
    if (this.#end === undefined || this.#responses.length > 0) this.#releaseCurrent();
    while (this.#responses.length === 0 && this.#end === undefined) await this.#whenReady();
    const queued = this.#responses.shift();
    if (queued === undefined) {
      if (this.#end?.error !== undefined) throw this.#end.error;
      return undefined;
    }
    this.#current = queued;
    this.#responseBytes -= queued.bytes;
    if (this.#stream.isDrainWanted && this.#responseBytes <= this.#queuedBytesMax / 2) {
      this.#stream.isDrainWanted = false;
      this.#method.onDrain();
    }
    return queued.response;
  }

  /** Releases the responses. A call that is still running is cancelled, as when a client disconnects. */
  cancel(): void {
    this.#abandon(undefined);
    this.#closeSource();
    this.#responses = new Queue();
    this.#memory.shrink(this.#responseBytes + (this.#current?.bytes ?? 0));
    this.#responseBytes = 0;
    this.#current = undefined;
    this.#stream.isClosed = true;
    this.#stream.notifyClosed();
  }

  /** Reports an unexpected exception, and ends the call with "internal error". */
  fail(error: unknown): void {
    this.#context.onInternalError(error);
    this.#abandon(new StatusError(StatusCode.unknown, "internal error"));
  }

  // StreamHost: called by the method. Each call of a `send` function carries one whole message.

  reserve(): Reservation {
    return this.#memory;
  }

  sendHeaders(stream: Http2Stream): void {
    stream.output = "open";
  }

  sendPieces(_stream: Http2Stream, pieces: readonly Buffer[]): void {
    assert(this.#source === undefined, "nothing is sent before a large response is complete");
    const [prefix, ...rest] = pieces;
    assert(prefix?.length === prefixBytes, "a message begins with its prefix");
    // A prefix without a body belongs to a large message, which follows through `sendSource`.
    if (this.#end === undefined && rest.length > 0) this.#push(Buffer.concat(rest));
  }

  sendInPlace<T>(_stream: Http2Stream, { length, writer, value }: InPlaceBody<T>): void {
    if (this.#end !== undefined) return;
    const bytes = Buffer.allocUnsafeSlow(length);
    writer.write(value, bytes, 0, length);
    this.#push(bytes.subarray(prefixBytes));
  }

  sendSource(_stream: Http2Stream, source: PullSource): void {
    this.#source = source;
    if (this.#end === undefined) this.#push({ length: source.length, slices: this.#pull(source) });
    else this.#closeSource();
  }

  /** A response counts as written when the caller has moved on to the next one. */
  onceWritten(_stream: Http2Stream, written: () => void): void {
    const last = this.#responses.last ?? this.#current;
    if (last === undefined) written();
    else last.onWritten.push(written);
  }

  sendWhole<T>(stream: Http2Stream, _head: OutgoingHeaders, body: InPlaceBody<T>, trailers: OutgoingHeaders): void {
    this.sendInPlace(stream, body);
    this.finish(stream, trailers);
  }

  finish(stream: Http2Stream, trailers: OutgoingHeaders | undefined): void {
    stream.output = "ended";
    this.#complete(parseTrailerError(trailers));
  }

  reset(): void {
    this.#complete(new StatusError(StatusCode.internal, "stream terminated by RST_STREAM"));
  }

  consume(_stream: Http2Stream, bytes: number): void {
    this.#unreadBytes -= bytes;
    this.#memory.shrink(bytes);
    this.#requestsDrained?.resolve();
  }

  wake(): void {
    this.#responseReady?.resolve();
  }

  get #queuedBytesMax(): number {
    return this.#memory.isShort ? 0 : queuedBytesMax;
  }

  #whenReady(): Promise<void> {
    this.#responseReady = Promise.withResolvers();
    return this.#responseReady.promise;
  }

  #releaseCurrent(): void {
    const current = this.#current;
    if (current === undefined) return;
    this.#current = undefined;
    this.#memory.shrink(current.bytes);
    for (const written of current.onWritten) written();
  }

  #push(response: LocalResponse): void {
    // For a large response, the caller holds one slice and its converted form at a time.
    const bytes = Buffer.isBuffer(response) ? response.length : 2 * sliceBytes;
    this.#responses.push({ response, bytes, onWritten: [] });
    this.#responseBytes += bytes;
    this.#memory.charge(bytes);
    // The method learns from its source, not from `onDrain`, when it may go on after a large response.
    if (Buffer.isBuffer(response)) this.#stream.isDrainWanted ||= this.#responseBytes > this.#queuedBytesMax;
    this.#responseReady?.resolve();
  }

  async *#pull(source: PullSource): AsyncGenerator<Buffer, void> {
    for (let leftBytes = source.length; leftBytes > 0;) {
      if (this.#end?.error !== undefined) throw this.#end.error;
      if (this.#source !== source) throw new StatusError(StatusCode.cancelled, "context canceled");
      const ready = this.#whenReady();
      const slice = this.#pullSlice(source, Math.min(sliceBytes, leftBytes));
      if (slice === undefined) {
        await ready;
        continue;
      }
      leftBytes -= slice.length;
      if (leftBytes === 0) this.#closeSource();
      yield slice;
    }
  }

  /** @throws {StatusError} */
  #pullSlice(source: PullSource, bytesMax: number): Buffer | undefined {
    try {
      return source.pull(bytesMax);
    } catch (cause) {
      if (!(cause instanceof EtcdError)) this.#context.onInternalError(cause);
      const error =
        cause instanceof EtcdError
          ? new StatusError(this.#context.findErrorCode(cause), cause.message)
          : new StatusError(StatusCode.unknown, "internal error");
      this.#abandon(error);
      this.#closeSource();
      throw error;
    }
  }

  #closeSource(): void {
    const source = this.#source;
    this.#source = undefined;
    source?.close?.();
    this.#responseReady?.resolve();
  }

  #abandon(error: StatusError | undefined): void {
    if (this.#end !== undefined) return;
    this.#complete(error);
    this.#method.onReset(0);
  }

  #complete(error: StatusError | undefined): void {
    this.#end ??= { error };
    this.#responseReady?.resolve();
    this.#requestsDrained?.resolve();
  }
}

function parseTrailerError(trailers: OutgoingHeaders | undefined): StatusError | undefined {
  const pairs = trailers === undefined ? [] : "fields" in trailers ? trailers.fields : trailers;
  const found = new Map(pairs);
  const code = Number(found.get("grpc-status") ?? StatusCode.internal);
  if (code === 0) return undefined;
  return new StatusError(code as StatusCode, decodeURIComponent(found.get("grpc-message") ?? ""));
}
