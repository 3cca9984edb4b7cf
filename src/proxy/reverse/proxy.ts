import type { Server } from "node:http";
import type { Duplex } from "node:stream";
import {
  type Clock,
  createCondition,
  type Finding,
  type Logger,
  type MemoryBudget,
  type StatusCode,
  Turns,
} from "../../platform/base/index.ts";
import { type AccessRules, http1Server } from "../../wire/http/index.ts";
import {
  type ConnectionError,
  errorName,
  Http2Server,
  type KeepaliveOptions,
  type OnInternalError,
} from "../../wire/http2/index.ts";
import { MemberPool, memberHttp2Limits } from "../core/index.ts";
import { CallRouter } from "./calls/call-router.ts";
import { HeaderForwarder } from "./calls/headers.ts";
import { HttpForwarder, type MemberTransport } from "./http/http-forwarder.ts";
import { Http1Proxy } from "./http/http1-proxy.ts";
import { http2Proxy } from "./http/http2-proxy.ts";
import { ownEndpoints } from "./http/own-endpoints.ts";
import { PlainProxy } from "./http/plain-proxy.ts";
import { clientHttp2Limits } from "./limits.ts";
import { ClusterFollower, type Seeds } from "./members/cluster-follower.ts";
import type { KnownCluster, ListedCluster } from "./members/known-cluster.ts";

export interface ProxyOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Unique among all proxies. Used to detect forwarding loops. */
  readonly id: string;
  /** If true, writes are rejected. */
  readonly isReadonly: boolean;
  /** Conditions that were found at the start. */
  readonly mismatches?: readonly Finding[];
  /** No client listener can be reached from another machine. */
  readonly isLocalOnly?: boolean;
  /** These replace the client URLs in member lists, so that clients which use the list stay on the proxy. */
  readonly advertisedUrls?: readonly string[];
  /** Access rules for plain HTTP requests. */
  readonly access: AccessRules;
  readonly failureWaitMs: number;
  readonly refreshIntervalMs: number;
  /** For these three timeouts, 0 means none. */
  readonly dialTimeoutMs: number;
  readonly readTimeoutMs: number;
  readonly writeTimeoutMs: number;
  readonly keepalive: Partial<KeepaliveOptions>;
  readonly concurrentStreamsMax: number;
  /** The cluster of an earlier run; undefined for a new proxy. */
  readonly known: KnownCluster | undefined;
}

/** The proxy's network and storage dependencies. */
export interface ProxyDeps {
  readonly budget: MemoryBudget;
  /** @default Math.random */
  readonly fraction?: () => number;
  /**
   * Reserves a file descriptor from the clients' quota.
   * @returns a function that releases it, or undefined if none is left
   */
  borrowDescriptor(): (() => void) | undefined;
  /** Connects to a client URL for HTTP/2. */
  dial(url: string): Promise<Duplex>;
  /** Connects to a client URL for HTTP/1.1. */
  transportFor(url: URL): MemberTransport;
  /** The value of --proxy-endpoints. */
  readonly endpoints: readonly string[];
  /** Resolves the configured seed URLs. @throws {Error} while they cannot be resolved */
  findSeeds(): Promise<Seeds>;
  /** Requests the member list from a peer URL. */
  queryPeer(url: string): Promise<ListedCluster>;
  save(known: KnownCluster): Promise<void>;
  readonly onInternalError: OnInternalError;
  /** What the members record about this proxy; see `formatProxyField`. */
  readonly describe?: () => string;
  /** When the certificate that the proxy presents to members expires. */
  certificateEnd?(): Date | undefined;
  /** Returns the metrics in the Prometheus text format. */
  metrics(): Promise<string>;
  /** For metrics: a request completed with this HTTP status, or was dropped with the gRPC status `failure`. */
  onResponse(method: string, status: number, failure?: StatusCode): void;
}

/** A reverse proxy to all members of a cluster. The caller accepts the sockets. */
export class ClusterProxy {
  readonly #pool: MemberPool;
  readonly #follower: ClusterFollower;
  readonly #server: Http2Server;
  readonly #http1: Http1Proxy;
  readonly #metrics: Server;
  readonly #clock: Clock;
  readonly #mismatches: readonly Finding[];
  readonly #listeners: (() => void)[] = [];

