import type { Clock, MonotonicMs, Reservation, Timer } from "../../platform/base/index.ts";
import { EtcdError } from "../../platform/base/index.ts";
import type { HeaderPair, Http2Stream, OnInternalError, OutgoingHeaders, Peer } from "../http2/index.ts";
import { classifyCall } from "./call-classes.ts";
import { gzipHeader } from "./gzip.ts";
import type { Metadata } from "./metadata.ts";
import { errorTrailers, okTrailersWith, responseHeadWith } from "./response-headers.ts";
import { StatusCode, StatusError } from "./status.ts";
import { extendTimeoutMs } from "./timeout.ts";

/** The result of a call, for metrics. */
export interface CallReport {
  readonly path: string;
  /** The caller's address; see `Peer`. */
  readonly remoteAddress: string;
  readonly code: StatusCode;
  readonly durationMs: number;
  /** Message bytes, without prefixes. */
  readonly receivedBytes: number;
  readonly sentBytes: number;
  readonly receivedMessages: number;
  readonly sentMessages: number;
}

/** A request that failed before a method was called: the method is unknown, or the headers or the JSON are invalid. */
export interface RejectedCall extends Pick<ServerCall, "path" | "metadata" | "peer"> {
  readonly code: StatusCode;
}

/** Counts messages as they pass, because a stream may last for days. Sizes exclude the message prefix. */
export interface TrafficMeter {
  received(bytes: number): void;
  sent(bytes: number): void;
}

export interface CallHooks {
  /** A rejected request gets neither `onCallStart` nor `onCallEnd`. Its path can be any text that the client chose. */
  readonly onCallRejected?: (call: RejectedCall) => void;
  readonly onCallStart?: (path: string) => void;
  /** Called once for each call. */
  readonly findMeter?: (path: string) => TrafficMeter;
  readonly onCallEnd?: (report: CallReport, call: ServerCall) => void;
}

/** The settings that all calls of a server share. */
export interface CallContext {
  readonly clock: Clock;
  readonly onInternalError: OnInternalError;
  readonly maxReceiveBytes: number;
  readonly maxSendBytes: number;
  readonly hooks: CallHooks;
  findErrorCode(error: EtcdError): StatusCode;
}

/** The content of a request's headers. */
export interface CallHead {
  readonly path: string;
  readonly metadata: Metadata;
  readonly timeoutMs: number | undefined;
  /** Request messages may be compressed, and so may responses. */
  readonly isGzipped: boolean;
}

/**
 * Why a call was cancelled. "client" means that the client reset the stream or the connection was lost, "deadline" that
 * the client's deadline passed, and "server" that `abort` was called.
 */
export type CancelReason = "client" | "deadline" | "server";

/** A handler's view of its call. */
export interface ServerCall {
  /** The method's path, such as `/etcdserverpb.KV/Put`. */
  readonly path: string;
  readonly metadata: Metadata;
  readonly peer: Peer;
  /** The request of a unary call, if the handler keeps it here for `onCallEnd`. */
  request?: unknown;
  /** The deadline on the server's clock, if the client set one. It is slightly later than the client's own. */
  readonly deadlineMs: MonotonicMs | undefined;
  /**
   * The handler reserves memory here for anything it keeps other than the request and queued responses. The reservation
   * is released when the call is closed.
   */
  readonly memory: Reservation;
  /** The total size of the messages received so far. */
  readonly receivedBytes: number;
  /** The caller no longer waits for the response; sending does nothing. */
  readonly isCancelled: boolean;
  /** `listener` runs once, when the call is cancelled; at once if it already is. */
  onCancel(listener: (reason: CancelReason) => void): void;
  /** `listener` runs once, when the call has completed, failed or been cancelled; at once if it already is. */
  onOver(listener: () => void): void;
  /** `listener` runs once, when the call is over and its responses no longer take memory: they were sent or dropped. */
  onClosed(listener: () => void): void;
  /** Ends the call with this error without waiting for its handler, which sees a cancellation. */
  abort(error: unknown): void;
  /** Returns an AbortSignal that fires when the call is cancelled. */
  signal(): AbortSignal;
  /** Adds metadata to the head of the response; no effect once that is sent. */
  addHeader(pair: HeaderPair): void;
  /** Adds metadata to the trailers. */
  addTrailer(pair: HeaderPair): void;
  /** Signals that the source of a large message has data again. */
  wake(): void;
}

