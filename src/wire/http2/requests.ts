import { assert, EtcdError, type MemoryAccount, type Reservation, TransientMap } from "../../platform/base/index.ts";
import { ConnectionError, ErrorCode, StreamError } from "./error-code.ts";
import type { FirstHeads } from "./first-heads.ts";
import type { FloodGuard } from "./flood-guard.ts";
import { Flag, FrameType } from "./frame.ts";
import { paddingBytes } from "./frame-fields.ts";
import { HeadCache } from "./head-cache.ts";
import { HeaderAssembly } from "./header-assembly.ts";
import { HpackDecoder } from "./hpack-decoder.ts";
import { ConstantHeaders, type OutgoingHeaders } from "./hpack-encoder.ts";
import type { OnInternalError } from "./internal-error.ts";
import { LazySet } from "./lazy-set.ts";
import type { Http2Limits } from "./limits.ts";
import type { Peer } from "./peer.ts";
import { ReceiveWindow } from "./receive-window.ts";
import { checkTrailers, type RequestHead, readRequestHead } from "./request-head.ts";
import type { Sender } from "./sender.ts";
import { Http2Stream, type InPlaceBody, type PullSource, type StreamHost, type StreamReceiver } from "./stream.ts";

export interface RequestHandler {
  /**
   * A request's header block is complete. The returned receiver gets the rest; if `isLast` there is no body, and only a
   * reset can follow. May respond at once.
   */
  onRequest(stream: Http2Stream, head: RequestHead, isLast: boolean): StreamReceiver;
}

interface RequestsHost {
  /** Called when the last open stream has ended after `refuseMore`. */
  onDrained(): void;
}

interface RequestsOptions {
  readonly account: MemoryAccount;
  readonly peer: Peer;
  readonly sender: Sender;
  readonly limits: Http2Limits;
  readonly floods: FloodGuard;
  readonly handler: RequestHandler;
  readonly firstHeads: FirstHeads<RequestHead>;
  readonly maxConcurrentStreams: number;
  readonly host: RequestsHost;
  readonly onInternalError: OnInternalError;
}

/** The memory overhead of an open stream and its call, excluding headers and messages. */
const streamBytes = 3 * 1024;

const headersTooLarge = new ConstantHeaders([[":status", "431"]]);

function protocolError(message: string): ConnectionError {
  return new ConnectionError(ErrorCode.protocolError, message);
}

/**
 * Manages the streams of a server connection. It validates their frames, enforces flow control, and passes the content
 * to each stream's receiver. An exception in a receiver resets only its own stream.
 */
export class Requests implements StreamHost {
  readonly peer: Peer;
  readonly #account: MemoryAccount;
  readonly #sender: Sender;
  readonly #limits: Http2Limits;
  readonly #handler: RequestHandler;
  readonly #host: RequestsHost;
  readonly #onInternalError: OnInternalError;
  readonly #decoder: HpackDecoder;
  readonly #heads: HeadCache<RequestHead>;
  readonly #streams = new TransientMap<number, Http2Stream>();
  readonly #streamsMax: number;
  /** Streams ended by the server while the client may still be sending on them, oldest first. */
  readonly #recentResets = new LazySet<number>();
  readonly #floods: FloodGuard;
  readonly #window: ReceiveWindow;
  #assembly: HeaderAssembly | undefined;
  #lastStreamId = 0;
  /** The last stream ID in the final GOAWAY. Streams with a higher ID are ignored. */
  #refuseAfterId = Number.MAX_SAFE_INTEGER;

  constructor(options: RequestsOptions) {
    const { limits } = options;
    this.peer = options.peer;
    this.#account = options.account;
    this.#sender = options.sender;
    this.#limits = limits;
    this.#handler = options.handler;
    this.#host = options.host;
    this.#onInternalError = options.onInternalError;
    this.#decoder = new HpackDecoder(limits);
    this.#heads = new HeadCache(this.#decoder, readRequestHead, options.firstHeads);
    this.#streamsMax = Math.min(options.maxConcurrentStreams, limits.openStreams);
    this.#floods = options.floods;
    this.#window = new ReceiveWindow(limits.connectionWindowBytes, options.sender);
  }

  get openCount(): number {
    return this.#streams.size;
  }

  get lastStreamId(): number {
    return this.#lastStreamId;
  }

  /** Whether a header block has begun but not ended. */
  get isMidBlock(): boolean {
    return this.#assembly !== undefined;
  }

  /** An object that identifies the unfinished header block, if there is one. */
  get unfinishedBlock(): object | undefined {
    return this.#assembly;
  }

  open(): Iterable<Http2Stream> {
    return this.#streams.values();
  }

  /** Accepts no streams after the last one seen. */
  refuseMore(): void {
    this.#refuseAfterId = this.#lastStreamId;
  }