  constructor(options: ProxyOptions, deps: ProxyDeps) {
    const { clock, logger, isReadonly, access, advertisedUrls = [] } = options;
    this.#clock = clock;
    const headers = new HeaderForwarder(options.id, options.isLocalOnly);
    const http2Limits = memberHttp2Limits(deps.budget.fullBytes);
    const shared = {
      ...options,
      ...deps,
      http2Limits,
      fraction: deps.fraction ?? Math.random,
      hidesCertificate: true,
      via: headers.via(undefined),
    };
    const notify = (): void => {
      for (const listener of this.#listeners) listener();
    };
    const listConditions = (): Finding[] => this.listConditions();
    this.#mismatches = options.mismatches ?? [];
    const pool = new MemberPool({
      ...shared,
      findObjection: (result, urls) => this.#follower.findObjection(result, urls),
      changed: () => {
        this.#follower.refreshSoon();
        notify();
      },
    });
    this.#pool = pool;
    this.#follower = new ClusterFollower({ ...shared, onEndpointJudged: notify }, pool, options.known);
    const turns = new Turns(clock);
    const plain = new PlainProxy({
      turns,
      pool,
      headers,
      isReadonly,
      access,
      advertisedUrls,
      listConditions,
      metrics: () => deps.metrics(),
      forwarder: new HttpForwarder({ ...shared, pool }),
      onResponse: (method, status) => deps.onResponse(method, status),
    });
    this.#http1 = new Http1Proxy(plain, deps.onInternalError);
    const own = ownEndpoints({ pool, listConditions, metrics: () => deps.metrics() });
    this.#metrics = http1Server({ ...own, browsers: access }, logger, { onInternalError: deps.onInternalError });
    this.#server = new Http2Server({
      clock,
      budget: deps.budget,
      turns,
      handler: new CallRouter({
        ...shared,
        advertisedUrls,
        pool,
        headers,
        isReadonly,
        onPlainRequest: http2Proxy(plain, deps),
        ended: (status) => deps.onResponse("POST", 200, status),
      }),
      onInternalError: deps.onInternalError,
      http1: this.#http1,
      keepalive: options.keepalive,
      maxConcurrentStreams: options.concurrentStreamsMax,
      limits: clientHttp2Limits,
      onConnectionClosed: (connection, error) => {
        if (error !== undefined) logProtocolError(logger, connection.peer.remoteAddress, error);
      },
    });
  }

  /** Discovers the members, then tracks membership changes. */
  start(): void {
    this.#follower.start();
  }

  /** `listener` runs whenever a member becomes available or unavailable, or reports another trust digest. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** One URL of each member that gets requests now. */
  get members(): readonly string[] {
    const { fit } = this.#pool;
    const least = Math.min(...fit.map(({ impairment }) => impairment));
    const used = fit.filter(({ impairment }) => impairment === least);
    return [...new Map(used.map(({ state, url }) => [state?.memberId || url, url])).values()];
  }

  /** See `ClusterReport.trustDigest`. */
  trustDigestAt(url: string): string | undefined {
    return this.#pool.fit.find((member) => member.url === url)?.state?.trustDigest;
  }

  listConditions(): Finding[] {
    const misdirected = this.#follower.isMisdirected ? [createCondition("proxy-cluster-differs", "proxy")] : [];
    return [...this.#pool.listConditions(), ...misdirected, ...this.#mismatches];
  }

  /** The number of known members, whether reachable or not. */
  get memberCount(): number {
    return this.#follower.memberCount;
  }

  accept(socket: Duplex): void {
    this.#server.accept(socket);
  }

  /** For `--listen-metrics-urls`: serves metrics and health, and forwards nothing. */
  acceptForMetrics(socket: Duplex): void {
    this.#metrics.emit("connection", socket);
  }

  /** Lets running requests finish for a while, then ends the rest. */
  async stop(graceMs: number): Promise<void> {
    this.#follower.stop();
    this.#http1.closeIdleConnections();
    const graceful = this.#server.gracefulStop();
    const cut = this.#clock.after(graceMs, () => void this.#server.stop());
    await graceful;
    cut.cancel();
    this.#http1.closeAllConnections();
    this.#metrics.closeAllConnections();
    this.#pool.stop();
  }
}

function logProtocolError(logger: Logger, remote: string, error: ConnectionError): void {
  logger.warn("closed a connection that broke HTTP/2's rules or limits", {
    remote,
    code: errorName(error.code),
    reason: error.message,
  });
}