const none: readonly HeaderPair[] = [];

/**
 * The base class of unary and streaming calls, which handles the deadline, cancellation and metadata. A call ends only
 * once, in `settle`, which also reports it to the hooks.
 */
export abstract class Call implements ServerCall {
  request: unknown;
  readonly deadlineMs: MonotonicMs | undefined;
  protected readonly stream: Http2Stream;
  protected readonly context: CallContext;
  protected readonly head: CallHead;
  receivedBytes = 0;
  protected receivedMessages = 0;
  #sentBytes = 0;
  #sentMessages = 0;
  readonly #meter: TrafficMeter | undefined;
  readonly #startMs: MonotonicMs;
  #deadlineTimer: Timer | undefined;
  #cancelled: CancelReason | undefined;
  #isOver = false;
  #cancelListeners: ((reason: CancelReason) => void)[] | undefined;
  #overListeners: (() => void)[] | undefined;
  #headers: HeaderPair[] | undefined;
  #trailers: HeaderPair[] | undefined;

  constructor(stream: Http2Stream, head: CallHead, context: CallContext) {
    this.stream = stream;
    this.head = head;
    this.context = context;
    const isTimed = head.timeoutMs !== undefined || context.hooks.onCallEnd !== undefined;
    this.#startMs = isTimed ? context.clock.monotonicMs() : 0;
    this.deadlineMs = head.timeoutMs === undefined ? undefined : this.#startMs + extendTimeoutMs(head.timeoutMs);
    const { kind, isEssential } = classifyCall(head.path);
    stream.memory.classify(kind);
    stream.memory.isEssential = isEssential;
    if (head.isGzipped) this.addHeader(gzipHeader);
    context.hooks.onCallStart?.(head.path);
    this.#meter = context.hooks.findMeter?.(head.path);
  }

  get path(): string {
    return this.head.path;
  }

  get metadata(): Metadata {
    return this.head.metadata;
  }

  get peer(): Peer {
    return this.stream.peer;
  }

  get memory(): Reservation {
    return this.stream.memory;
  }

  get isCancelled(): boolean {
    return this.#cancelled !== undefined;
  }

  /** Whether the call has completed, failed or been cancelled. */
  protected get isOver(): boolean {
    return this.#isOver;
  }

