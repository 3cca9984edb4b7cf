import { Client } from "../../../client/core/index.ts";
import {
  type CallOptions,
  ClientError,
  type ClientOptions,
  LightClient,
  resolveClientSettings,
  type TlsMaterial,
} from "../../../client/light/index.ts";
import type { Clock, Logger } from "../../../platform/base/index.ts";
import { LogRateLimiter } from "../../../platform/host/index.ts";
import { StatusCode, StatusError } from "../../../wire/grpc/index.ts";
import { etcdserverpb, type MethodDescriptor, services } from "../../../wire/protobuf/index.ts";
import { proxyLimits } from "../limits.ts";
import { LatestHeader, readRevision } from "./latest-header.ts";

const { Range } = services["etcdserverpb.KV"];

interface ClusterDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  /**
   * Report why no member is reachable to the caller instead of the log. Upstream clients would not retry on such an
   * error.
   */
  readonly reportsDialErrors?: boolean;
  /** Members must not treat the CN of this process's certificate as the user of a call. */
  readonly hidesCertificate?: boolean;
}

/** Members ignore the certificate of a call with this field, which etcd's JSON gateway sets for the same reason. */
const certificateIsNoUser = ["grpcgateway-accept", "application/grpc"] as const;

/** These methods wait for other clients or for the disk, so a late response does not mean a slow member. */
const slowMethods: ReadonlySet<string> = new Set(
  [
    services["v3lockpb.Lock"].Lock,
    services["v3electionpb.Election"].Campaign,
    services["etcdserverpb.Maintenance"].Defragment,
    services["etcdserverpb.Maintenance"].HashKV,
  ].map(({ path }) => path),
);

/** The connections to one list of endpoints. */
interface Connections {
  readonly endpoints: readonly string[];
  readonly tls: TlsMaterial | undefined;
  /** For unary calls. */
  readonly light: LightClient;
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

  /** undefined: plain connections, unless an endpoint requires TLS */
  get tls(): TlsMaterial | undefined {
    return this.#current.tls;
  }

  /** Uses these endpoints from now on. Calls in flight keep their connections. @throws as the constructor */
  reconnect(endpoints = this.endpoints): void {
    const old = this.#current;
    this.#current = this.#connect(endpoints);
    closeUnused(old);
  }

  /**
   * Sends an encoded request and returns the encoded response. It is retried on other members if that is safe.
   * @throws {StatusError}
   */
  async forward(path: string, message: Buffer, options: CallOptions = {}): Promise<Buffer> {
    const { sendBytesMax = Number.POSITIVE_INFINITY } = this.#options;
    if (message.length > sendBytesMax) {
      const text = `trying to send message larger than max (${message.length} vs. ${sendBytesMax})`;
      throw new StatusError(StatusCode.resourceExhausted, text);
    }
    const connections = this.#current;
    const { light } = connections;
    connections.calls += 1;
    try {
      const response = await light.call(path, this.callOptions(options), async (connection, metadata, limit) => {
        const pending = connection.send({ path, message, metadata }, limit);
        if (slowMethods.has(path)) return pending;
        const avoid = () => light.avoid(connection);
        const slowTimer = this.#deps.clock.after(proxyLimits.slowMemberMs, avoid);
        try {
          return await pending;
        } finally {
          slowTimer.cancel();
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

  /** For the proxy's own calls. @throws {StatusError} */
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

  /** False: the endpoints or TLS files have changed since. */
  isCurrent({ client }: Hold): boolean {
    return client === this.#current.streams;
  }

  /** Calls without credentials are made as a user of this client. */
  get hasUser(): boolean {
    return this.#options.credentials !== undefined;
  }

  /** To be called when members reject a stream for that user's token. */
  async renewToken({ client }: Hold): Promise<void> {
    // The client library replaces the token of a rejected call. What the user may read does not matter.
    const request = etcdserverpb.RangeRequest.create({ key: Buffer.from([0]), countOnly: true });
    await client.unary(Range, request).catch(() => {});
  }

  /**
   * The error returned to the client. Upstream clients retry even a write if the message says that the request was not
   * sent.
   */
  statusOf(error: unknown): unknown {
    if (!(error instanceof ClientError)) return error;
    if (!error.isUnsent) return new StatusError(error.code as StatusCode, error.message);
    if (this.#deps.reportsDialErrors === true) {
      const text = `cannot reach ${this.endpoints.join(", ")}: ${reasonOf(error)}`;
      return new StatusError(StatusCode.unavailable, text);
    }
    const held = this.#guard.admit("unreachable");
    if (held !== undefined) {
      this.#deps.logger.warn("cannot reach the cluster", {
        endpoints: this.endpoints,
        error: reasonOf(error),
        "held-back": held,
      });
    }
    return new StatusError(StatusCode.unavailable, "there is no connection available");
  }

  close(): void {
    this.#current.light.close();
    this.#current.streams.close();
  }

  #connect(endpoints: readonly string[]): Connections {
    const options = { ...this.#options, endpoints };
    return {
      endpoints,
      tls: resolveClientSettings(options).tls,
      light: new LightClient({ ...options, whenUnreachable: "fail", pingsSilentServers: true }),
      streams: new Client(options),
      calls: 0,
    };
  }

  #closeIfOld(connections: Connections): void {
    if (connections !== this.#current) closeUnused(connections);
  }
}

function closeUnused({ calls, light, streams }: Connections): void {
  if (calls > 0) return;
  light.close();
  streams.close();
}

function reasonOf(error: Error): string {
  return error.cause instanceof Error ? reasonOf(error.cause) : error.message;
}
