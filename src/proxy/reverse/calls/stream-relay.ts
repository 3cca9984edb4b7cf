import { type MonotonicMs, StatusCode } from "../../../platform/base/index.ts";
import type { ResponseHead } from "../../../wire/http2/index.ts";
import { callLimits } from "../limits.ts";
import type { History } from "../members/member-pool.ts";
import type { Lane, Movable, Upstream } from "../upstream/upstream.ts";
import { type CallDeps, type CallStart, lostText } from "./call-deps.ts";
import { copyBytes } from "./copy-bytes.ts";
import { isFromLearner, responseHeaders } from "./headers.ts";
import { type MessageSink, MessageSplitter, prefixBytes } from "./message-splitter.ts";
import { MemberAttempt, Relay } from "./relay.ts";

/** Extra messages, with gRPC prefixes, that the relay sends in addition to forwarding the member's message. */
export interface Interjection {
  readonly toClient: Buffer;
  readonly toMember: Buffer;
}

/** Tracks enough of a stream to resume it on another member. Messages are `bytes[start..end)`, without their prefix. */
export interface StreamTracker {
  /** The memory that the tracked state occupies. */
  readonly heldBytes: number;
  /** The lane that the stream needs now. If it is undefined, the lane is chosen as for any other call. */
  readonly lane: Lane | undefined;
  /** Called for each message from the client. */
  onClientMessage(bytes: Buffer, start: number, end: number): void;
  /**
   * Called for each message from the member. "drop": do not forward it. "broken": the stream cannot continue on this
   * member.
   */
  onMemberMessage(bytes: Buffer, start: number, end: number): "pass" | "drop" | "broken" | Interjection;
  /** Called when the stream ends without being resumed. Its revisions belong to `history`. */
  interrupted?(history: History): void;
  /** Called for each piece of a message that is too long to be tracked. */
  missed(): void;
  /** Returns the framed messages that recreate the stream's state on another member, or undefined if it cannot. */
  restore(): readonly Buffer[] | undefined;
  /** The cluster was restored or recovered. @returns messages for the client, with prefixes */
  rewind(revision: number): readonly Buffer[];
  /** A progress request, with its prefix; undefined if none is needed. */
  requestProgress(): Buffer | undefined;
}

/** A stream that resumes on another member when its member fails, leaves, or loses contact with the cluster. */
export class StreamRelay extends Relay<UpstreamStream> implements Movable, MessageSink {
  readonly #follower: StreamTracker;
  readonly #fromClient = new MessageSplitter(this);
  #history = this.deps.pool.history;
  #isWhole: boolean;
  #lane: Lane | undefined;
  #waitEndMs: MonotonicMs | undefined;

  constructor(
    start: CallStart,
    deps: CallDeps,
    { follower, isWhole }: { readonly follower: StreamTracker; readonly isWhole: boolean },
  ) {
    super(start, deps);
    this.#follower = follower;
    this.#isWhole = isWhole;
    this.send();
  }

  // Events from the client

