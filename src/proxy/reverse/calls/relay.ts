// Common to all proxied requests: backpressure in both directions, and waiting when no member is available.
import { StatusCode } from "../../../platform/base/index.ts";
import {
  ErrorCode,
  type Http2Stream,
  type ResponseHead,
  type ResponseReceiver,
  type StreamReceiver,
} from "../../../wire/http2/index.ts";
import { callLimits } from "../limits.ts";
import { takesSingleRequest } from "../methods.ts";
import type { Upstream } from "../upstream/upstream.ts";
import {
  type CallDeps,
  type CallStart,
  endCall,
  formatNoMemberError,
  heldText,
  isWaitQueueFull,
  MemberWait,
  unfinishedText,
  waitQueueFullText,
} from "./call-deps.ts";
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
  #wait: MemberWait | undefined;

  constructor(start: CallStart, deps: CallDeps) {
    this.start = start;
    this.client = start.client;
    this.deps = deps;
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

  onTooManyUnfinished(): void {
    this.fail(StatusCode.resourceExhausted, unfinishedText);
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

  /** Such a client is served even when others have used up `HeldBytes`. */
  get hasLittleUnread(): boolean {
    return this.client.connectionQueuedBytes <= callLimits.freeUnreadBytes;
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
    this.attempt?.cancel();
    endCall(this.client, { code, message, hasHead: this.hasHead });
    this.deps.ended(code);
  }

  /** Sends the request to a member, or waits for one. */
  protected abstract send(): void;

  /** After this time the client gets UNAVAILABLE, and retries on its own. */
  protected waitForMember(leftMs: number): void {
    if (isWaitQueueFull(this.deps)) {
      this.fail(StatusCode.resourceExhausted, waitQueueFullText);
      return;
    }
    this.#wait = new MemberWait(this.deps, {
      tryAgain: () => this.send(),
      onTimeout: () => this.fail(StatusCode.unavailable, formatNoMemberError(this.deps)),
      leftMs,
    });
  }
}

/** The client side of a relay, as seen by the member side. */
interface ClientSide {
  readonly hasLittleUnread: boolean;
  memberDrained(): void;
  fail(code: StatusCode, message: string): void;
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
    this.deps.held.release(bytes);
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
    else if (this.deps.held.add(bytes)) this.#owedBytes += bytes;
    else if (this.relay.hasLittleUnread) this.member.consume(bytes);
    else this.relay.fail(StatusCode.resourceExhausted, heldText);
  }

  /** Nothing more is sent or received. */
  protected end(): void {
    this.isOver = true;
    this.deps.held.release(this.#owedBytes);
    this.#owedBytes = 0;
  }
}
