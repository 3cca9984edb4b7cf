// A gRPC call from within the process, without a connection. Gateways use it for requests in other protocols. Methods
// see no difference, so size limits, deadlines, metrics and errors are the same.
import { assert, EtcdError } from "../../platform/base/index.ts";
import {
  Http2Stream,
  type InPlaceBody,
  type OutgoingHeaders,
  type Peer,
  type PullSource,
  type StreamHost,
} from "../http2/index.ts";
import type { CallContext, CallHead } from "./call.ts";
import type { LocalQueues } from "./local-queues.ts";
import { prefixBytes, writePrefix } from "./message-prefix.ts";
import type { ServerMethod } from "./server-method.ts";
import { StatusCode, StatusError } from "./status.ts";

/** Limit for requests that the method has not read. Beyond it the sender waits. */
const unreadBytesMax = 1024 * 1024;
/** Bytes of a large response that are built per event loop iteration. */
const sliceBytes = 256 * 1024;
/** Smaller responses are not limited by the `ResponseBudget`, so that most requests succeed while it is used up. */
const freeResponseBytes = 64 * 1024;

export interface LocalHead extends Pick<CallHead, "metadata" | "timeoutMs"> {
  readonly peer: Peer;
}

export interface LocalContext extends CallContext {
  readonly queues: LocalQueues;
}

interface QueuedResponse {
  readonly bytes: Buffer;
  readonly onWritten: (() => void)[];
}

type End = { readonly error: StatusError | undefined };

/**
 * The caller must call `cancel` when it is done with the call, however it ended: until then its responses count as
 * unread.
 */
export class LocalCall implements StreamHost {
  readonly peer: Peer;
  /** There is no connection. Responses are counted in `#reserve`. */
  readonly queuedBytes = 0;
  readonly #context: LocalContext;
  readonly #stream: Http2Stream;
  readonly #method: ReturnType<ServerMethod["begin"]>;
  #responses: QueuedResponse[] = [];
  #responseBytes = 0;
  /**
   * The response that the caller got last. It is in use until the caller requests the next one; the final one until
   * `cancel`.
   */
  #current: QueuedResponse | undefined;
  #unreadBytes = 0;
  /** The large response that is being assembled. */
  #source: PullSource | undefined;
  /** Resolves when that source has data again, or the call ends. */
  #sourceReady: PromiseWithResolvers<void> | undefined;
  #end: End | undefined;
  /** Resolves with the next response, or when the call ends. */
  #responseReady: PromiseWithResolvers<void> | undefined;
  /** Resolves when the method has read requests, or the call ends. */
  #requestsDrained: PromiseWithResolvers<void> | undefined;

  constructor(method: ServerMethod, { metadata, timeoutMs, peer }: LocalHead, context: LocalContext) {
    this.peer = peer;
    this.#context = context;
    this.#stream = new Http2Stream(1, this, { sendBytes: 0, receiveBytes: 0 });
    const head = { path: method.path, metadata, timeoutMs, isGzipped: false };
    this.#method = method.begin(this.#stream, head, context);
  }