  onCancel(listener: (reason: CancelReason) => void): void {
    if (this.#cancelled !== undefined) listener(this.#cancelled);
    else if (this.#cancelListeners === undefined) this.#cancelListeners = [listener];
    else this.#cancelListeners.push(listener);
  }

  onOver(listener: () => void): void {
    if (this.#isOver) listener();
    else if (this.#overListeners === undefined) this.#overListeners = [listener];
    else this.#overListeners.push(listener);
  }

  onClosed(listener: () => void): void {
    this.stream.onClosed(listener);
  }

  abort(error: unknown): void {
    if (!this.#isOver) this.#cancel("server", this.#toStatusError(error));
  }

  signal(): AbortSignal {
    const controller = new AbortController();
    this.onCancel((reason) => controller.abort(reason));
    return controller.signal;
  }

  addHeader(pair: HeaderPair): void {
    this.#headers ??= [];
    this.#headers.push(pair);
  }

  addTrailer(pair: HeaderPair): void {
    this.#trailers ??= [];
    this.#trailers.push(pair);
  }

  wake(): void {
    this.stream.wake();
  }

  // The part of StreamReceiver that all calls share

  onReset(): void {
    if (!this.#isOver) this.#cancel("client");
  }

  // For subclasses

  protected get responseHead(): OutgoingHeaders {
    return responseHeadWith(this.#headers ?? none);
  }

  protected get okTrailers(): OutgoingHeaders {
    return okTrailersWith(this.#trailers ?? none);
  }

  protected countReceived(bytes: number): void {
    this.receivedBytes += bytes;
    this.receivedMessages++;
    this.#meter?.received(bytes);
  }

  protected countSent(bytes: number): void {
    this.#sentBytes += bytes;
    this.#sentMessages++;
    this.#meter?.sent(bytes);
  }

  /** Starts the deadline timer. A call that ends in the tick in which it began does not need one. */
  protected armDeadline(): void {
    if (this.deadlineMs === undefined || this.#isOver || this.#deadlineTimer !== undefined) return;
    const leftMs = Math.max(0, this.deadlineMs - this.context.clock.monotonicMs());
    this.#deadlineTimer = this.context.clock.after(leftMs, () => {
      this.#cancel("deadline", deadlineError());
    });
  }

  /** Marks the call as ended and counts it. False if it had already ended. */
  protected settle(code: StatusCode): boolean {
    if (this.#isOver) return false;
    this.#isOver = true;
    this.#deadlineTimer?.cancel();
    const listeners = this.#overListeners;
    this.#overListeners = undefined;
    if (listeners !== undefined) this.#notify(listeners, undefined);
    try {
      this.#report(code);
    } catch (error) {
      this.context.onInternalError(error, this.path);
    }
    return true;
  }

  /** A listener that throws keeps neither the others from running nor the call from ending. */
  #notify<T>(listeners: readonly ((value: T) => void)[], value: T): void {
    for (const listener of listeners) {
      try {
        listener(value);
      } catch (error) {
        this.context.onInternalError(error, this.path);
      }
    }
  }

  #report(code: StatusCode): void {
    const { hooks, clock } = this.context;
    hooks.onCallEnd?.(
      {
        path: this.head.path,
        remoteAddress: this.stream.peer.remoteAddress,
        code,
        durationMs: clock.monotonicMs() - this.#startMs,
        receivedBytes: this.receivedBytes,
        sentBytes: this.#sentBytes,
        receivedMessages: this.receivedMessages,
        sentMessages: this.#sentMessages,
      },
      this,
    );
    this.request = undefined;
  }

  /**
   * Ends the call with a handler's error. Never throws: an unexpected error is reported, and the client gets "internal
   * error".
   */
  protected failWith(error: unknown): void {
    this.failStatus(this.#toStatusError(error));
  }

  protected failStatus(error: StatusError): void {
    if (!this.settle(error.code)) return;
    const isWhole = this.stream.output === "none";
    this.stream.finish(errorTrailers(error, this.#trailers ?? none, isWhole));
  }

  #toStatusError(error: unknown): StatusError {
    if (error instanceof StatusError) return error;
    if (error instanceof EtcdError && error.kind === "RequestTooManyRequests") {
      const { code, message } = classifyCall(this.path).refusal;
      return new StatusError(code, message);
    }
    if (error instanceof EtcdError) return new StatusError(this.context.findErrorCode(error), error.message);
    this.context.onInternalError(error, this.path);
    return new StatusError(StatusCode.unknown, "internal error");
  }

  /** Without `error`, no status is sent, because the client is gone. */
  #cancel(reason: CancelReason, error?: StatusError): void {
    if (this.#cancelled !== undefined) return;
    this.#cancelled = reason;
    if (error === undefined) this.settle(StatusCode.cancelled);
    else this.failStatus(error);
    const listeners = this.#cancelListeners;
    this.#cancelListeners = undefined;
    if (listeners !== undefined) this.#notify(listeners, reason);
  }
}

function deadlineError(): StatusError {
  return new StatusError(StatusCode.deadlineExceeded, "context deadline exceeded");
}
