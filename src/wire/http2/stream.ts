import type { MemoryHolder, Reservation } from "../../platform/base/index.ts";
import type { ErrorCode } from "./error-code.ts";
import type { HeaderList } from "./hpack-decoder.ts";
import type { OutgoingHeaders } from "./hpack-encoder.ts";
import type { Peer } from "./peer.ts";

/** Receives what the peer sends on a stream. Calls come in order, while a chunk is being read. */
export interface StreamReceiver {
  /**
   * Receives `bytes[start..end)` of the body, of which views may be kept. The receiver must call `stream.consume` when
   * it is done with the bytes, or the flow-control window is not replenished.
   */
  onData(bytes: Buffer, start: number, end: number, isLast: boolean): void;
  /** The body ended with trailers instead of a last DATA. */
  onTrailers(trailers: HeaderList): void;
  /**
   * The stream ended before its response was complete: reset by the peer, or the connection is lost. Nothing follows.
   */
  onReset(code: ErrorCode): void;
  /** Called when the send queue has room again after a send has returned false. */
  onDrain(): void;
}

/** Writes a value directly to the output. */
export interface InPlaceWriter<T> {
  /** Fills exactly `into[at..at + length)`, the length that was announced for `value`. */
  write(value: T, into: Buffer, at: number, length: number): void;
}

export interface InPlaceBody<T> {
  readonly length: number;
  readonly writer: InPlaceWriter<T>;
  readonly value: T;
}

/** A body generated in slices while the peer reads it, so that it is never completely in memory. */
export interface PullSource {
  /** Total length of all pulls. */
  readonly length: number;
  /**
   * Returns the next 1 to `maxBytes` bytes, which must never change afterwards. If none are ready, it returns undefined
   * and the source calls `wake` later. An exception resets the stream with INTERNAL_ERROR, because the announced length
   * cannot be delivered. Any exception other than an `EtcdError` is also reported as a bug.
   */
  pull(maxBytes: number): Buffer | undefined;
  /** If this is set, an `EtcdError` from `pull` ends the incomplete body with these trailers instead of a reset. */
  readonly failureTrailers?: OutgoingHeaders;
  /** A buffer that the last pull has used up and that nothing else refers to. It may be freed once it is written. */
  readonly spent?: Buffer | undefined;
  /** Called before the first pull with the stream's `wake`, for a source that may have to wait for its data. */
  onReady?(wake: () => void): void;
  /** Called once when nothing more will be pulled: everything was read, or the stream ended early. */
  close?(): void;
}

interface QueuedSource {
  readonly source: PullSource;
  leftBytes: number;
}

/** A callback for when everything queued before it is written; never at the front of the queue. */
interface QueuedCallback {
  readonly written: () => void;
}

/** The connection's functions that a stream needs. */
export interface StreamHost {
  readonly peer: Peer;
  /** Bytes that wait to be sent on all streams of the connection. */
  readonly queuedBytes: number;
  sendHeaders(stream: Http2Stream, headers: OutgoingHeaders): void;
  sendPieces(stream: Http2Stream, pieces: readonly Buffer[]): void;
  sendInPlace<T>(stream: Http2Stream, body: InPlaceBody<T>): void;
  sendSource(stream: Http2Stream, source: PullSource): void;
  onceWritten(stream: Http2Stream, written: () => void): void;
  sendWhole<T>(stream: Http2Stream, head: OutgoingHeaders, body: InPlaceBody<T>, trailers: OutgoingHeaders): void;
  finish(stream: Http2Stream, trailers: OutgoingHeaders | undefined): void;
  reset(stream: Http2Stream, code: ErrorCode): void;
  consume(stream: Http2Stream, bytes: number): void;
  /** The reservation of a new stream. The host closes it. */
  reserve(stream: Http2Stream): Reservation;
  /** Only server connections implement `expect` and `drop`. */
  expect?(stream: Http2Stream, bytes: number): void;
  drop?(stream: Http2Stream): void;
  wake(stream: Http2Stream): void;
}

/**
 * One request and its response. A response is `sendHeaders`, any number of bodies, `finish`; or `sendWhole`. Sending on
 * a stream that has ended does nothing, so handlers need not check for it.
 */
export class Http2Stream implements MemoryHolder {
  readonly id: number;
  /**
   * The connection charges unconsumed input and queued output to this reservation. The stream's owner reserves anything
   * else that it keeps.
   */
  readonly memory: Reservation;
  readonly #host: StreamHost;

