import { type ConnectionUse, decideRetry } from "../../../client/policy/index.ts";
import { Holding, type MonotonicMs, StatusCode } from "../../../platform/base/index.ts";
import { classifyCall } from "../../../wire/grpc/index.ts";
import {
  ErrorCode,
  type Http2Stream,
  type OutgoingHeaders,
  type ResponseHead,
  type ResponseReceiver,
  type StreamReceiver,
  WindowTuner,
} from "../../../wire/http2/index.ts";
import {
  chooseLane,
  lostText,
  type Member,
  type MemberLink,
  memberLimits,
  noteRevision,
  prefixBytes,
  readRevision,
  takesSingleRequest,
} from "../../core/index.ts";
import { callLimits } from "../limits.ts";
import { type CallDeps, type CallStart, endCall } from "./call-deps.ts";
import { copyBytes } from "./copy-bytes.ts";
import { isFromLearner, responseHeaders, withClientAddress, withTimeout } from "./headers.ts";
import { findSingleMessage, RequestBuffer, type RequestSink } from "./request-buffer.ts";

/**
 * A call that passes without being decoded, with backpressure in both directions. The request is buffered until a
 * member responds, so that it can be retried.
 */
export class ForwardedCall implements StreamReceiver, RequestSink {
  readonly client: Http2Stream;
  /** The size of the request so far. */
  requestBytes = 0;
  /** Whether the response headers were sent to the client. */
  hasHead = false;
  readonly #start: CallStart;
  readonly #deps: CallDeps;
  readonly #startMs: MonotonicMs;
  readonly #requestBuffer: RequestBuffer;
  readonly #holding: Holding;
  /** The request so far; undefined once it cannot be sent again. */
  #kept: Buffer[] | undefined = [];
  /** The bytes received from the client that were not yet returned to its flow control window. */
  #owedBytes = 0;
  #attempt: Attempt | undefined;
  #attempts = 0;
  #stopWaiting: (() => void) | undefined;
  #isWhole: boolean;
  #hasMoved = false;
  #isOver = false;

