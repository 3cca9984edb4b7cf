import type { Clock, StatusCode } from "../../../platform/base/index.ts";
import { errorTrailers, StatusError } from "../../../wire/grpc/index.ts";
import type { Http2Stream, OutgoingHeaders, RequestHead } from "../../../wire/http2/index.ts";
import type { ClientSession, MemberPool, ProxiedMethod } from "../../core/index.ts";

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

/** etcd's v2 proxy returns HTTP 501 here, which corresponds to gRPC's UNIMPLEMENTED. */
export const readonlyText = "etcdproxy: this proxy is read-only (--proxy=readonly)";
