import { formatTimeout } from "../../../client/light/index.ts";
import { decideRetry, isRepeatable } from "../../../client/policy/index.ts";
import { etcdErrors, type MonotonicMs, type Reservation, type Timer } from "../../../platform/base/index.ts";
import { type LargeMessage, StatusCode, StatusError } from "../../../wire/grpc/index.ts";
import { memberLimits } from "../limits.ts";
import type { Member } from "../members/member.ts";
import { chooseLane, type MemberLink } from "../members/member-link.ts";
import type { ClientSession, MemberPool } from "../members/member-pool.ts";
import type { Caller } from "./caller.ts";
import { MemberStream, type StreamFailure } from "./member-stream.ts";
import { methodAt } from "./methods.ts";

export interface MemberRequest extends Caller {
  readonly path: string;
  readonly message: Buffer;
  /** Charged for the responses. Closing it cancels the call. */
  readonly memory: Reservation;
  /** The call continues for other clients after `memory` is closed. */
  readonly isShared?: boolean;
  readonly timeoutMs?: number | undefined;
  /** A longer response is passed on as it arrives, and any large one if memory is short. @default none is */
  readonly wholeBytesMax?: number | undefined;
  readonly receiveBytesMax?: number | undefined;
  /** Makes the call fail with this message as soon as no member accepts a connection, instead of waiting for one. */
  readonly formatUnreachable?: () => string;
}

interface ResponseSink {
  onMessage(message: Buffer | LargeMessage): void;
  onEnd(error: StatusError | undefined): void;
}

/** A call with one request. Until its first response, it is repeated at another member if that is safe. */
export class MemberCall {
  readonly #pool: MemberPool;
  readonly #request: MemberRequest;
  readonly #sink: ResponseSink;
  readonly #session: ClientSession;
  readonly #deadline: { readonly atMs: MonotonicMs; readonly timer: Timer } | undefined;
  readonly #detach: (() => void) | undefined;
  #stopWaiting: (() => void) | undefined;
  #stream: MemberStream | undefined;
  #attempts = 0;
  #hasMoved = false;
  #hasResponse = false;

  constructor(pool: MemberPool, request: MemberRequest, sink: ResponseSink) {
    const { path, memory, timeoutMs, isShared } = request;
    this.#pool = pool;
    this.#request = request;
    this.#sink = sink;
    this.#session = methodAt(path).needsLeader ? pool.leaderSession() : request.session;
    if (timeoutMs !== undefined) {
      const expire = (): void => this.#end({ code: StatusCode.deadlineExceeded, message: "context deadline exceeded" });
      this.#deadline = { atMs: pool.clock.monotonicMs() + timeoutMs, timer: pool.clock.after(timeoutMs, expire) };
    }
    if (isShared !== true) this.#detach = memory.onceClosed(() => this.cancel());
    this.#acquire();
  }

  setPaused(isPaused: boolean): void {
    this.#stream?.setPaused(isPaused);
  }

  cancel(): void {
    this.#end({ code: StatusCode.cancelled, message: "context canceled" });
  }

  #acquire(): void {
    const { path, memory, formatUnreachable } = this.#request;
    const method = methodAt(path);
    const lane = chooseLane(memory, method.kind === "renewals");
    const request = { session: this.#session, lane, method, failsFast: formatUnreachable !== undefined };
    this.#stopWaiting = this.#pool.acquire(request, (link, limit) => {
      if (link !== undefined) return this.#send(link);
      const message = limit ?? formatUnreachable?.() ?? this.#pool.formatNoMemberError();
      this.#end({ code: StatusCode.unavailable, message });
    });
  }

  #send(link: MemberLink): void {
    const {
      path,
      message,
      metadata,
      memory,
      receiveBytesMax,
      wholeBytesMax = Number.POSITIVE_INFINITY,
    } = this.#request;
    const { use, kind } = methodAt(path);
    const leftMs = this.#deadline && this.#deadline.atMs - this.#pool.clock.monotonicMs();
    // A call moves only once, because it may itself be what stalls the members.
    const onStall = this.#hasMoved && kind !== "renewals" && kind !== "watch" ? "wait" : use.onStall;
    const deliver = (response: Buffer | LargeMessage): void => {
      this.#hasResponse = true;
      this.#sink.onMessage(response);
    };
    const stream: MemberStream = new MemberStream(link, {
      path,
      session: this.#session,
      metadata: leftMs === undefined ? metadata : [...metadata, ["grpc-timeout", formatTimeout(leftMs)]],
      memory,
      use: { ...use, onStall, requestBytes: message.length },
      wholeBytesMax,
      receiveBytesMax,
      onMessage: deliver,
      onLarge: (head) => {
        if (wholeBytesMax === Number.POSITIVE_INFINITY) stream.readLarge(head);
        else deliver(stream.passLarge(head));
      },
      onEnd: (failure) => {
        this.#hasMoved ||= failure?.kind === "stalled";
        if (failure !== undefined && this.#mayRetry(failure, link.member)) this.#acquire();
        // A write has been applied by now. "Too many requests" would invite a retry; a timeout leaves the outcome open.
        else this.#end(failure?.kind === "no memory" && !isRepeatable(path) ? etcdErrors.Timeout : failure);
      },
    });
    this.#stream = stream;
    stream.send(message);
    // Upstream's proxy ends a watch whose requests have ended.
    if (kind !== "watch") stream.finish();
  }

  #mayRetry({ kind, code, message }: StreamFailure, member: Member): boolean {
    const { path, message: request } = this.#request;
    const isFromLearner = message === etcdErrors.NotSupportedForLearner.message;
    // A full disk or damaged data may affect only this member, so the client's next call goes elsewhere.
    const mayBeLocal =
      code === StatusCode.unavailable || code === StatusCode.dataLoss || message === etcdErrors.NoSpace.message;
    const hasLeft = kind === "status" && (mayBeLocal || isFromLearner) && this.#pool.leave(this.#session, member);
    if (++this.#attempts >= memberLimits.attemptsMax || (kind === "status" && !hasLeft)) return false;
    const failure =
      kind === "unsent" || isFromLearner ? "unprocessed" : code === StatusCode.unavailable ? "unavailable" : "final";
    return decideRetry(methodAt(path), { failure, isRelayed: true, hasResponse: this.#hasResponse, request });
  }

  #end(status: { readonly code: StatusCode; readonly message: string } | undefined): void {
    this.#deadline?.timer.cancel();
    this.#detach?.();
    this.#stopWaiting?.();
    this.#stream?.cancel();
    this.#sink.onEnd(status && new StatusError(status.code, status.message));
  }
}

/** Makes a call with one response. @throws {StatusError} */
export function callMember(pool: MemberPool, request: MemberRequest & { wholeBytesMax?: undefined }): Promise<Buffer>;
export function callMember(pool: MemberPool, request: MemberRequest): Promise<Buffer | LargeMessage>;
export function callMember(pool: MemberPool, request: MemberRequest): Promise<Buffer | LargeMessage> {
  return new Promise((resolve, reject) => {
    let response: Buffer | LargeMessage | undefined;
    new MemberCall(pool, request, {
      onMessage(message) {
        response = message;
        if (!Buffer.isBuffer(message)) resolve(message);
      },
      onEnd(error) {
        if (response !== undefined) resolve(response);
        else
          reject(error ?? new StatusError(StatusCode.internal, "cardinality violation: received no response message"));
      },
    });
  });
}
