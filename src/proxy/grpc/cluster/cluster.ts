import { Client } from "../../../client/core/index.ts";
import {
  type CallOptions,
  ClientError,
  type ClientOptions,
  LightClient,
  resolveClientSettings,
  type TlsMaterial,
} from "../../../client/light/index.ts";
import { type Clock, etcdErrors, type Logger, type Reservation } from "../../../platform/base/index.ts";
import { LogRateLimiter } from "../../../platform/host/index.ts";
import { StatusCode, StatusError } from "../../../wire/grpc/index.ts";
import { http2Limits } from "../../../wire/http2/index.ts";
import { etcdserverpb, type MethodDescriptor, services } from "../../../wire/protobuf/index.ts";
import { proxyLimits } from "../limits.ts";
import { LatestHeader, readRevision } from "./latest-header.ts";
import { ResponseBody } from "./response-body.ts";

const { Range, RangeStream } = services["etcdserverpb.KV"];
const { LeaseKeepAlive } = services["etcdserverpb.Lease"];

interface ClusterDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  /**
   * If true, the reason why no member is reachable goes to the caller instead of the log. Upstream clients would not
   * retry such an error.
   */
  readonly reportsDialErrors?: boolean;
  /** Members must not treat the CN of this process's certificate as the user of a call. */
  readonly hidesCertificate?: boolean;
}

/** Members ignore the certificate of a call with this field, which etcd's JSON gateway sets for the same reason. */
const certificateIsNoUser = ["grpcgateway-accept", "application/grpc"] as const;

const droppedText = "stream terminated by RST_STREAM with error code: INTERNAL_ERROR";

/** These methods wait for other clients or for the disk, so a late response does not mean a slow member. */
const slowMethods: ReadonlySet<string> = new Set(
  [
    services["v3lockpb.Lock"].Lock,
    services["v3electionpb.Election"].Campaign,
    services["etcdserverpb.Maintenance"].Defragment,
    services["etcdserverpb.Maintenance"].HashKV,
    services["etcdserverpb.Maintenance"].Snapshot,
    services["v3electionpb.Election"].Observe,
    RangeStream,
  ].map(({ path }) => path),
);

/**
 * A lane is one connection to a member. A member serves its connections in turn, and under memory pressure it sheds
 * load from the largest first, so light and heavy clients use separate lanes. Each group has a second lane for lease
 * renewals, because a client with a hundred leases already counts as heavy.
 */
type Lane = "common" | "renewals" | "bulk" | "bulkRenewals";

interface ForwardOptions extends CallOptions {
  /** The memory reservation of the client's call. It is absent for the proxy's own calls. */
  readonly memory?: Reservation | undefined;
}

function chooseLane(path: string, memory: Reservation | undefined): Lane {
  const heldBytes = memory === undefined ? 0 : memory.account.bytes - memory.account.idleBytes;
  const isHeavy = heldBytes > proxyLimits.lightClientBytesMax;
  if (path === LeaseKeepAlive.path) return isHeavy ? "bulkRenewals" : "renewals";
  return isHeavy ? "bulk" : "common";
}

/** The connections to one list of endpoints. */
interface Connections {
  readonly endpoints: readonly string[];
  readonly tls: TlsMaterial | undefined;
  /** The clients for calls with a single request. Each connects on first use. */
  readonly lanes: Readonly<Record<Lane, LightClient>>;
  readonly streams: Client;
  /** Calls in flight. */
  calls: number;
}

/** A stream's use of the connections, which stay open until it is released. */
export interface Hold {
  readonly client: Client;
  release(): void;
}

/** The cluster behind the proxy. Every call carries the credentials of the client for whom it is made. */
export class Cluster {
  readonly #options: Omit<ClientOptions, "endpoints">;
  readonly #deps: ClusterDeps;
  readonly #guard: LogRateLimiter;
  readonly latest = new LatestHeader();
  #current: Connections;