  // The fields below are only changed by the connection.
  receiver: StreamReceiver | undefined = undefined;
  /** "ending" means that `finish` was called, but queued bytes still have to be sent. */
  output: "none" | "open" | "ending" | "ended" = "none";
  isRemoteEnded = false;
  isClosed = false;
  sendWindowBytes: number;
  receiveWindowBytes: number;
  /** Received and not yet consumed. */
  unreadBytes = 0;
  /** Consumed and not yet returned by WINDOW_UPDATE. */
  consumedBytes = 0;
  /** The body bytes still expected according to content-length, or -1 if there was no such header. */
  expectedBytes = -1;
  queue: (Buffer | QueuedSource | QueuedCallback)[] = [];
  /** Size of the Buffers in `queue`; sources do not count. */
  queuedBytes = 0;
  trailers: OutgoingHeaders | undefined = undefined;
  isDrainWanted = false;
  /** The number of consecutive sweeps in which the stream had output but could not send any. */
  stalledSweeps = 0;
  #closeListeners: (() => void)[] | undefined;

  constructor(id: number, host: StreamHost, windows: { sendBytes: number; receiveBytes: number }) {
    this.id = id;
    this.#host = host;
    this.sendWindowBytes = windows.sendBytes;
    this.receiveWindowBytes = windows.receiveBytes;
    this.memory = host.reserve(this);
  }

  get peer(): Peer {
    return this.#host.peer;
  }

  get connectionQueuedBytes(): number {
    return this.#host.queuedBytes;
  }

  /**
   * `listener` runs once, when the stream holds no more output because it was sent or dropped; at once if the stream is
   * closed.
   */
  onClosed(listener: () => void): void {
    if (this.isClosed) listener();
    else if (this.#closeListeners === undefined) this.#closeListeners = [listener];
    else this.#closeListeners.push(listener);
  }

  /** Runs the close listeners. The connection calls this after it has set `isClosed`. */
  notifyClosed(): void {
    const listeners = this.#closeListeners;
    if (listeners === undefined) return;
    this.#closeListeners = undefined;
    for (const listener of listeners) listener();
  }

  /** True until the response is complete or the stream is reset. */
  get isWritable(): boolean {
    return !this.isClosed && (this.output === "none" || this.output === "open");
  }

  sendHeaders(headers: OutgoingHeaders): void {
    this.#host.sendHeaders(this, headers);
  }

  /** Sends the pieces, which must not change afterwards. Returns false if the caller should wait for `onDrain`. */
  sendPieces(pieces: readonly Buffer[]): boolean {
    this.#host.sendPieces(this, pieces);
    return !this.isDrainWanted;
  }

  /** Like `sendPieces` for a value that is written directly to the output if the windows allow it. */
  sendInPlace<T>(body: InPlaceBody<T>): boolean {
    this.#host.sendInPlace(this, body);
    return !this.isDrainWanted;
  }

  sendSource(source: PullSource): void {
    source.onReady?.(() => this.wake());
    this.#host.sendSource(this, source);
  }

  /**
   * `written` runs when the kernel has everything sent so far, so that its memory may be reused. It never runs if the
   * stream or its connection ends before.
   */
  onceWritten(written: () => void): void {
    this.#host.onceWritten(this, written);
  }

  /** The whole response at once: the fast path of unary calls. */
  sendWhole<T>(head: OutgoingHeaders, body: InPlaceBody<T>, trailers: OutgoingHeaders): void {
    this.#host.sendWhole(this, head, body, trailers);
  }

  /** Ends the response after everything queued, with trailers if given. */
  finish(trailers?: OutgoingHeaders): void {
    this.#host.finish(this, trailers);
  }

  reset(code: ErrorCode): void {
    this.#host.reset(this, code);
  }

  /** Returns `bytes` of the request body to the peer's window. */
  consume(bytes: number): void {
    this.#host.consume(this, bytes);
  }

  /** Lets the peer send `bytes` more of the body at once, if the window is smaller. The owner has reserved them. */
  expect(bytes: number): void {
    this.#host.expect?.(this, bytes);
  }

  /** Changes the size of the receive window. It shrinks only as the peer uses up what it was granted. */
  resizeWindow(byBytes: number): void {
    this.consumedBytes += byBytes;
    this.consume(0);
  }

  /** Implements `MemoryHolder`. */
  drop(): void {
    this.#host.drop?.(this);
  }

  /** Signals that the stream's pull source has data again. */
  wake(): void {
    this.#host.wake(this);
  }
}
