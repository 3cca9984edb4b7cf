// Common to all proxied requests: backpressure in both directions, and waiting when no member is available.
import { Holding, type MonotonicMs, StatusCode } from "../../../platform/base/index.ts";
import { classifyCall } from "../../../wire/grpc/index.ts";
import {
  ErrorCode,
  type Http2Stream,
  type ResponseHead,
  type ResponseReceiver,
  type StreamReceiver,
  WindowTuner,
} from "../../../wire/http2/index.ts";
import { callLimits } from "../limits.ts";
import { takesSingleRequest } from "../methods.ts";
import type { Lane, Upstream } from "../upstream/upstream.ts";
import { type CallDeps, type CallStart, endCall, formatNoMemberError, MemberWait } from "./call-deps.ts";
import { responseHeaders } from "./headers.ts";
import { RequestBuffer, type RequestSink } from "./request-buffer.ts";

/** A client's request, which may be sent to several members in turn. */
export abstract class Relay<AttemptType extends MemberAttempt<ClientSide>> implements StreamReceiver, RequestSink {
  protected readonly start: CallStart;
  readonly client: Http2Stream;
  protected readonly deps: CallDeps;
  protected readonly requestBuffer: RequestBuffer;
  /** The request's stream to the current member. */
  protected attempt: AttemptType | undefined;
  /** The number of attempts to send the request to a member. */
  protected attempts = 0;
  /** Whether the response headers were sent to the client. */
  protected hasHead = false;
  protected isOver = false;
  /** The bytes received from the client that were not yet returned to its flow control window. */
  protected owedBytes = 0;
  /** Accounts for the memory that the subclass holds in addition to the request buffer. */
  protected readonly holding: Holding;
  #wait: MemberWait | undefined;

  constructor(start: CallStart, deps: CallDeps) {
    this.start = start;
    this.client = start.client;
    this.deps = deps;
    this.holding = new Holding(start.client.memory);
    const isSingle = takesSingleRequest(start.request.head.path);
    this.requestBuffer = new RequestBuffer(start.client, this, { isSingle });
  }

  onData(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    this.requestBuffer.push(bytes, start, end, isLast);
  }

  /** gRPC requests have no trailers: they end like a body. */
  onTrailers(): void {
    this.requestBuffer.push(Buffer.alloc(0), 0, 0, true);
  }

  abstract onRequestData(bytes: Buffer, start: number, end: number, isLast: boolean): void;

  /** The member has not seen the message, so the client may send it again. */
  onNoMemory(): void {
    const { code, message } = classifyCall(this.start.request.head.path).refusal;
    this.fail(code, message);
  }

  onReset(): void {
    this.isOver = true;
    this.#wait?.cancel();
    this.attempt?.cancel();
    this.deps.ended(undefined);
  }

  onDrain(): void {
    this.attempt?.returnOwed();
  }

  /** Called when the member can accept more data. It reopens the client's flow control window. */
  memberDrained(): void {
    this.requestBuffer.consume(this.owedBytes);
    this.owedBytes = 0;
  }

  /** Sends the response headers to the client, unless an earlier attempt has done so. */
  head(head: ResponseHead): void {
    if (this.hasHead) return;
    this.hasHead = true;
    this.client.sendHeaders(responseHeaders(head));
  }

  fail(code: StatusCode, message: string): void {
    if (this.isOver) return;
    this.isOver = true;
    this.#wait?.cancel();
    this.attempt?.cancel();
    endCall(this.client, { code, message, hasHead: this.hasHead });
    this.deps.ended(code);
  }

  /**
   * Heavy clients use a separate connection, because a member serves its connections in turn, and under memory pressure
   * it sheds load from the largest first.
   */
  protected get lane(): Lane {
    const { account } = this.client.memory;
    return account.bytes - account.idleBytes > callLimits.lightClientBytesMax ? "bulk" : "common";
  }

  /** Sends the request to a member, or waits for one. */
  protected abstract send(): void;

  /** Waits up to `leftMs` for a member. After that the client gets UNAVAILABLE and retries on its own. */
  protected waitForMember(leftMs: number): void {
    this.#wait = new MemberWait(this.deps, {
      tryAgain: () => this.send(),
      onTimeout: () => this.fail(StatusCode.unavailable, formatNoMemberError(this.deps)),
      leftMs,
    });
  }
}

/** The client side of a relay, as seen by the member side. */
interface ClientSide {
  readonly client: Http2Stream;
  memberDrained(): void;
}

/** One attempt of a request: its stream to one member. */
export abstract class MemberAttempt<Owner extends ClientSide> implements ResponseReceiver {
  member!: Http2Stream;
  readonly upstream: Upstream;
  protected readonly relay: Owner;
  protected readonly deps: CallDeps;
  protected isOver = false;
  /** The bytes received from the member that were not yet returned to its flow control window. */
  #owedBytes = 0;
  readonly #startMs: MonotonicMs;
  #window: WindowTuner | undefined;

  constructor(relay: Owner, upstream: Upstream, deps: CallDeps) {
    this.relay = relay;
    this.upstream = upstream;
    this.#startMs = deps.clock.monotonicMs();
    this.deps = deps;
  }

  abstract onHead(head: ResponseHead, isLast: boolean): void;
  abstract onData(bytes: Buffer, start: number, end: number, isLast: boolean): void;
  abstract onReset(code: ErrorCode): void;

  onTrailers(): void {}

  onDrain(): void {
    this.relay.memberDrained();
  }

  /** Reopens the member's flow control window when the client has caught up. */
  returnOwed(): void {
    const bytes = this.#owedBytes;
    this.#owedBytes = 0;
    this.#window?.consume(bytes);
  }

  cancel(): void {
    if (this.isOver) return;
    this.end();
    this.member.reset(ErrorCode.cancel);
  }

  /** Returns forwarded bytes to the member's flow control window, or defers that while the client's queue is full. */
  protected passed(bytes: number, isClientDrained: boolean): void {
    this.#window ??= new WindowTuner(this.member, {
      memory: this.relay.client.memory,
      roundTripMs: this.deps.clock.monotonicMs() - this.#startMs,
    });
    if (isClientDrained) this.#window.consume(bytes);
    else this.#owedBytes += bytes;
  }

  /** Marks the attempt as finished. Nothing is sent or received afterwards. */
  protected end(): void {
    this.isOver = true;
    this.#owedBytes = 0;
  }
}
