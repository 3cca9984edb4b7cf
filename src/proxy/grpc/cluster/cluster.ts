import { randomBytes } from "node:crypto";
import {
  type CallOptions,
  ClientError,
  type ClientOptions,
  type ClientSettings,
  dialSocket,
  formatDialError,
  type Metadata,
  parseEndpoint,
  resolveClientSettings,
  type TlsMaterial,
  TokenSource,
  tlsFor,
} from "../../../client/light/index.ts";
import {
  apiVersion,
  type Clock,
  type Logger,
  type Reservation,
  unlimitedReservation,
} from "../../../platform/base/index.ts";
import { type LargeMessage, type ServerCall, StatusCode, StatusError } from "../../../wire/grpc/index.ts";
import { logInternalErrors } from "../../../wire/http2/index.ts";
import { etcdserverpb, type MethodDescriptor, services } from "../../../wire/protobuf/index.ts";
import {
  type Caller,
  type ClientSession,
  callMember,
  listCredentials,
  MemberCall,
  type MemberDeps,
  MemberPool,
  type MemberRequest,
  memberHttp2Limits,
  memberLimits,
  streamLimits,
} from "../../core/index.ts";
import { proxyLimits } from "../limits.ts";

const { Range } = services["etcdserverpb.KV"];
const { Watch } = services["etcdserverpb.Watch"];
const { Authenticate } = services["etcdserverpb.Auth"];

interface ClusterDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Callers are told why no member is reachable. Upstream's clients would not retry such an error. */
  readonly reportsDialErrors?: boolean;
  /** For these two, see `MemberDeps`. */
  readonly hidesCertificate?: boolean;
  readonly readTimeoutMs?: number;
  /** The size of the clients' memory budget. */
  readonly budgetBytes?: number;
  /** Replaces the network and the randomness, for simulations. */
  readonly injected?: Pick<MemberDeps, "dial" | "fraction" | "via" | "onInternalError">;
}

export interface ForwardOptions extends Pick<CallOptions, "metadata" | "timeoutMs"> {
  /** The reservation of the client's call. It is absent for the proxy's own calls. */
  readonly memory?: Reservation;
}

/** The cluster behind the proxy. Clients never inherit the permissions of the user in the options. */
export class Cluster {
  readonly pool: MemberPool;
  readonly #options: ClientOptions;
  readonly #deps: ClusterDeps;
  readonly #tokens: TokenSource;
  /** The calls of all clients use one member, because they share the cache. */
  readonly #session: ClientSession = { member: undefined, revision: 0 };
  #settings: ClientSettings;

  /** @throws {TypeError} for an invalid endpoint @throws {TlsFileError} */
  constructor(options: ClientOptions, deps: ClusterDeps) {
    const { clock, logger, hidesCertificate = false, readTimeoutMs = 0, budgetBytes = Number.MAX_SAFE_INTEGER } = deps;
    this.#options = options;
    this.#deps = deps;
    this.#settings = resolveClientSettings(options);
    this.#tokens = new TokenSource(options.credentials, (request, timeoutMs) =>
      this.call(Authenticate, request, { timeoutMs }).catch((error: StatusError) =>
        Promise.reject(new ClientError(error)),
      ),
    );
    this.pool = new MemberPool({
      clock,
      logger,
      hidesCertificate,
      readTimeoutMs,
      writeTimeoutMs: 0,
      dialTimeoutMs: Math.min(this.#settings.dialTimeoutMs, memberLimits.lateDialMs),
      failureWaitMs: proxyLimits.failureWaitMs,
      usesLearners: true,
      fraction: Math.random,
      onInternalError: logInternalErrors(logger),
      http2Limits: memberHttp2Limits(budgetBytes),
      via: `2 etcd-${randomBytes(8).toString("hex")}`,
      dial: async (url) => {
        const endpoint = parseEndpoint(url);
        const socket = await dialSocket(endpoint, tlsFor(endpoint, this.tls)).connected.catch((cause: unknown) => {
          throw new Error(formatDialError(endpoint, cause), { cause });
        });
        return socket.setKeepAlive(true, proxyLimits.keepAliveMs);
      },
      ...deps.injected,
    });
    this.pool.use(this.endpoints.map((endpoint) => [endpoint]));
  }

  get endpoints(): readonly string[] {
    return this.#settings.endpoints.map(({ text }) => text);
  }

  /** The highest revision in a response to any client. */
  get revision(): number {
    return this.#session.revision;
  }

  /** The TLS material for member connections. If it is undefined, TLS is used only where an endpoint requires it. */
  get tls(): TlsMaterial | undefined {
    return this.#settings.tls;
  }

  /** Calls in flight keep their connections. @throws as the constructor */
  useEndpoints(endpoints: readonly string[]): void {
    this.#settings = resolveClientSettings({ ...this.#options, endpoints });
    this.pool.use(endpoints.map((endpoint) => [endpoint]));
  }

  /** Replaces all connections, with the current TLS files. @throws {TlsFileError} */
  reconnect(): void {
    this.useEndpoints(this.endpoints);
    this.pool.use([]);
    this.pool.use(this.endpoints.map((endpoint) => [endpoint]));
  }

  readonly identify = ({ metadata }: ServerCall): Caller => {
    const leader = metadata.get("hasleader") === "true" ? [["hasleader", "true"] as const] : [];
    return {
      session: this.#session,
      metadata: [["client-api-version", apiVersion], ...leader, ...listCredentials(metadata)],
    };
  };

