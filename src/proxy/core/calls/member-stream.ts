import { checkHeaders, parseStatus } from "../../../client/light/index.ts";
import type { ConnectionUse } from "../../../client/policy/index.ts";
import {
  etcdError,
  etcdErrors,
  Holding,
  type MonotonicMs,
  Queue,
  type Reservation,
} from "../../../platform/base/index.ts";
import { LargeMessage, type MessageCodec, StatusCode } from "../../../wire/grpc/index.ts";
import { intermediaryField } from "../../../wire/http/index.ts";
import {
  ErrorCode,
  type HeaderPair,
  type Http2Stream,
  type ResponseHead,
  type ResponseReceiver,
  WindowTuner,
} from "../../../wire/http2/index.ts";
import { streamLimits } from "../limits.ts";
import type { MemberLink } from "../members/member-link.ts";
import type { ClientSession } from "../members/member-pool.ts";
import { localClientField } from "./caller.ts";
import { noteRevision, readRevision } from "./header-revision.ts";
import { methodAt } from "./methods.ts";

/** Each gRPC message starts with one byte for the compression flag and four for the length. */
export const prefixBytes = 5;
/** This much of a large message contains its response header, its small fields and, as a rule, its first key. */
const headBytes = 4_096;

export const lostText = "etcdproxy: the connection to the member was lost";
const lostTrailers: readonly HeaderPair[] = [
  ["grpc-status", `${StatusCode.unavailable}`],
  ["grpc-message", lostText],
];

/** A codec that passes encoded messages through unchanged. */
export const encoded: MessageCodec<Buffer> = {
  size: (message) => message.length,
  writeBefore(message, into, end) {
    message.copy(into, end - message.length);
    return end - message.length;
  },
  decode: (bytes, start, end) => bytes.subarray(start, end),
};

export interface StreamFailure {
  /**
   * - `status`: the member returned this error.
   * - `unsent`: the member cannot have processed the request.
   * - `lost`, `stalled`: the outcome is unknown.
   * - `no memory`: the proxy has no room for a response.
   */
  readonly kind: "status" | "unsent" | "lost" | "stalled" | "no memory";
  readonly code: StatusCode;
  readonly message: string;
}

interface StreamOptions {
  readonly path: string;
  readonly session: ClientSession;
  readonly metadata: readonly HeaderPair[];
  readonly memory: Reservation;
  readonly use: Omit<ConnectionUse, "cancel">;
  /** Unless they are small, longer messages go to `onLarge`, and so do all while memory is short. */
  readonly wholeBytesMax: number;
  readonly receiveBytesMax?: number | undefined;
  onMessage(message: Buffer): void;
  /** Gets the start of a large message. The rest is discarded unless this calls `passLarge` or `readLarge`. */
  onLarge(head: Buffer, length: number): void;
  /** Called once, unless the stream is cancelled. */
  onEnd(failure: StreamFailure | undefined): void;
  onDrain?(): void;
  /** Whether a client has received only a part of a response, which no other member can complete. */
  isInsideResponse?(): boolean;
}

type Reading =
  | { readonly kind: "prefix" | "memory" }
  | { readonly kind: "small" | "head"; readonly length: number }
  | { readonly kind: "whole"; readonly message: Buffer; filled: number }
  | { readonly kind: "passing" | "discarding"; leftBytes: number; wake?: () => void };

/**
 * One gRPC call to one member. Bytes return to the flow-control window only when they are consumed, so a slow client
 * applies backpressure to the member.
 */
export class MemberStream implements ResponseReceiver {
  readonly link: MemberLink;
  readonly #options: StreamOptions;
  readonly #stream: Http2Stream;
  readonly #release: () => void;
  readonly #startMs: MonotonicMs;
  readonly #holding: Holding;
  readonly #hasRevision: boolean;
  #window: WindowTuner | undefined;
  #chunks = new Queue<Buffer>();
  /** The position in the first chunk, and the bytes from there on. */
  #offset = 0;
  #queuedBytes = 0;
  #reservedBytes = 0;
  #reading: Reading = { kind: "prefix" };
  /** The member's status, which takes effect after the queued messages. */
  #trailers: { readonly failure: StreamFailure | undefined } | undefined;
  #isPaused = false;
  #isReading = false;
  #isOver = false;

