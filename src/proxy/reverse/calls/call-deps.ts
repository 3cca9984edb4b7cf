import type { Clock, StatusCode, Timer } from "../../../platform/base/index.ts";
import { errorTrailers, StatusError } from "../../../wire/grpc/index.ts";
import type { Http2Stream, OutgoingHeaders, RequestHead } from "../../../wire/http2/index.ts";
import type { ClientSession, MemberPool } from "../members/member-pool.ts";
import type { ProxiedMethod } from "../methods.ts";

/** Dependencies shared by all calls. */
export interface CallDeps {
  readonly clock: Clock;
  readonly pool: MemberPool;
  /** Called once when a call ends. `status` is set only if the proxy ended it, rather than a member or the client. */
  ended(status: StatusCode | undefined): void;
}

/** Parsed request headers, shared by all requests with equal headers. */
export interface CallRequest {
  readonly head: RequestHead;
  readonly method: ProxiedMethod;
  readonly timeoutMs: number | undefined;
  /** The headers to send to a member, with or without TLS. */
  headers(isSecure: boolean): OutgoingHeaders;
}

export interface CallStart {
  readonly client: Http2Stream;
  readonly request: CallRequest;
  readonly session: ClientSession;
}

/** Ends a call on behalf of the members. @param hasHead whether the client has the response's head already */
export function endCall(
  client: Http2Stream,
  { code, message, hasHead }: { code: StatusCode; message: string; hasHead: boolean },
): void {
  client.finish(errorTrailers(new StatusError(code, message), [], !hasHead));
}

/** A request that waits until a member can serve it. */
export class MemberWait {
  readonly #stopWaiting: () => void;
  readonly #timer: Timer;

  /** Calls `tryAgain` once there may be a member, or `onTimeout` after `leftMs`. */
  constructor(
    { clock, pool }: CallDeps,
    { tryAgain, onTimeout, leftMs }: { tryAgain(): void; onTimeout(): void; leftMs: number },
  ) {
    this.#timer = clock.after(leftMs, () => {
      this.#stopWaiting();
      onTimeout();
    });
    this.#stopWaiting = pool.wait(() => {
      this.#timer.cancel();
      tryAgain();
    });
  }

  cancel(): void {
    this.#timer.cancel();
    this.#stopWaiting();
  }
}

/** The error message for clients when no member is available. */
export function formatNoMemberError({ pool }: CallDeps): string {
  const members = pool.upstreams.map(({ url, failure, health }) => {
    return `${url}: ${failure === "" ? health : failure}`;
  });
  return `etcdproxy: no member can be reached (${members.length === 0 ? "none is known" : members.join("; ")})`;
}

export const lostText = "etcdproxy: the connection to the member was lost";
/** etcd's v2 proxy returns HTTP 501 here, which corresponds to gRPC's UNIMPLEMENTED. */
export const readonlyText = "etcdproxy: this proxy is read-only (--proxy=readonly)";
