import { type MonotonicMs, StatusCode } from "../../../platform/base/index.ts";
import { ErrorCode, type ResponseHead } from "../../../wire/http2/index.ts";
import { callLimits } from "../limits.ts";
import type { Upstream } from "../upstream/upstream.ts";
import { type CallDeps, type CallStart, lostText } from "./call-deps.ts";
import { copyBytes } from "./copy-bytes.ts";
import { isFromLearner, responseHeaders, withTimeout } from "./headers.ts";
import { MemberAttempt, Relay } from "./relay.ts";

/**
 * A call of any kind, streamed in both directions. The request is buffered until a member responds. It is retried only
 * if it is a read, or if no member can have executed it.
 */
export class ForwardedCall extends Relay<Attempt> {
  /** The request so far; undefined once it cannot be sent again. */
  #kept: Buffer[] | undefined = [];
  #keptBytes = 0;
  #isWhole: boolean;
  /** Set when the request first has to wait. */
  #deadlineMs: MonotonicMs | undefined;

  constructor(start: CallStart, deps: CallDeps, isWhole: boolean) {
    super(start, deps);
    this.#isWhole = isWhole;
    this.send();
  }

  // Events from the client

  onRequestData(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    const length = end - start;
    this.#isWhole = isLast;
    if (this.#kept !== undefined) this.#keep(bytes, start, end);
    const member = this.attempt?.member;
    if (member !== undefined && copyBytes(member, bytes, start, end)) this.requestBuffer.consume(length);
    else this.owedBytes += length;
    if (isLast) member?.finish();
    this.#chargeKept();
  }

  // Events from the member

  override head(head: ResponseHead): void {
    this.#kept = undefined;
    this.#chargeKept();
    super.head(head);
  }

  override memberDrained(): void {
    super.memberDrained();
    this.#chargeKept();
  }

  /** Sends response bytes to the client. Returns false if the client's send queue is full. */
  pass(bytes: Buffer, start: number, end: number): boolean {
    return copyBytes(this.client, bytes, start, end);
  }

  ended(trailers: ResponseHead | undefined): void {
    this.isOver = true;
    this.client.finish(trailers && responseHeaders(trailers));
    this.deps.ended(undefined);
  }

  /** @param isUntouched - The member cannot have executed anything. */
  lost(isUntouched: boolean): void {
    this.attempt = undefined;
    if ((isUntouched || this.#isRead) && this.#isRepeatable) this.send();
    else this.fail(StatusCode.unavailable, lostText);
  }

  /** Whether to retry a read: this member is unavailable and another one is available. */
  canRetryElsewhere(upstream: Upstream): boolean {
    return this.#isRead && this.canResend(upstream);
  }

  /** Whether a request that this member has not executed can go to another one. */
  canResend(upstream: Upstream): boolean {
    return this.#isRepeatable && this.deps.pool.hasBetterThan(upstream);
  }

  get #isRead(): boolean {
    return this.start.request.method.kind === "read";
  }

  get #isRepeatable(): boolean {
    return this.#kept !== undefined && this.attempts < callLimits.attemptsMax;
  }

  /** Charges the bytes kept for a retry. `owedBytes` are excluded, because they are still charged as stream input. */
  #chargeKept(): void {
    this.holding.set(this.#kept === undefined ? 0 : Math.max(0, this.#keptBytes - this.owedBytes));
  }

  #keep(bytes: Buffer, start: number, end: number): void {
    this.#keptBytes += end - start;
    // While the call waits for a member, this is the only copy of the request, so the size limit does not apply.
    const isKept = this.#keptBytes <= callLimits.keptBytesMax || this.attempt === undefined;
    if (isKept) this.#kept!.push(bytes.subarray(start, end));
    else this.#kept = undefined;
  }

  protected send(): void {
    const { request, session } = this.start;
    const upstream = this.deps.pool.upstreamFor(session);
    const connection = upstream?.connection(this.lane);
    if (upstream === undefined || connection === undefined) {
      const timeoutMs = request.timeoutMs ?? Number.POSITIVE_INFINITY;
      this.#deadlineMs ??= this.deps.clock.monotonicMs() + timeoutMs;
      this.waitForMember(Math.min(callLimits.memberWaitMs, this.#leftMs()));
      return;
    }
    this.attempts++;
    const isBodyless = this.#isWhole && this.#keptBytes === 0;
    const all = request.headers(connection.peer.isEncrypted);
    const headers = this.#deadlineMs === undefined ? all : withTimeout(all, this.#leftMs());
    const attempt = new Attempt(this, upstream, this.deps);
    attempt.member = connection.request(headers, attempt, isBodyless);
    this.attempt = attempt;
    if (this.#keptBytes === 0) return;
    const { member } = attempt;
    if (member.sendPieces(this.#kept ?? [])) this.memberDrained();
    if (this.#keptBytes > callLimits.keptBytesMax) this.#kept = undefined;
    if (this.#isWhole) member.finish();
  }

  #leftMs(): number {
    return this.#deadlineMs! - this.deps.clock.monotonicMs();
  }
}

class Attempt extends MemberAttempt<ForwardedCall> {
  #hasHead = false;

  onHead(head: ResponseHead, isLast: boolean): void {
    if (!isLast) {
      this.#hasHead = true;
      this.relay.head(head);
      return;
    }
    const isRejection = !this.#hasHead && head.get("grpc-status") === "14";
    this.end();
    if (!this.#hasHead && isFromLearner(head) && this.relay.canResend(this.upstream)) {
      this.upstream.markLearner();
      this.relay.lost(true);
    } else if (isRejection && this.relay.canRetryElsewhere(this.upstream)) this.relay.lost(false);
    else this.relay.ended(head);
  }

  onData(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    this.passed(end - start, this.relay.pass(bytes, start, end));
    if (!isLast || this.isOver) return;
    this.end();
    this.relay.ended(undefined);
  }

  onReset(code: ErrorCode): void {
    if (this.isOver) return;
    this.end();
    this.relay.lost(code === ErrorCode.refusedStream && !this.#hasHead);
  }
}