  constructor(link: MemberLink, options: StreamOptions) {
    const { connection, deps } = link;
    this.link = link;
    this.#options = options;
    this.#startMs = deps.clock.monotonicMs();
    this.#holding = new Holding(options.memory);
    this.#hasRevision = methodAt(options.path).hasRevision;
    const headers = link.pseudoHeaders("POST", options.path);
    headers.push(["content-type", "application/grpc"], ["te", "trailers"], ...options.metadata);
    // The endpoint may be a reverse proxy, which gives its host user to calls without this field.
    if (!options.metadata.some(([name]) => name === "via")) headers.push(["via", deps.via]);
    if (deps.hidesCertificate && connection.peer.isEncrypted && !options.metadata.includes(localClientField))
      headers.push([intermediaryField, "application/grpc"]);
    this.#stream = connection.request(headers, this, false);
    this.#release = link.use({ ...options.use, cancel: () => this.#leave() });
  }

  get isDrained(): boolean {
    return !this.#stream.isDrainWanted;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  send(message: Buffer): void {
    const prefix = Buffer.allocUnsafe(prefixBytes);
    prefix[0] = 0;
    prefix.writeUInt32BE(message.length, 1);
    this.#stream.sendPieces(message.length === 0 ? [prefix] : [prefix, message]);
  }

  finish(): void {
    this.#stream.finish();
  }