  /** Whether a cache may serve this call. Only members can check permissions. */
  isCacheable({ metadata }: ServerCall): boolean {
    return listCredentials(metadata).length === 0 && !this.pool.members.some(({ state }) => state?.isAuthEnabled);
  }

  /** The client's credentials, deadline and memory, for a call to the cluster. */
  optionsFor(call: ServerCall): ForwardOptions {
    const timeoutMs = call.deadlineMs && call.deadlineMs - this.#deps.clock.monotonicMs();
    return { metadata: this.identify(call).metadata, memory: call.memory, timeoutMs };
  }

  /** @throws {StatusError} if the message is too large */
  toRequest(path: string, message: Buffer, options: ForwardOptions): MemberRequest {
    const { metadata = [], memory = unlimitedReservation(), timeoutMs } = options;
    const { sendBytesMax, receiveBytesMax } = this.#settings;
    if (message.length > sendBytesMax) {
      const text = `trying to send message larger than max (${message.length} vs. ${sendBytesMax})`;
      throw new StatusError(StatusCode.resourceExhausted, text);
    }
    const [session, formatUnreachable] = [this.#session, this.#formatUnreachable];
    return { path, message, metadata, memory, timeoutMs, receiveBytesMax, session, formatUnreachable };
  }

  /** Sends an encoded request and returns the encoded response. @throws {StatusError} */
  forward(path: string, message: Buffer, options: ForwardOptions): Promise<Buffer> {
    return this.pass(path, message, { ...options, wholeBytesMax: Number.POSITIVE_INFINITY }) as Promise<Buffer>;
  }

  /** Like `forward`, but a response above `wholeBytesMax` is passed on as it arrives. */
  async pass(
    path: string,
    message: Buffer,
    options: ForwardOptions & { readonly wholeBytesMax: number },
  ): Promise<Buffer | LargeMessage> {
    const request = { ...this.toRequest(path, message, options), wholeBytesMax: options.wholeBytesMax };
    if (!request.memory.tryGrow(streamLimits.callBytes)) await request.memory.grow(streamLimits.callBytes);
    return callMember(this.pool, request);
  }

  /** Makes a call on the proxy's own behalf, without a user. @throws {StatusError} */
  async call<Request, Response>(
    { path, request, response }: MethodDescriptor<Request, Response>,
    message: Request,
    options: ForwardOptions = {},
  ): Promise<Response> {
    return response.decode(await this.forward(path, request.encode(message), options));
  }

  /** Like `call`, as the user in the options if there is one. */
  callAsUser<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    message: Request,
    options: ForwardOptions = {},
  ): Promise<Response> {
    return this.asUser(options, (withToken) => this.call(method, message, withToken));
  }

  /** Adds the user's token to the options, and repeats `send` if the token has expired. @throws {StatusError} */
  async asUser<T>(options: ForwardOptions, send: (options: ForwardOptions) => Promise<T>): Promise<T> {
    for (let isRenewed = false; ; isRenewed = true) {
      const token = await this.#tokens
        .logIn(options.timeoutMs ?? proxyLimits.loginMs)
        .catch(({ code, message }: StatusError) => {
          throw new StatusError(code, message);
        });
      try {
        return await send(
          token === "" ? options : { ...options, metadata: [...(options.metadata ?? []), ["token", token]] },
        );
      } catch (error) {
        this.#tokens.rejected(token, new ClientError(error as StatusError));
        if (isRenewed || this.#tokens.current === token) throw error;
      }
    }
  }

  /** Returns a token that a member has just accepted, for a stream, which keeps the one that it was opened with. */
  readonly authorize = async (): Promise<Metadata> => {
    if (this.#options.credentials === undefined) return [];
    // Any read will do, even a denied one.
    await this.callAsUser(Range, etcdserverpb.RangeRequest.create({ key: Buffer.from([0]), countOnly: true })).catch(
      () => {},
    );
    return this.asUser({}, async ({ metadata = [] }) => metadata);
  };

  /** Watches on the proxy's own behalf. Resolves with the error that ends the stream; `signal` cancels it. */
  watch(
    createRequest: etcdserverpb.WatchCreateRequest,
    signal: AbortSignal,
    onResponse: (response: etcdserverpb.WatchResponse) => void,
  ): Promise<StatusError | undefined> {
    const request = this.toRequest(
      Watch.path,
      Watch.request.encode(etcdserverpb.WatchRequest.create({ createRequest })),
      {},
    );
    const { promise, resolve: onEnd } = Promise.withResolvers<StatusError | undefined>();
    const call = new MemberCall(this.pool, request, {
      onEnd,
      onMessage: (message) => onResponse(Watch.response.decode(message as Buffer)),
    });
    const cancel = (): void => call.cancel();
    signal.addEventListener("abort", cancel);
    return promise.finally(() => signal.removeEventListener("abort", cancel));
  }

  close(): void {
    this.pool.stop();
  }

  /** The text matters: upstream's clients retry even a write if it says that the request was not sent. */
  readonly #formatUnreachable = (): string => {
    if (this.#deps.reportsDialErrors !== true) return "there is no connection available";
    return `cannot reach ${this.endpoints.join(", ")}: ${this.pool.members.at(-1)?.failure || "no response"}`;
  };
}
