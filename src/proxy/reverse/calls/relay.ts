// Common to all proxied requests: backpressure in both directions, and waiting when no member is available.
import { etcdErrors, Holding, StatusCode } from "../../../platform/base/index.ts";
import {
  ErrorCode,
  type Http2Stream,
  type ResponseHead,
  type ResponseReceiver,
  type StreamReceiver,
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
  protected readonly client: Http2Stream;
  protected readonly deps: CallDeps;
  protected readonly requestBuffer: RequestBuffer;
  /** The request's stream to the current member. */
  protected attempt: AttemptType | undefined;
  /** Members that were tried. */
  protected attempts = 0;
  /** The client has the head of the response. */
  protected hasHead = false;
  protected isOver = false;
  /** Received from the client, and not yet returned to its window. */
  protected owedBytes = 0;
  /** What the subclass keeps, besides the request buffer. */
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
    const { code, message } = etcdErrors.RequestTooManyRequests;
    // After any other code, upstream's clients would not resume a stream.
    this.fail(this.hasHead ? StatusCode.unavailable : code, message);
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

  /** The member can accept more data. */
  memberDrained(): void {
    this.requestBuffer.consume(this.owedBytes);
    this.owedBytes = 0;
  }

  /** The response begins. */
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

  /** A member serves connections in turn, and sheds the largest first. So heavy clients get one of their own. */
  protected get lane(): Lane {
    const { account } = this.client.memory;
    return account.bytes - account.idleBytes > callLimits.lightClientBytesMax ? "bulk" : "common";
  }

  /** Sends the request to a member, or waits for one. */
  protected abstract send(): void;

  /** After this time the client gets UNAVAILABLE, and retries on its own. */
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
  memberDrained(): void;
}

/** One attempt of a request: its stream to one member. */
export abstract class MemberAttempt<Owner extends ClientSide> implements ResponseReceiver {
  member!: Http2Stream;
  readonly upstream: Upstream;
  protected readonly relay: Owner;
  protected readonly deps: CallDeps;
  protected isOver = false;
  /** Received from the member, and not yet returned to its window. */
  #owedBytes = 0;

  constructor(relay: Owner, upstream: Upstream, deps: CallDeps) {
    this.relay = relay;
    this.upstream = upstream;
    this.deps = deps;
  }

  abstract onHead(head: ResponseHead, isLast: boolean): void;
  abstract onData(bytes: Buffer, start: number, end: number, isLast: boolean): void;
  abstract onReset(code: ErrorCode): void;

  onTrailers(): void {}

  onDrain(): void {
    this.relay.memberDrained();
  }

  /** The client reads again. */
  returnOwed(): void {
    const bytes = this.#owedBytes;
    this.#owedBytes = 0;
    this.member.consume(bytes);
  }

  cancel(): void {
    if (this.isOver) return;
    this.end();
    this.member.reset(ErrorCode.cancel);
  }

  /** These bytes were passed on. The member may send as many more, at once or when the client has read them. */
  protected passed(bytes: number, isClientDrained: boolean): void {
    if (isClientDrained) this.member.consume(bytes);
    else this.#owedBytes += bytes;
  }

  /** Nothing more is sent or received. */
  protected end(): void {
    this.isOver = true;
    this.#owedBytes = 0;
  }
}