  setPaused(isPaused: boolean): void {
    if (this.#isPaused === isPaused) return;
    this.#isPaused = isPaused;
    this.#read();
  }

  /** Returns the current large message with `head` in place of its start. No other is read until it is consumed. */
  passLarge(head: Buffer, observer?: { onPiece(piece: Buffer): void; onComplete(): void }): LargeMessage {
    const { leftBytes } = this.#reading as Reading & { kind: "discarding" };
    const reading: Reading = { kind: "passing", leftBytes };
    this.#reading = reading;
    let restOfHead = head;
    return new LargeMessage({
      length: head.length + leftBytes,
      failureTrailers: lostTrailers,
      onReady(wake) {
        reading.wake = wake;
      },
      pull: (maxBytes) => {
        const piece =
          restOfHead.length > 0 ? restOfHead.subarray(0, maxBytes) : this.#take(Math.min(maxBytes, reading.leftBytes));
        if (piece === undefined && (this.#isOver || this.#trailers !== undefined)) throw etcdError("Canceled");
        if (restOfHead.length > 0) restOfHead = restOfHead.subarray(maxBytes);
        else reading.leftBytes -= piece?.length ?? 0;
        this.#holding.set(this.#queuedBytes);
        if (piece !== undefined) observer?.onPiece(piece);
        return piece;
      },
      // The client's connection is still in the middle of its write.
      close: () =>
        queueMicrotask(() => {
          this.#reading = { kind: "discarding", leftBytes: reading.leftBytes };
          if (reading.leftBytes === 0) observer?.onComplete();
          this.#read();
        }),
    });
  }

  /** Waits for memory, and then delivers the current large message as a whole. */
  readLarge(head: Buffer): void {
    const length = head.length + (this.#reading as Reading & { kind: "discarding" }).leftBytes;
    const bytes = this.#countBytes(length);
    this.#reading = { kind: "memory" };
    this.#options.memory.grow(bytes).then(
      () => {
        this.#reservedBytes = bytes;
        if (this.#isOver) return this.#unreserve();
        const message = Buffer.allocUnsafe(length);
        this.#reading = { kind: "whole", message, filled: head.copy(message) };
        this.#read();
      },
      () => this.#end({ ...etcdErrors.RequestTooManyRequests, kind: "no memory" }),
    );
  }

  cancel(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#release();
    this.#stream.reset(ErrorCode.cancel);
    this.#chunks = new Queue();
    this.#queuedBytes = 0;
    this.#holding.set(0);
    this.#unreserve();
    if (this.#reading.kind === "passing") this.#reading.wake?.();
  }

  onHead(head: ResponseHead, isLast: boolean): void {
    const error = (head.status > 0 ? checkHeaders(head) : undefined) ?? (isLast ? parseStatus(head) : undefined);
    if (error === undefined && !isLast) return;
    if (error?.isFromLearner === true) this.link.member.markLearner();
    this.#release();
    this.#trailers = { failure: error && { kind: "status", code: error.code as StatusCode, message: error.message } };
    this.#read();
  }

  onData(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    const { memory } = this.#options;
    this.#window ??= new WindowTuner(this.#stream, {
      memory,
      roundTripMs: this.link.deps.clock.monotonicMs() - this.#startMs,
    });
    if (end > start) this.#chunks.push(bytes.subarray(start, end));
    this.#queuedBytes += end - start;
    this.#read();
    if (isLast) this.#lose("lost");
  }

  onReset(code: ErrorCode): void {
    this.#lose(code === ErrorCode.refusedStream ? "unsent" : "lost");
  }

  onTrailers(): void {}

  onDrain(): void {
    this.#options.onDrain?.();
  }

  #read(): void {
    if (this.#isReading) return;
    this.#isReading = true;
    try {
      while (!this.#isOver && this.#step());
    } catch (error) {
      this.link.deps.onInternalError?.(error);
      this.#end({ kind: "status", code: StatusCode.internal, message: "etcdproxy: cannot read the member's response" });
    }
    this.#isReading = false;
    this.#holding.set(this.#queuedBytes);
  }

  /** @returns false if it has to wait */
  #step(): boolean {
    const reading = this.#reading;
    if (reading.kind === "passing") reading.wake?.();
    if (reading.kind === "passing" || reading.kind === "memory" || this.#isPaused) return false;
    if (this.#advance(reading)) return true;
    if (this.#trailers === undefined) return false;
    if (reading.kind === "prefix" && this.#queuedBytes === 0) this.#end(this.#trailers.failure);
    else this.#lose("lost");
    return false;
  }

  /** @returns false if it needs more bytes */
  #advance(reading: Reading): boolean {
    if (reading.kind === "prefix" && this.#queuedBytes >= prefixBytes) {
      this.#begin(this.#takeExactly(prefixBytes).readUInt32BE(1));
    } else if (reading.kind === "small" && this.#queuedBytes >= reading.length) {
      this.#deliver(this.#takeExactly(reading.length));
    } else if (reading.kind === "head" && this.#queuedBytes >= headBytes) {
      this.#reading = { kind: "discarding", leftBytes: reading.length - headBytes };
      const head = this.#takeExactly(headBytes);
      this.#noteRevision(head);
      this.#options.onLarge(head, reading.length);
    } else if (reading.kind === "whole" && this.#queuedBytes > 0) {
      reading.filled += this.#take(reading.message.length - reading.filled)!.copy(reading.message, reading.filled);
      if (reading.filled === reading.message.length) this.#deliver(reading.message);
    } else if (reading.kind === "discarding" && reading.leftBytes === 0) this.#reading = { kind: "prefix" };
    else if (reading.kind === "discarding" && this.#queuedBytes > 0)
      reading.leftBytes -= this.#take(reading.leftBytes)!.length;
    else return false;
    return true;
  }

  #begin(length: number): void {
    const { memory, wholeBytesMax, receiveBytesMax = Number.POSITIVE_INFINITY } = this.#options;
    if (length > receiveBytesMax) {
      const message = `grpc: received message larger than max (${length} vs. ${receiveBytesMax})`;
      this.#end({ kind: "status", code: StatusCode.resourceExhausted, message });
    } else if (length <= streamLimits.smallResponseBytes) this.#reading = { kind: "small", length };
    else if (length <= wholeBytesMax && !memory.isShort && memory.tryGrow(this.#countBytes(length))) {
      this.#reservedBytes = this.#countBytes(length);
      this.#reading = { kind: "whole", message: Buffer.allocUnsafe(length), filled: 0 };
    } else this.#reading = { kind: "head", length };
  }

  /** The response to a call is buffered only to be decoded and encoded again. */
  #countBytes(length: number): number {
    return this.#options.use.kind === "call" ? 3 * length : length;
  }

  #unreserve(): void {
    if (this.#reservedBytes > 0) this.#options.memory.shrink(this.#reservedBytes);
    this.#reservedBytes = 0;
  }

  #deliver(message: Buffer): void {
    this.#reading = { kind: "prefix" };
    this.#unreserve();
    this.#noteRevision(message);
    this.#options.onMessage(message);
  }

  #noteRevision(message: Buffer): void {
    if (this.#hasRevision) noteRevision(readRevision(message), this.#options.session, this.link.member);
  }

  #takeExactly(length: number): Buffer {
    const first = this.#take(length) ?? Buffer.alloc(0);
    if (first.length === length) return first;
    const whole = Buffer.allocUnsafe(length);
    for (let filled = first.copy(whole); filled < length;) filled += this.#take(length - filled)!.copy(whole, filled);
    return whole;
  }

  #take(maxBytes: number): Buffer | undefined {
    const chunk = this.#chunks.first;
    if (chunk === undefined) return undefined;
    const piece = chunk.subarray(this.#offset, this.#offset + maxBytes);
    this.#offset += piece.length;
    if (this.#offset === chunk.length) {
      this.#chunks.shift();
      this.#offset = 0;
    }
    this.#queuedBytes -= piece.length;
    this.#window!.consume(piece.length);
    return piece;
  }

  /** A member that still responds may complete its response. The member's next review tries again. */
  #leave(): void {
    if (this.link.isSilent || this.#options.isInsideResponse?.() !== true) this.#lose("stalled");
  }

  #lose(kind: StreamFailure["kind"]): void {
    this.#end({ kind, code: StatusCode.unavailable, message: lostText });
  }

  #end(failure: StreamFailure | undefined): void {
    if (this.#isOver) return;
    this.cancel();
    this.#options.onEnd(failure);
  }
}
