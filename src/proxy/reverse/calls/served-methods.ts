import { realMembersField } from "../../../client/light/index.ts";
import { type Logger, StatusCode } from "../../../platform/base/index.ts";
import { createGrpcServer, type ServerCall, unary } from "../../../wire/grpc/index.ts";
import type { OnInternalError, Peer, RequestHandler, RequestHead } from "../../../wire/http2/index.ts";
import { services } from "../../../wire/protobuf/index.ts";
import {
  type Caller,
  type ClientSession,
  callMember,
  encoded,
  keepAliveMethod,
  localClientField,
  methodAt,
  watchMethod,
} from "../../core/index.ts";
import { callLimits } from "../limits.ts";
import type { CallDeps } from "./call-deps.ts";
import { type HeaderForwarder, viaField } from "./headers.ts";

const { MemberList } = services["etcdserverpb.Cluster"];

export interface ServedMethodsDeps extends CallDeps {
  readonly logger: Logger;
  readonly onInternalError: OnInternalError;
  readonly headers: HeaderForwarder;
  /** See `ProxyOptions`. */
  readonly advertisedUrls: readonly string[];
}

/** These fields describe the client's stream, not those to members. */
const streamField = /^(grpc-(timeout|encoding|accept-encoding)|content-(type|length)|te|host|via)$/;

/** The methods whose messages the proxy reads: watches, renewals, and the member list if it advertises itself. */
export class ServedMethods {
  readonly handler: RequestHandler;
  readonly #isAdvertised: boolean;

  constructor(deps: ServedMethodsDeps, sessionOf: (peer: Peer) => ClientSession) {
    const { clock, logger, onInternalError, pool, headers, advertisedUrls: clientUrls } = deps;
    const identify = ({ metadata, peer }: ServerCall): Caller => {
      const passed = [...metadata.entries()].filter(([name]) => !streamField.test(name));
      if (headers.isLocalClient(metadata)) passed.push(localClientField);
      return { session: sessionOf(peer), metadata: [...passed, [viaField, headers.via(metadata.get(viaField))]] };
    };
    this.#isAdvertised = clientUrls.length > 0;
    this.handler = createGrpcServer({
      clock,
      logger,
      onInternalError,
      maxReceiveBytes: callLimits.bufferedMessageBytesMax,
      hooks: { onCallEnd: ({ code }) => deps.ended(code === StatusCode.unavailable ? code : undefined) },
    }).addService([
      watchMethod({ pool, identify, outlastsOutages: false }),
      keepAliveMethod({ pool, identify, intervalMs: 0 }),
      unary({ ...MemberList, request: encoded }, async (message, call) => {
        const request = { ...identify(call), path: call.path, memory: call.memory, message };
        const list = MemberList.response.decode(await callMember(pool, request));
        return {
          ...list,
          members: list.members.map((one) => (one.clientUrls.length > 0 ? { ...one, clientUrls } : one)),
        };
      }),
    ]);
  }

  has(head: RequestHead): boolean {
    if (head.path === MemberList.path) return this.#isAdvertised && head.get(realMembersField) === undefined;
    const { kind } = methodAt(head.path);
    return kind === "watch" || kind === "renewals";
  }
}