  /** The connection is lost: notifies the receivers of all open streams. */
  abandonAll(code: ErrorCode): void {
    for (const stream of [...this.#streams.values()]) this.#abandon(stream, code);
  }

  // Received frames.

  /** @throws {ConnectionError} PROTOCOL_ERROR if a header block is open and this frame does not continue it. */
  checkContinuity(type: number, streamId: number): void {
    if (type === FrameType.continuation && streamId === this.#assembly?.streamId) return;
    throw protocolError("a header block is interrupted by another frame");
  }

  onHeaders(flags: number, streamId: number, bytes: Buffer, start: number, end: number): void {
    if (streamId === 0) throw protocolError("HEADERS on stream 0");
    if ((flags & Flag.padded) !== 0) {
      end -= paddingBytes(bytes, start, end);
      start++;
    }
    if ((flags & Flag.priority) !== 0) start += 5;
    if (start > end) throw protocolError("HEADERS is shorter than its padding and priority");
    const isLast = (flags & Flag.endStream) !== 0;
    if ((flags & Flag.endHeaders) !== 0) {
      this.#onBlock(streamId, isLast, bytes, start, end);
      return;
    }
    this.#assembly = new HeaderAssembly(this.#limits, { streamId, isLast });
    this.#assembly.add(bytes.subarray(start, end));
  }

  onContinuation(flags: number, fragment: Buffer): void {
    const assembly = this.#assembly;
    if (assembly === undefined) throw protocolError("CONTINUATION without HEADERS");
    assembly.add(fragment);
    if ((flags & Flag.endHeaders) === 0) return;
    this.#assembly = undefined;
    const block = assembly.block();
    this.#onBlock(assembly.streamId, assembly.isLast, block, 0, block.length);
  }

  onData(flags: number, streamId: number, bytes: Buffer, start: number, end: number): void {
    const frameBytes = end - start;
    // The connection window is replenished immediately, so that waiting streams cannot block the others. The streams'
    // own windows and the memory budget limit the input.
    this.#window.take(frameBytes);
    this.#window.consume(frameBytes);
    if ((flags & Flag.padded) !== 0) {
      end -= paddingBytes(bytes, start, end);
      start++;
      if (start > end) throw protocolError("DATA is shorter than its padding");
    }
    const stream = this.#streams.get(streamId);
    if (stream === undefined) {
      this.#checkNotIdle(streamId);
      this.#floods.idleFrame();
      if (!this.#recentResets.has(streamId)) this.#sendReset(streamId, ErrorCode.streamClosed);
      return;
    }
    this.#onStreamData(stream, (flags & Flag.endStream) !== 0, { bytes, start, end, frameBytes });
  }

  onRstStream(streamId: number, code: ErrorCode): void {
    this.#checkNotIdle(streamId);
    const stream = this.#streams.get(streamId);
    if (stream === undefined) {
      // The response was in transit when the client cancelled.
      this.#floods.cancel();
      return;
    }
    if (stream.output === "none") {
      if (stream.isRemoteEnded) this.#floods.cancel();
      else this.#floods.reset();
    }
    this.#abandon(stream, code);
  }

  /** Resets the stream if the increment is 0 or its send window overflows. */
  onWindowUpdate(streamId: number, increment: number): void {
    this.#checkNotIdle(streamId);
    const stream = this.#streams.get(streamId);
    if (stream === undefined) return;
    if (increment === 0) this.#fail(stream, ErrorCode.protocolError);
    else if (!this.#sender.growStream(stream, increment)) {
      this.#fail(stream, ErrorCode.flowControlError);
    }
  }

  /**
   * Resets a stream whose client has accepted no output for too long. The code is INTERNAL_ERROR because clients then
   * resume their watches, which they do not after ENHANCE_YOUR_CALM. REFUSED_STREAM would make them repeat a put that
   * was already executed.
   */
  failStalled(stream: Http2Stream): void {
    this.#fail(stream, ErrorCode.internalError);
  }

  /** Resets a stream whose handler has thrown. */
  failInternally(stream: Http2Stream, error: unknown, path?: string): void {
    if (!(error instanceof EtcdError)) this.#onInternalError(error, path);
    if (stream.isClosed) return;
    this.reset(stream, ErrorCode.internalError);
    this.#abandon(stream, ErrorCode.internalError);
  }

  // StreamHost

  get queuedBytes(): number {
    return this.#sender.queuedBytes;
  }

  sendHeaders(stream: Http2Stream, headers: OutgoingHeaders): void {
    if (stream.isClosed || stream.output !== "none") return;
    this.#sender.headers(stream, headers, false);
  }

  sendPieces(stream: Http2Stream, pieces: readonly Buffer[]): void {
    if (!stream.isClosed && stream.output === "open") this.#sender.pieces(stream, pieces);
  }

  sendInPlace<T>(stream: Http2Stream, body: InPlaceBody<T>): void {
    if (!stream.isClosed && stream.output === "open") this.#sender.inPlace(stream, body);
  }

  sendSource(stream: Http2Stream, source: PullSource): void {
    if (!stream.isClosed && stream.output === "open") this.#sender.source(stream, source);
    else source.close?.();
  }

  onceWritten(stream: Http2Stream, written: () => void): void {
    if (!stream.isClosed) this.#sender.onceWritten(stream, written);
  }

  sendWhole<T>(stream: Http2Stream, head: OutgoingHeaders, body: InPlaceBody<T>, trailers: OutgoingHeaders): void {
    if (stream.isClosed || stream.output !== "none") return;
    this.#sender.headers(stream, head, false);
    this.#sender.inPlace(stream, body);
    this.#sender.finish(stream, trailers);
  }

  finish(stream: Http2Stream, trailers: OutgoingHeaders | undefined): void {
    if (!stream.isWritable) return;
    if (stream.output === "none" && trailers !== undefined) {
      this.#sender.headers(stream, trailers, true); // "trailers-only": a response of one header block
      return;
    }
    this.#sender.finish(stream, trailers);
  }

  reset(stream: Http2Stream, code: ErrorCode): void {
    if (stream.isClosed) return;
    this.#sendReset(stream.id, code);
    this.#close(stream);
  }

  consume(stream: Http2Stream, bytes: number): void {
    if (stream.isClosed) return;
    assert(bytes <= stream.unreadBytes, "only received bytes are consumed");
    stream.unreadBytes -= bytes;
    stream.memory.shrink(bytes);
    if (stream.isRemoteEnded) return;
    stream.consumedBytes += bytes;
    if (stream.consumedBytes < this.#limits.streamWindowBytes / 2) return;
    this.#sender.windowUpdate(stream.id, stream.consumedBytes);
    stream.receiveWindowBytes += stream.consumedBytes;
    stream.consumedBytes = 0;
  }

  expect(stream: Http2Stream, bytes: number): void {
    const lackingBytes = bytes - stream.unreadBytes - stream.receiveWindowBytes;
    if (lackingBytes <= 0 || stream.isClosed || stream.isRemoteEnded) return;
    this.#sender.windowUpdate(stream.id, lackingBytes);
    stream.receiveWindowBytes += lackingBytes;
    stream.consumedBytes -= lackingBytes;
  }

  reserve(stream: Http2Stream): Reservation {
    return this.#account.reserve(stream, "http");
  }

  /** Resets a stream at the request of the memory budget. `failStalled` explains the choice of error code. */
  drop(stream: Http2Stream): void {
    if (stream.isClosed) return;
    this.#sendReset(stream.id, ErrorCode.internalError);
    this.#abandon(stream, ErrorCode.internalError);
  }

  wake(stream: Http2Stream): void {
    if (!stream.isClosed) this.#sender.wake(stream);
  }

  /** The response is complete. If the client is still sending, it is asked to stop (RFC 9113 section 8.1). */
  onOutputEnd(stream: Http2Stream): void {
    if (stream.isRemoteEnded) this.#close(stream);
    else this.reset(stream, ErrorCode.noError);
  }

  // Header blocks.

  #onBlock(streamId: number, isLast: boolean, bytes: Buffer, start: number, end: number): void {
    if (streamId > this.#lastStreamId) {
      this.#onRequest(streamId, isLast, bytes, start, end);
      return;
    }
    const list = this.#decoder.decode(bytes, start, end); // keeps HPACK in sync whatever follows
    const stream = this.#streams.get(streamId);
    if (stream === undefined) {
      this.#floods.idleFrame();
      if (this.#recentResets.has(streamId)) return;
      throw new ConnectionError(ErrorCode.streamClosed, "HEADERS on a closed stream");
    }
    if (stream.isRemoteEnded) {
      this.#fail(stream, ErrorCode.streamClosed);
      return;
    }
    try {
      if (!isLast) throw new StreamError(ErrorCode.protocolError, "trailers without END_STREAM");
      checkTrailers(list);
    } catch (error) {
      if (!(error instanceof StreamError)) throw error;
      this.#fail(stream, error.code);
      return;
    }
    stream.isRemoteEnded = true;
    if (stream.expectedBytes > 0) {
      this.#fail(stream, ErrorCode.protocolError);
      return;
    }
    try {
      stream.receiver?.onTrailers(list);
    } catch (error) {
      this.failInternally(stream, error);
    }
  }

  #onRequest(streamId: number, isLast: boolean, bytes: Buffer, start: number, end: number): void {
    if ((streamId & 1) === 0) throw protocolError("a client opened an even stream");
    this.#lastStreamId = streamId;
    let head: RequestHead | undefined;
    try {
      head = this.#heads.find(bytes, start, end) ?? this.#heads.read(bytes, start, end);
    } catch (error) {
      if (!(error instanceof StreamError)) throw error;
      this.#floods.reset();
      this.#sendReset(streamId, error.code);
      return;
    }
    if (streamId > this.#refuseAfterId) {
      this.#remember(streamId); // GOAWAY says that it was not served
      return;
    }
    const rejection = head && this.#findRejection(head, isLast);
    if (rejection !== undefined) {
      this.#floods.reset();
      this.#sendReset(streamId, rejection);
      return;
    }
    const stream = new Http2Stream(streamId, this, {
      sendBytes: this.#sender.peerStreamWindowBytes,
      receiveBytes: this.#limits.streamWindowBytes,
    });
    stream.isRemoteEnded = isLast;
    this.#streams.add(streamId, stream);
    if (head === undefined) {
      this.#sender.headers(stream, headersTooLarge, true);
      return;
    }
    stream.expectedBytes = head.contentLength ?? -1;
    stream.memory.charge(streamBytes + head.bytes);
    try {
      stream.receiver = this.#handler.onRequest(stream, head, isLast);
    } catch (error) {
      this.failInternally(stream, error, head.path);
    }
  }

  #findRejection({ contentLength = 0 }: RequestHead, isLast: boolean): ErrorCode | undefined {
    if (this.#streams.size >= this.#streamsMax) return ErrorCode.refusedStream;
    return isLast && contentLength > 0 ? ErrorCode.protocolError : undefined;
  }

  // DATA.

  #onStreamData(
    stream: Http2Stream,
    isLast: boolean,
    data: { bytes: Buffer; start: number; end: number; frameBytes: number },
  ): void {
    const { bytes, start, end, frameBytes } = data;
    if (stream.isRemoteEnded) {
      this.#fail(stream, ErrorCode.streamClosed);
      return;
    }
    stream.receiveWindowBytes -= frameBytes;
    stream.unreadBytes += frameBytes;
    stream.memory.charge(frameBytes);
    const bodyBytes = end - start;
    const isWithinWindow = stream.receiveWindowBytes >= 0;
    if (!isWithinWindow || !this.#countBody(stream, bodyBytes, isLast)) {
      this.#fail(stream, isWithinWindow ? ErrorCode.protocolError : ErrorCode.flowControlError);
      return;
    }
    if (bodyBytes === 0 && !isLast) this.#floods.idleFrame();
    if (isLast) stream.isRemoteEnded = true;
    if (frameBytes > bodyBytes) this.consume(stream, frameBytes - bodyBytes);
    try {
      stream.receiver?.onData(bytes, start, end, isLast);
    } catch (error) {
      this.failInternally(stream, error);
    }
  }

  /** False if the length of the body differs from content-length. */
  #countBody(stream: Http2Stream, bodyBytes: number, isLast: boolean): boolean {
    if (stream.expectedBytes < 0) return true;
    const leftBytes = stream.expectedBytes - bodyBytes;
    if (leftBytes < 0 || (isLast && leftBytes > 0)) return false;
    stream.expectedBytes = leftBytes;
    return true;
  }

  // Ends of streams.

  /** The client broke a rule on a stream: resets it and notifies its receiver. */
  #fail(stream: Http2Stream, code: ErrorCode): void {
    this.#floods.reset();
    this.#sendReset(stream.id, code);
    this.#abandon(stream, code);
  }

  #abandon(stream: Http2Stream, code: ErrorCode): void {
    this.#close(stream);
    try {
      stream.receiver?.onReset(code);
    } catch (error) {
      this.#onInternalError(error);
    }
  }

  #close(stream: Http2Stream): void {
    if (stream.isClosed) return;
    stream.isClosed = true;
    if (stream.queue.length > 0) this.#sender.forget(stream);
    this.#streams.delete(stream.id);
    stream.memory.close();
    stream.notifyClosed();
    if (this.#streams.size === 0 && this.#refuseAfterId !== Number.MAX_SAFE_INTEGER) {
      this.#host.onDrained();
    }
  }

  #sendReset(streamId: number, code: ErrorCode): void {
    this.#sender.resetStream(streamId, code);
    this.#remember(streamId);
  }

  #remember(streamId: number): void {
    this.#recentResets.add(streamId);
    if (this.#recentResets.size <= this.#limits.rememberedResets) return;
    const [oldest] = this.#recentResets;
    this.#recentResets.delete(oldest!);
  }

  #checkNotIdle(streamId: number): void {
    if (streamId === 0) throw protocolError("stream-level frame on stream 0");
    const isIdle = streamId > this.#lastStreamId || (streamId & 1) === 0;
    if (isIdle) throw protocolError("frame on an idle stream");
  }
}