  onRequestData(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    this.#isWhole = isLast;
    this.owedBytes += end - start;
    this.#fromClient.push(bytes, start, end);
    if (this.attempt?.isDrained === true) this.memberDrained();
    if (isLast) this.attempt?.member.finish();
    this.chargeState();
    if (this.#follower.lane !== this.#lane) this.#changeLane();
  }

  /** Moves the stream to the lane that its tracker wants, unless the stream cannot be resumed. */
  #changeLane(): void {
    const upstreamStream = this.attempt;
    if (upstreamStream === undefined || upstreamStream.isMidPiece || this.#fromClient.isMidPiece) return;
    this.#lane = this.#follower.lane;
    if (this.isOver || this.#follower.restore() === undefined) return;
    upstreamStream.cancel();
    this.lost();
  }

  chargeState(): void {
    this.holding.set(this.#follower.heldBytes + this.#fromClient.heldBytes + (this.attempt?.heldBytes ?? 0));
  }

  onMessage(bytes: Buffer, start: number, end: number): void {
    this.#follower.onClientMessage(bytes, start + prefixBytes, end);
    this.#toMember(bytes, start, end);
  }

  onPiece(bytes: Buffer, start: number, end: number): void {
    this.#follower.missed();
    this.#toMember(bytes, start, end);
  }

  // Implementation of `Movable`

  move(): void {
    const upstreamStream = this.attempt;
    if (upstreamStream === undefined || upstreamStream.isMidPiece) return;
    if (this.isOver || !this.deps.pool.hasBetterThan(upstreamStream.upstream)) return;
    upstreamStream.cancel();
    this.lost();
  }

  refreshPosition(): void {
    const upstreamStream = this.attempt;
    if (upstreamStream === undefined || !upstreamStream.isDrained || this.#fromClient.isMidPiece) return;
    const progressRequest = this.#follower.requestProgress();
    if (progressRequest !== undefined) upstreamStream.isDrained = upstreamStream.member.sendPieces([progressRequest]);
  }

  // Events from the member

  /** Handles a complete message from the member. Returns false if the client's send queue is full. */
  message(bytes: Buffer, start: number, end: number): boolean {
    this.attempts = 0;
    const verdict = this.#follower.onMemberMessage(bytes, start + prefixBytes, end);
    if (verdict === "pass") return copyBytes(this.client, bytes, start, end);
    if (verdict === "broken") this.fail(StatusCode.unavailable, lostText);
    if (typeof verdict === "string") return true;
    const { toClient, toMember } = verdict;
    if (!this.#isWhole) this.#toMember(toMember, 0, toMember.length);
    copyBytes(this.client, bytes, start, end);
    return copyBytes(this.client, toClient, 0, toClient.length);
  }

  override fail(code: StatusCode, message: string): void {
    if (!this.isOver) this.#follower.interrupted?.(this.#history);
    super.fail(code, message);
  }

  piece(bytes: Buffer, start: number, end: number): boolean {
    this.#follower.missed();
    return copyBytes(this.client, bytes, start, end);
  }

  /** The member has ended the stream. */
  ended(trailers: ResponseHead, upstream: Upstream): void {
    const status = trailers.get("grpc-status");
    const isLearner = isFromLearner(trailers);
    const isPassing = status === "14" || status === "1" || isLearner;
    if (isPassing && this.deps.pool.hasBetterThan(upstream)) {
      if (isLearner) upstream.markLearner();
      this.lost();
      return;
    }
    if (isPassing) this.#follower.interrupted?.(this.#history);
    this.isOver = true;
    this.client.finish(
      this.hasHead && trailers.status > 0
        ? trailers.fields.map(({ name, value }) => [name, value] as const)
        : responseHeaders(trailers),
    );
    this.deps.ended(undefined);
  }

  /** Resumes the stream after it has lost its member, or fails it if that is not possible. */
  lost(): void {
    this.attempt = undefined;
    if (this.isOver) return;
    if (this.#fromClient.isMidPiece || this.attempts >= callLimits.attemptsMax) {
      this.fail(StatusCode.unavailable, lostText);
    } else this.send();
  }

  left(upstream: Upstream): void {
    upstream.movables.delete(this);
  }

  #toMember(bytes: Buffer, start: number, end: number): void {
    const upstreamStream = this.attempt;
    if (upstreamStream !== undefined) upstreamStream.isDrained = copyBytes(upstreamStream.member, bytes, start, end);
  }

  protected send(): void {
    const upstream = this.deps.pool.upstreamFor(this.start.session);
    this.#lane = this.#follower.lane;
    const connection = upstream?.connection(this.#lane ?? this.lane);
    if (upstream === undefined || connection === undefined) {
      const nowMs = this.deps.clock.monotonicMs();
      this.#waitEndMs ??= nowMs + callLimits.memberWaitMs;
      this.waitForMember(this.#waitEndMs - nowMs);
      return;
    }
    const { history } = this.deps.pool;
    if (history !== this.#history) {
      this.#history = history;
      for (const message of this.#follower.rewind(history.revision)) copyBytes(this.client, message, 0, message.length);
    }
    const restored = this.#follower.restore();
    if (restored === undefined) {
      this.fail(StatusCode.unavailable, lostText);
      return;
    }
    this.attempts++;
    this.#waitEndMs = undefined;
    const upstreamStream = new UpstreamStream(this, upstream, this.deps);
    const headers = this.start.request.headers(connection.peer.isEncrypted);
    upstreamStream.member = connection.request(headers, upstreamStream, false);
    this.attempt = upstreamStream;
    upstream.movables.add(this);
    if (restored.length > 0) upstreamStream.isDrained = upstreamStream.member.sendPieces(restored);
    if (upstreamStream.isDrained) this.memberDrained();
    if (this.#isWhole) upstreamStream.member.finish();
  }
}

/**
 * The stream from a `StreamRelay` to its current member. It splits the response into messages, so that the client
 * gets only complete ones, except for messages that are too long to be tracked.
 */
class UpstreamStream extends MemberAttempt<StreamRelay> implements MessageSink {
  /** Whether the send queue to the member has room. */
  isDrained = true;
  readonly #splitter = new MessageSplitter(this);
  #isClientDrained = true;

  /** Whether the client has only a part of a message. */
  get isMidPiece(): boolean {
    return this.#splitter.isMidPiece;
  }

  get heldBytes(): number {
    return this.#splitter.heldBytes + this.member.queuedBytes;
  }

  onHead(head: ResponseHead, isLast: boolean): void {
    if (this.isOver) return;
    if (!isLast) {
      this.relay.head(head);
      return;
    }
    this.end();
    this.relay.ended(head, this.upstream);
  }

  onData(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    if (this.isOver) return;
    this.#splitter.push(bytes, start, end);
    if (this.isOver) return;
    this.passed(end - start, this.#isClientDrained);
    this.relay.chargeState();
    if (isLast) this.onReset();
  }

  onMessage(bytes: Buffer, start: number, end: number): void {
    if (!this.isOver) this.#isClientDrained = this.relay.message(bytes, start, end);
  }

  onPiece(bytes: Buffer, start: number, end: number): void {
    if (!this.isOver) this.#isClientDrained = this.relay.piece(bytes, start, end);
  }

  onReset(): void {
    if (this.isOver) return;
    this.end();
    if (this.isMidPiece) this.relay.fail(StatusCode.unavailable, lostText);
    else this.relay.lost();
  }

  override onDrain(): void {
    this.isDrained = true;
    super.onDrain();
  }

  override returnOwed(): void {
    this.#isClientDrained = true;
    super.returnOwed();
  }

  protected override end(): void {
    super.end();
    this.relay.left(this.upstream);
  }
}