  /** Does not connect yet. @throws {TypeError} for an invalid endpoint @throws {TlsFileError} */
  constructor(options: ClientOptions, deps: ClusterDeps) {
    this.#options = options;
    this.#deps = deps;
    this.#guard = new LogRateLimiter(deps.clock);
    this.#current = this.#connect(options.endpoints);
  }

  get endpoints(): readonly string[] {
    return this.#current.endpoints;
  }

  /** The TLS material for member connections. If it is undefined, TLS is used only where an endpoint requires it. */
  get tls(): TlsMaterial | undefined {
    return this.#current.tls;
  }

  /** Uses these endpoints from now on. Calls in flight keep their connections. @throws as the constructor */
  reconnect(endpoints = this.endpoints): void {
    const old = this.#current;
    this.#current = this.#connect(endpoints);
    closeUnused(old);
  }

  /** Moves further calls, and the open watches, from this endpoint to the next. */
  leave(endpoint: string): void {
    const { lanes, streams } = this.#current;
    for (const client of [...Object.values(lanes), streams]) client.leave(endpoint);
  }

  /**
   * Sends an encoded request and returns the encoded response. It is retried on other members if that is safe.
   * @throws {StatusError}
   */
  forward(path: string, message: Buffer, options: ForwardOptions = {}): Promise<Buffer> {
    return this.#send({ path, message, sink: undefined }, options);
  }