  constructor(start: CallStart, deps: CallDeps, isWhole: boolean) {
    this.client = start.client;
    this.#start = start;
    this.#deps = deps;
    this.#startMs = deps.clock.monotonicMs();
    this.#isWhole = isWhole;
    this.#holding = new Holding(start.client.memory);
    this.#requestBuffer = new RequestBuffer(start.client, this, {
      isSingle: takesSingleRequest(start.request.head.path),
    });
    this.#acquire();
  }

  // Events from the client

  onData(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    this.#requestBuffer.push(bytes, start, end, isLast);
  }

  /** gRPC requests have no trailers: they end like a body. */
  onTrailers(): void {
    this.#requestBuffer.push(Buffer.alloc(0), 0, 0, true);
  }

  onRequestData(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    const member = this.#attempt?.member;
    this.#isWhole = isLast;
    this.requestBytes += end - start;
    // While the call waits for a member, this is the only copy of the request, so the size limit does not apply.
    if (this.requestBytes > callLimits.keptBytesMax && member !== undefined) this.#kept = undefined;
    this.#kept?.push(bytes.subarray(start, end));
    if (member !== undefined && copyBytes(member, bytes, start, end)) this.#requestBuffer.consume(end - start);
    else this.#owedBytes += end - start;
    if (isLast) member?.finish();
    this.#chargeKept();
  }

  /** The member has not seen the message, so the client may send it again. */
  onNoMemory(): void {
    const { code, message } = classifyCall(this.#start.request.head.path).refusal;
    this.#fail(code, message);
  }

  onReset(): void {
    this.#end(undefined);
  }

  onDrain(): void {
    this.#attempt?.returnOwed();
  }

  // Events from the member

  head(head: ResponseHead): void {
    this.#kept = undefined;
    this.#chargeKept();
    this.hasHead = true;
    this.client.sendHeaders(responseHeaders(head));
  }

  /** Gets the first bytes of the response. */
  noteStart(start: Buffer, member: Member): void {
    const { request, session } = this.#start;
    if (request.method.hasRevision) noteRevision(readRevision(start, prefixBytes), session, member);
  }

  /** Reopens the client's flow control window. */
  memberDrained(): void {
    this.#requestBuffer.consume(this.#owedBytes);
    this.#owedBytes = 0;
    this.#chargeKept();
  }

  ended(trailers: ResponseHead | undefined, member: Member): void {
    if (!this.hasHead && trailers !== undefined) {
      const isLearner = isFromLearner(trailers);
      if (isLearner) member.markLearner();
      const hasLeft =
        (isLearner || trailers.get("grpc-status") === "14") && this.#deps.pool.leave(this.#start.session, member);
      if (hasLeft && this.#retry(isLearner)) return;
    }
    this.#end(undefined);
    this.client.finish(trailers && responseHeaders(trailers));
  }

  lost(cause: "unsent" | "lost" | "stalled"): void {
    this.#hasMoved ||= cause === "stalled";
    if (!this.#retry(cause === "unsent")) this.#fail(StatusCode.unavailable, lostText);
  }

  #retry(isUnprocessed: boolean): boolean {
    if (this.#kept === undefined || this.#attempts >= memberLimits.attemptsMax) return false;
    const request = this.#isWhole ? findSingleMessage(Buffer.concat(this.#kept)) : undefined;
    const failure = isUnprocessed ? "unprocessed" : "unavailable";
    if (!decideRetry(this.#start.request.method, { failure, isRelayed: true, request })) return false;
    this.#attempt = undefined;
    this.#acquire();
    return true;
  }

  /** Charges the bytes kept for a retry. Owed bytes are excluded, because they are still charged as stream input. */
  #chargeKept(): void {
    this.#holding.set(this.#kept === undefined ? 0 : Math.max(0, this.requestBytes - this.#owedBytes));
  }

  #acquire(): void {
    const { pool, clock } = this.#deps;
    const { request, session } = this.#start;
    const lane = chooseLane(this.client.memory);
    const { method } = request;
    const member = this.#attempts === 0 && method.use.kind === "call" ? pool.chooseMember(session) : undefined;
    const ready = member !== undefined && member.revision >= session.revision ? member.dialer.link(lane) : undefined;
    if (ready !== undefined) {
      this.#send(ready, request.headers(ready.connection.peer.isEncrypted));
      return;
    }
    const leftMs = (): number => this.#startMs + (request.timeoutMs ?? Number.POSITIVE_INFINITY) - clock.monotonicMs();
    const waitMs = Math.max(0, Math.min(memberLimits.memberWaitMs, leftMs()));
    this.#stopWaiting = pool.acquire({ session, lane, method, waitMs }, (link, limit) => {
      if (link === undefined) this.#fail(StatusCode.unavailable, limit ?? pool.formatNoMemberError());
      else this.#send(link, withTimeout(request.headers(link.connection.peer.isEncrypted), leftMs()));
    });
  }

  #send(link: MemberLink, shared: OutgoingHeaders): void {
    const headers = withClientAddress(shared, this.client.peer.remoteAddress);
    // A call moves only once, because it may itself be what stalls the members.
    const use = this.#hasMoved ? movedUse : this.#start.request.method.use;
    this.#attempts++;
    this.#attempt = new Attempt(this, link, { headers, use, isBodyless: this.#isWhole && this.requestBytes === 0 });
    if (this.requestBytes === 0) return;
    const { member } = this.#attempt;
    if (member.sendPieces(this.#kept!)) this.memberDrained();
    if (this.requestBytes > callLimits.keptBytesMax) this.#kept = undefined;
    if (this.#isWhole) member.finish();
  }

  #fail(code: StatusCode, message: string): void {
    if (this.#isOver) return;
    this.#end(code);
    endCall(this.client, { code, message, hasHead: this.hasHead });
  }

  #end(status: StatusCode | undefined): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#stopWaiting?.();
    this.#attempt?.close();
    this.#deps.ended(status);
  }
}

/** The revision is within this many bytes of the start of a response. */
const headerBytesMax = 64;
const noBytes = Buffer.alloc(0);

type Use = Pick<ConnectionUse, "kind" | "onStall" | "isCandidate">;
const movedUse: Use = { kind: "call", onStall: "wait" };

/** One attempt of a call: its stream to one member. */
class Attempt implements ResponseReceiver, ConnectionUse {
  readonly member: Http2Stream;
  kind: Use["kind"];
  onStall: Use["onStall"];
  readonly isCandidate: Use["isCandidate"];
  readonly #call: ForwardedCall;
  readonly #link: MemberLink;
  readonly #startMs: MonotonicMs;
  readonly #release: () => void;
  /** The bytes received from the member that were not yet returned to its flow control window. */
  #owedBytes = 0;
  #window: WindowTuner | undefined;
  /** The response so far, until it is known to include the revision. */
  #start: Buffer | undefined = noBytes;

  constructor(
    call: ForwardedCall,
    link: MemberLink,
    request: { headers: OutgoingHeaders; use: Use; isBodyless: boolean },
  ) {
    this.#call = call;
    this.#link = link;
    this.#startMs = link.deps.clock.monotonicMs();
    this.kind = request.use.kind;
    this.onStall = request.use.onStall;
    this.isCandidate = request.use.isCandidate;
    this.member = link.connection.request(request.headers, this, request.isBodyless);
    this.#release = link.use(this);
  }

  get requestBytes(): number {
    return this.#call.requestBytes;
  }

  onHead(head: ResponseHead, isLast: boolean): void {
    if (isLast) {
      this.#release();
      this.#call.ended(head, this.#link.member);
      return;
    }
    // From now on the client sets the pace, and the call cannot be repeated.
    if (this.onStall !== "wait") {
      this.kind = "stream";
      this.onStall = "fail";
    }
    this.#call.head(head);
  }

  onData(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    const { client } = this.#call;
    if (this.#start !== undefined) this.#readStart(bytes.subarray(start, end));
    this.#window ??= new WindowTuner(this.member, {
      memory: client.memory,
      roundTripMs: this.#link.deps.clock.monotonicMs() - this.#startMs,
    });
    if (copyBytes(client, bytes, start, end)) this.#window.consume(end - start);
    else this.#owedBytes += end - start;
    if (isLast) this.#call.ended(undefined, this.#link.member);
  }

  onReset(code: ErrorCode): void {
    this.#release();
    this.#call.lost(code === ErrorCode.refusedStream ? "unsent" : "lost");
  }

  onTrailers(): void {}

  onDrain(): void {
    this.#call.memberDrained();
  }

  /** Reopens the member's flow control window when the client has caught up. */
  returnOwed(): void {
    const bytes = this.#owedBytes;
    this.#owedBytes = 0;
    if (!this.member.isClosed) this.#window?.consume(bytes);
  }

  /** A frame may end anywhere, so this collects the bytes that the response header can take. */
  #readStart(bytes: Buffer): void {
    const start = this.#start!.length === 0 ? bytes : Buffer.concat([this.#start!, bytes]);
    this.#start = start.length < headerBytesMax ? start : undefined;
    this.#call.noteStart(start, this.#link.member);
  }

  /** Implements `ConnectionUse`. */
  cancel(): void {
    this.close();
    this.#call.lost("stalled");
  }

  close(): void {
    this.#release();
    this.member.reset(ErrorCode.cancel);
  }
}
