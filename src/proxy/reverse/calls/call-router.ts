import { StatusCode } from "../../../platform/base/index.ts";
import { classifyCall, parseTimeoutMs } from "../../../wire/grpc/index.ts";
import type {
  Http2Stream,
  OutgoingHeaders,
  Peer,
  RequestHandler,
  RequestHead,
  StreamReceiver,
} from "../../../wire/http2/index.ts";
import type { ClientSession } from "../../core/index.ts";
import { loopText, methodAt, type ProxiedMethod } from "../../core/index.ts";
import { callLimits } from "../limits.ts";
import { type CallRequest, endCall, readonlyText } from "./call-deps.ts";
import { ForwardedCall } from "./forwarded-call.ts";
import { type HeaderForwarder, viaField } from "./headers.ts";
import { ReadCheck } from "./read-check.ts";
import { ServedMethods, type ServedMethodsDeps } from "./served-methods.ts";

interface RouterOptions extends ServedMethodsDeps {
  /** If true, writes are rejected. */
  readonly isReadonly: boolean;
  /** Handles requests that are not gRPC. */
  readonly onPlainRequest: RequestHandler["onRequest"];
}

const grpcContentType = /^application\/grpc(?:[+;].*)?$/i;
const discardingReceiver: StreamReceiver = { onData() {}, onTrailers() {}, onReset() {}, onDrain() {} };

type ParsedHeaders =
  | { readonly kind: "plain" }
  | { readonly kind: "served" }
  | { readonly kind: "refused"; readonly code: StatusCode; readonly message: string }
  | { readonly kind: "call"; readonly request: CallRequest; readonly isChecked: boolean };

class CachedHead {
  readonly reading: ParsedHeaders;

  constructor(reading: ParsedHeaders) {
    this.reading = reading;
  }
}

/** Routes each HTTP/2 request by its method. */
export class CallRouter implements RequestHandler {
  readonly #options: RouterOptions;
  readonly #served: ServedMethods;
  readonly #sessions = new WeakMap<Peer, ClientSession>();

  constructor(options: RouterOptions) {
    this.#options = options;
    this.#served = new ServedMethods(options, (peer) => this.#sessionOf(peer));
  }

  onRequest(stream: Http2Stream, head: RequestHead, isLast: boolean): StreamReceiver {
    if (!(head.reading instanceof CachedHead)) head.reading = new CachedHead(this.#read(head));
    const { reading } = head.reading as CachedHead;
    if (reading.kind === "plain") return this.#options.onPlainRequest(stream, head, isLast);
    if (reading.kind === "refused") return this.#refuse(stream, reading);
    if (reading.kind === "served") return this.#served.handler.onRequest(stream, head, isLast);
    const { kind, isEssential, refusal } = classifyCall(head.path);
    stream.memory.classify(kind);
    stream.memory.isEssential = isEssential;
    if (!stream.memory.tryGrow(callLimits.stateBytes)) return this.#refuse(stream, refusal);
    const { request } = reading;
    const session = request.method.needsLeader
      ? this.#options.pool.leaderSession()
      : this.#sessionOf(stream.peer, head.path);
    const start = { client: stream, request, session };
    if (reading.isChecked) return new ReadCheck(start, this.#options, isLast);
    return new ForwardedCall(start, this.#options, isLast);
  }

  #refuse(stream: Http2Stream, { code, message }: { code: StatusCode; message: string }): StreamReceiver {
    endCall(stream, { code, message, hasHead: false });
    this.#options.ended(code);
    return discardingReceiver;
  }

  /**
   * A connection that begins with maintenance is a tool's, and such connections are spread over the members. A backup
   * needs that to compare their hashes. A login may come first, and does not decide.
   */
  #sessionOf(peer: Peer, path = ""): ClientSession {
    const known = this.#sessions.get(peer);
    if (known !== undefined) return known;
    const session = path.startsWith("/etcdserverpb.Maintenance/")
      ? this.#options.pool.nextSession()
      : { member: undefined, revision: 0 };
    if (path !== "/etcdserverpb.Auth/Authenticate") this.#sessions.set(peer, session);
    return session;
  }

  #read(head: RequestHead): ParsedHeaders {
    const { headers, isReadonly } = this.#options;
    if (!grpcContentType.test(head.contentType)) return { kind: "plain" };
    if (headers.isLoop(head.get(viaField))) {
      return { kind: "refused", code: StatusCode.failedPrecondition, message: loopText };
    }
    if (head.method !== "POST") {
      // The request is rejected here, with grpc-go's message. A member would reset the stream, and after too many
      // resets it would close the connection, which other clients share.
      const message = `http2Server.operateHeaders parsed a :method field: ${head.method} which should be POST`;
      return { kind: "refused", code: StatusCode.internal, message };
    }
    const method = methodAt(head.path);
    if (isReadonly && (method.kind === "write" || method.kind === "renewals")) {
      return { kind: "refused", code: StatusCode.unimplemented, message: readonlyText };
    }
    if (this.#served.has(head)) return { kind: "served" };
    const timeout = head.get("grpc-timeout");
    return {
      kind: "call",
      request: new ParsedRequest(head, method, {
        timeoutMs: timeout === undefined ? undefined : parseTimeoutMs(timeout),
        headers,
      }),
      isChecked: isReadonly && method.kind === "depends",
    };
  }
}

class ParsedRequest implements CallRequest {
  readonly head: RequestHead;
  readonly method: ProxiedMethod;
  readonly timeoutMs: number | undefined;
  readonly #forwarder: HeaderForwarder;
  #plain: OutgoingHeaders | undefined;
  #secure: OutgoingHeaders | undefined;

  constructor(
    head: RequestHead,
    method: ProxiedMethod,
    options: { readonly timeoutMs: number | undefined; readonly headers: HeaderForwarder },
  ) {
    this.head = head;
    this.method = method;
    this.timeoutMs = options.timeoutMs;
    this.#forwarder = options.headers;
  }

  headers(isSecure: boolean): OutgoingHeaders {
    const known = isSecure ? this.#secure : this.#plain;
    if (known !== undefined) return known;
    const made = this.#forwarder.request(this.head, isSecure);
    if (isSecure) this.#secure = made;
    else this.#plain = made;
    return made;
  }
}