  /** Sends an encoded request. Resolves when the method can take the next one, or the call has ended. */
  async send(request: Buffer, { isLast }: { readonly isLast: boolean }): Promise<void> {
    const bytes = Buffer.allocUnsafeSlow(prefixBytes + request.length);
    request.copy(bytes, writePrefix(bytes, 0, request.length));
    this.#unreadBytes += bytes.length;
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
   * The next encoded response.
   * @returns undefined after the last one
   * @throws {StatusError} if the call has failed
   */
  async next(): Promise<Buffer | undefined> {
    if (this.#end === undefined || this.#responses.length > 0) this.#releaseCurrent();
    while (this.#responses.length === 0 && this.#end === undefined) {
      this.#responseReady = Promise.withResolvers();
      await this.#responseReady.promise;
    }
    const response = this.#responses.shift();
    if (response === undefined) {
      if (this.#end?.error !== undefined) throw this.#end.error;
      return undefined;
    }
    this.#current = response;
    this.#countQueued(-response.bytes.length);
    if (this.#stream.isDrainWanted && this.#responseBytes <= this.#context.queues.callBytesMax / 2) {
      this.#stream.isDrainWanted = false;
      this.#method.onDrain();
    }
    return response.bytes;
  }

  /** Releases the responses. A call that is still running is cancelled, as when a client disconnects. */
  cancel(): void {
    this.#abandon(undefined);
    this.#countQueued(-this.#responseBytes);
    for (const { bytes } of this.#responses.splice(0)) this.#release(bytes.length);
    if (this.#current !== undefined) this.#release(this.#current.bytes.length);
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

  sendHeaders(stream: Http2Stream): void {
    stream.output = "open";
  }

  /** @throws {EtcdError} see `ResponseBudget` */
  sendPieces(_stream: Http2Stream, pieces: readonly Buffer[]): void {
    assert(this.#source === undefined, "nothing is sent before a large response is complete");
    const [prefix, ...rest] = pieces;
    assert(prefix?.length === prefixBytes, "a message begins with its prefix");
    // A prefix alone announces a source.
    if (this.#end !== undefined || rest.length === 0) return;
    this.#reserve(rest.reduce((sum, piece) => sum + piece.length, 0));
    this.#push(Buffer.concat(rest));
  }

  /** @throws {EtcdError} see `ResponseBudget` */
  sendInPlace<T>(_stream: Http2Stream, { length, writer, value }: InPlaceBody<T>): void {
    if (this.#end !== undefined) return;
    this.#reserve(length - prefixBytes);
    try {
      const bytes = Buffer.allocUnsafeSlow(length);
      writer.write(value, bytes, 0, length);
      this.#push(bytes.subarray(prefixBytes));
    } catch (error) {
      this.#release(length - prefixBytes);
      throw error;
    }
  }

  /** @throws {EtcdError} see `ResponseBudget` */
  sendSource(_stream: Http2Stream, source: PullSource): void {
    try {
      this.#reserve(source.length);
    } catch (error) {
      source.close?.();
      throw error;
    }
    this.#source = source;
    this.#gather(source).catch((error: unknown) => {
      if (!(error instanceof EtcdError)) this.fail(error);
      else this.#abandon(new StatusError(this.#context.findErrorCode(error), error.message));
    });
  }

  /** A response counts as written when the caller has moved on to the next one. */
  onceWritten(_stream: Http2Stream, written: () => void): void {
    const last = this.#responses.at(-1) ?? this.#current;
    if (last === undefined) written();
    else last.onWritten.push(written);
  }

  sendWhole<T>(stream: Http2Stream, _head: OutgoingHeaders, body: InPlaceBody<T>, trailers: OutgoingHeaders): void {
    this.sendInPlace(stream, body);
    this.finish(stream, trailers);
  }

  finish(stream: Http2Stream, trailers: OutgoingHeaders | undefined): void {
    stream.output = "ended";
    const error = parseTrailerError(trailers);
    if (this.#source === undefined || error !== undefined) this.#complete(error);
  }

  reset(): void {
    this.#complete(new StatusError(StatusCode.internal, "stream terminated by RST_STREAM"));
  }

  consume(_stream: Http2Stream, bytes: number): void {
    this.#unreadBytes -= bytes;
    this.#requestsDrained?.resolve();
  }

  /** One call holds one request at most, whose size is limited. */
  hold(): boolean {
    return true;
  }

  wake(): void {
    this.#sourceReady?.resolve();
  }

  #reserve(bytes: number): void {
    if (bytes <= freeResponseBytes) return;
    this.#context.responses.check(bytes);
    this.#context.responses.add(bytes);
  }

  #release(bytes: number): void {
    if (bytes > freeResponseBytes) this.#context.responses.remove(bytes);
  }

  #releaseCurrent(): void {
    const current = this.#current;
    if (current === undefined) return;
    this.#current = undefined;
    this.#release(current.bytes.length);
    for (const written of current.onWritten) written();
  }

  #countQueued(bytes: number): void {
    this.#responseBytes += bytes;
    this.#context.queues.add(bytes);
  }

  #push(bytes: Buffer): void {
    this.#responses.push({ bytes, onWritten: [] });
    this.#countQueued(bytes.length);
    this.#stream.isDrainWanted ||= this.#responseBytes > this.#context.queues.callBytesMax;
    this.#responseReady?.resolve();
  }

  async #gather(source: PullSource): Promise<void> {
    let isQueued = false;
    try {
      const bytes = Buffer.allocUnsafeSlow(source.length);
      for (let filled = 0; filled < bytes.length && this.#end === undefined; ) {
        this.#sourceReady = Promise.withResolvers();
        const slice = source.pull(sliceBytes);
        filled += slice?.copy(bytes, filled) ?? 0;
        if (slice === undefined) await this.#sourceReady.promise;
        else if (filled < bytes.length) await this.#context.clock.yield();
      }
      isQueued = this.#end === undefined;
      if (isQueued) this.#push(bytes);
      if (this.#stream.output === "ended") this.#complete(undefined);
    } finally {
      this.#source = undefined;
      if (!isQueued) this.#release(source.length);
      source.close?.();
    }
  }

  #abandon(error: StatusError | undefined): void {
    if (this.#end !== undefined) return;
    this.#complete(error);
    this.#method.onReset(0);
  }

  #complete(error: StatusError | undefined): void {
    this.#end ??= { error };
    this.#sourceReady?.resolve();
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