  /**
   * Like `forward`, but resolves with the body as soon as a message above `aboveBytes` begins.
   * @throws {StatusError}
   */
  open(
    message: Buffer,
    options: CallOptions & { readonly path: string; readonly memory: Reservation; readonly aboveBytes: number },
  ): Promise<Buffer | ResponseBody> {
    const { path, memory, aboveBytes } = options;
    const { receiveBytesMax = Number.POSITIVE_INFINITY } = this.#options;
    return new Promise((resolve, reject) => {
      const sink: ResponseBody = new ResponseBody({
        memory,
        aboveBytes,
        receiveBytesMax,
        onBegin: () => resolve(sink),
      });
      this.#send({ path, message, sink }, options).then(
        (response) => (sink.hasBegun ? sink.end(undefined) : resolve(response)),
        (error: unknown) => (sink.hasBegun ? sink.end(error) : reject(error)),
      );
    });
  }

  async #send(
    { path, message, sink }: { path: string; message: Buffer; sink: ResponseBody | undefined },
    options: ForwardOptions,
  ): Promise<Buffer> {
    const { sendBytesMax = Number.POSITIVE_INFINITY } = this.#options;
    if (message.length > sendBytesMax) {
      const text = `trying to send message larger than max (${message.length} vs. ${sendBytesMax})`;
      throw new StatusError(StatusCode.resourceExhausted, text);
    }
    const connections = this.#current;
    const light = connections.lanes[chooseLane(path, options.memory)];
    connections.calls += 1;
    try {
      const response = await light.call(path, this.callOptions(options), async (connection, metadata, limit) => {
        const avoid = () => sink?.hasBegun || light.leave(connection.endpoint);
        const slowTimer = slowMethods.has(path) ? undefined : this.#deps.clock.after(proxyLimits.slowMemberMs, avoid);
        try {
          return await connection.send({ path, message, metadata, sink }, limit);
        } catch (error) {
          if (error instanceof ClientError && mayBeLocalFault(error)) avoid();
          // A response that has begun must not be retried. Converting the error prevents that, because only a
          // ClientError is retried.
          throw sink?.hasBegun ? this.statusOf(error) : error;
        } finally {
          slowTimer?.cancel();
        }
      });
      this.latest.noteRevision(readRevision(response));
      return response;
    } catch (error) {
      throw this.statusOf(error);
    } finally {
      connections.calls -= 1;
      this.#closeIfOld(connections);
    }
  }

  /** The options to send with a call. Streams that are opened on a `Hold` must pass theirs through here. */
  callOptions(options: CallOptions): CallOptions {
    if (this.#deps.hidesCertificate !== true) return options;
    return { ...options, metadata: [...(options.metadata ?? []), certificateIsNoUser] };
  }

  /**
   * Makes a unary call on the proxy's own behalf.
   * @throws {StatusError}
   */
  async call<Request, Response>(
    { path, request, response }: MethodDescriptor<Request, Response>,
    message: Request,
    options?: CallOptions,
  ): Promise<Response> {
    return response.decode(await this.forward(path, request.encode(message), options));
  }

  hold(): Hold {
    const connections = this.#current;
    connections.calls += 1;
    let isHeld = true;
    return {
      client: connections.streams,
      release: () => {
        if (!isHeld) return;
        isHeld = false;
        connections.calls -= 1;
        this.#closeIfOld(connections);
      },
    };
  }

  /** Returns false if the endpoints or the TLS files have changed since the hold was taken. */
  isCurrent({ client }: Hold): boolean {
    return client === this.#current.streams;
  }

  /** Whether a user is configured. Calls without credentials of their own are then made as that user. */
  get hasUser(): boolean {
    return this.#options.credentials !== undefined;
  }

  /** Renews the configured user's token. Call this when a member rejects a stream because the token is stale. */
  async renewToken({ client }: Hold): Promise<void> {
    // The client library logs in again when a call fails with a stale token, so any read will do, even a denied one.
    const request = etcdserverpb.RangeRequest.create({ key: Buffer.from([0]), countOnly: true });
    await client.unary(Range, request).catch(() => {});
  }

  /**
   * Converts an error to the status that the client receives. The text matters: upstream clients retry even a write if
   * the message says that the request was not sent.
   */
  statusOf(error: unknown): unknown {
    if (!(error instanceof ClientError)) return error;
    // A member that is short of memory drops calls of the shared connections, even those of a light client.
    if (error.message === droppedText) return new StatusError(StatusCode.unavailable, error.message);
    if (!error.isUnsent) return new StatusError(error.code as StatusCode, error.message);
    if (this.#deps.reportsDialErrors === true) {
      const text = `cannot reach ${this.endpoints.join(", ")}: ${describeFailure(error)}`;
      return new StatusError(StatusCode.unavailable, text);
    }
    const held = this.#guard.admit("unreachable");
    if (held !== undefined) {
      this.#deps.logger.warn("cannot reach the cluster", {
        endpoints: this.endpoints,
        error: describeFailure(error),
        "held-back": held,
      });
    }
    return new StatusError(StatusCode.unavailable, "there is no connection available");
  }

  close(): void {
    closeAll(this.#current);
  }

  #connect(endpoints: readonly string[]): Connections {
    // The proxy follows its members' health itself, for all its connections together.
    const options = { ...this.#options, endpoints, probesMembers: false };
    const light = () =>
      new LightClient({
        streamWindowBytes: http2Limits.streamWindowBytes,
        ...options,
        whenUnreachable: "fail",
        pingsSilentServers: true,
      });
    return {
      endpoints,
      tls: resolveClientSettings(options).tls,
      lanes: { common: light(), renewals: light(), bulk: light(), bulkRenewals: light() },
      // grpc-js has one fixed window. It can be large, because watch streams are read without backpressure.
      streams: new Client({ ...options, streamWindowBytes: proxyLimits.watchWindowBytes }),
      calls: 0,
    };
  }

  #closeIfOld(connections: Connections): void {
    if (connections !== this.#current) closeUnused(connections);
  }
}

/** A full disk, damaged data or a missing leader may affect only the member that reports it. */
function mayBeLocalFault({ code, message }: ClientError): boolean {
  return (
    code === StatusCode.dataLoss || message === etcdErrors.NoSpace.message || message === etcdErrors.NoLeader.message
  );
}

function closeUnused(connections: Connections): void {
  if (connections.calls === 0) closeAll(connections);
}

function closeAll({ lanes, streams }: Connections): void {
  for (const light of Object.values(lanes)) light.close();
  streams.close();
}

function describeFailure(error: Error): string {
  return error.cause instanceof Error ? describeFailure(error.cause) : error.message;
}
