import type { Socket } from "node:net";
import { availableParallelism } from "node:os";
import type { Duplex } from "node:stream";
import { type Clock, type DataCondition, type Logger, ProxyContacts, Turns } from "../../platform/base/index.ts";
import { classifyListeners, type EtcdUrl, etcdVersion, type Settings } from "../../platform/config/index.ts";
import {
  type ConnectionLimiter,
  type ConnectionLimiterDeps,
  internalErrorReporter,
  type Listener,
  limitConnections,
  type Metrics,
  memoryLimitBytes,
  openClientMemory,
  openListener,
  RealRandom,
  startReading,
} from "../../platform/host/index.ts";
import { IoThreads, planThreads } from "../../platform/io-threads/index.ts";
import { createAccessRules, type HttpHandler, http1Server, profileEndpoints } from "../../wire/http/index.ts";
import type { Profiler } from "../../wire/pprof/index.ts";
import {
  clientEndpoints,
  type EndpointSource,
  metricsEndpoints,
  ReportFeed,
  repairingEndpoints,
  reportCluster,
  v2Endpoints,
} from "../api/http/index.ts";
import { type AuditOutput, createClientServer, UserLimits } from "../api/index.ts";
import { grpcOverheadBytes, type Member } from "../core/index.ts";
import type { WatchedLimits } from "../limits-file/index.ts";
import { createRepairingServer, type DataPosition, type StoreInbox } from "../peer/index.ts";
import {
  type Accept,
  acceptAt,
  findTransport,
  groupByAddress,
  isTls,
  type ListenAddress,
  type MemberTls,
} from "../process/index.ts";
import type { Tracing } from "../tracing/index.ts";
import { runtimeBytes } from "./cache-sizes.ts";
import type { MemberConditions } from "./conditions/member-conditions.ts";
import { debugVars } from "./debug-vars.ts";
import { TlsReporter } from "./tls-reporter.ts";

interface ListenersDeps {
  readonly member: Member;
  readonly conditions: MemberConditions;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly tls: MemberTls;
  /** See `createClientServer`. */
  readonly audit: AuditOutput | undefined;
  /** The per-user limits, or undefined if there is no limits file. */
  readonly limits: WatchedLimits | undefined;
  /** This is undefined if profiling is disabled. */
  readonly profiler: Profiler | undefined;
  /** This is undefined if tracing is disabled. */
  readonly traces: Tracing | undefined;
  /** Renews the certificates of proxies. It is undefined if this member does not share a CA. */
  readonly certs: { readonly proxyCertificates: HttpHandler; readonly trustDigest: string | undefined } | undefined;
  /** Creates the console, which sends its requests through the gateway; undefined if the console is disabled. */
  readonly console: ((gateway: HttpHandler) => HttpHandler) | undefined;
}

type Serving = Parameters<typeof acceptAt>[2] & {
  readonly threads?: IoThreads;
  /** Called when another server takes over the listener. */
  onReplaced?(): void;
};

/** Accepts the connections of one kind of listener. Until the member serves them, they wait unread. */
class PendingListener {
  readonly setting: string;
  /** undefined for peers, whose server has its own limit. */
  readonly limiter: ConnectionLimiter | undefined;
  #waiting: (readonly [ListenAddress, Socket])[] = [];
  #serving: Serving | undefined;
  #accept: Accept | undefined;

  constructor(setting: string, limiter?: ConnectionLimiter) {
    this.setting = setting;
    this.limiter = limiter;
  }

  get isOpen(): boolean {
    return this.#serving !== undefined;
  }

  accept(address: ListenAddress, socket: Socket): void {
    if (this.#serving !== undefined) dispatch(address, socket, this.#serving);
    else if (this.#waiting.length < waitingSocketsMax) this.#waiting.push([address, socket]);
    else socket.destroy();
  }

  open(next: Serving): void {
    this.#serving?.onReplaced?.();
    // A TLS handshake may end after the next server has taken over.
    this.#accept = next.accept;
    const serving = { ...next, accept: (socket: Socket) => this.#accept!(socket) };
    this.#serving = serving;
    this.limiter?.include(() => serving.threads?.connections ?? 0);
    for (const [address, socket] of this.#waiting) dispatch(address, socket, serving);
    this.#waiting = [];
  }
}

function dispatch(address: ListenAddress, socket: Socket, serving: Serving): void {
  // Node cannot move a unix socket to another thread.
  if (address[0].kind === "tcp" && serving.threads?.take(socket, findTransport(address))) return;
  startReading(socket);
  acceptAt(address, socket, serving);
}

/** Connections that may wait while the member is loading; further ones are closed. */
const waitingSocketsMax = 10_000;

interface Bound {
  readonly listener: Listener;
  readonly address: ListenAddress;
}

/**
 * All listeners of a member. They are bound first, so that an address in use aborts startup before anything is
 * changed; connections wait until the member serves.
 */
export class Listeners {
  /** The proxies that have contacted the client listeners. The list is served at the peer listeners. */
  readonly proxyContacts: ProxyContacts;
  readonly tlsReporter: TlsReporter;
  readonly #listeners: Bound[] = [];
  readonly #peerListeners: Bound[] = [];
  readonly #peers = new PendingListener("--listen-peer-urls");
  readonly #clients: PendingListener;
  readonly #metrics: PendingListener;
  #close: (graceMs: number) => Promise<void> = async () => {};

  private constructor(settings: Settings, deps: ConnectionLimiterDeps) {
    const limiters = limitConnections(deps);
    this.proxyContacts = new ProxyContacts(deps.clock);
    this.tlsReporter = new TlsReporter(classifyListeners(settings), deps.clock);
    this.#clients = new PendingListener("--listen-client-urls", limiters.client);
    this.#metrics = new PendingListener("--listen-metrics-urls", limiters.metrics);
  }

  /** @throws {ListenError} naming the setting and the address */
  static async bind(settings: Settings, deps: ConnectionLimiterDeps): Promise<Listeners> {
    const bound = new Listeners(settings, deps);
    const wanted: readonly { urls: readonly EtcdUrl[]; pending: PendingListener; setting?: string }[] = [
      { urls: settings.listenPeerUrls, pending: bound.#peers },
      { urls: settings.listenClientUrls, pending: bound.#clients },
      { urls: settings.listenClientHttpUrls, pending: bound.#clients, setting: "--listen-client-http-urls" },
      { urls: settings.listenMetricsUrls, pending: bound.#metrics },
    ];
    const reusePort = settings.socketReusePort;
    for (const { urls, pending, setting = pending.setting } of wanted) {
      for (const address of groupByAddress(urls)) {
        const onConnection = (socket: Socket) => pending.accept(address, socket);
        const listener = await openListener(address[0].href, {
          setting,
          onConnection,
          reusePort,
          limiter: pending.limiter,
          pauseOnConnect: true,
        });
        (pending === bound.#peers ? bound.#peerListeners : bound.#listeners).push({ listener, address });
      }
    }
    return bound;
  }

  /**
   * Serves only status endpoints while a repair or a migration delays the start. They do not speak HTTP/2, so gRPC
   * clients fail to connect and use other members.
   */
  serveRepairing(
    settings: Settings,
    deps: Pick<ListenersDeps, "logger" | "tls" | "clock" | "metrics"> & {
      readonly inbox: StoreInbox;
      condition(): DataCondition;
      position(): DataPosition | undefined;
    },
  ): void {
    // Listeners that are already open stay as they are.
    if (this.#peers.isOpen) return;
    const { logger, tls, clock, condition } = deps;
    const peers = createRepairingServer(deps);
    this.#peers.open({
      accept: (socket) => peers.accept(socket),
      onReplaced: () => peers.close(),
      tls: tls.peers,
      clock,
    });
    const source = { condition, metrics: async () => (await deps.metrics.scrape()).text };
    const rules = createAccessRules(settings);
    for (const listener of [this.#clients, this.#metrics]) {
      const hosts = listener === this.#clients ? rules.hosts : [];
      const server = http1Server(repairingEndpoints(source, { ...rules, hosts }), logger);
      const onReplaced = (): void => server.close().closeAllConnections();
      listener.open({
        accept: (socket) => void server.emit("connection", socket),
        onReplaced,
        tls: tls.clients,
        clock,
      });
    }
  }

  /**
   * Starts serving peers. This happens long before clients are served, because the member needs its peers to get ready.
   */
  servePeers(accept: Accept, { logger, tls, clock }: Pick<ListenersDeps, "logger" | "tls" | "clock">): void {
    this.#peers.open({ accept, tls: tls.peers, clock });
    for (const { listener } of this.#peerListeners) logger.info("serving peer traffic", { address: listener.url });
  }

  serve(settings: Settings, deps: ListenersDeps): void {
    const { logger, tls, profiler, clock } = deps;
    const source = endpointSource(deps);
    const areCertificatesUsers = settings.clientCertAuth;
    const rules = createAccessRules(settings);
    const limits = deps.limits && new UserLimits(deps, deps.limits.table);
    if (limits !== undefined) deps.limits?.follow((table) => limits.use(table));
    const onInternalError = internalErrorReporter({ ...deps, metrics: deps.metrics.etcd });
    const receiveBytesMax = settings.maxRequestBytes + grpcOverheadBytes;
    const size = { configuredBytes: settings.clientMemoryBytes, runtimeBytes, requestBytesMax: receiveBytesMax };
    const turns = new Turns(clock);
    const feed = createReportFeed(deps, this.proxyContacts);
    const clients = createClientServer({
      ...deps,
      budget: openClientMemory(size, { clock, logger, metrics: deps.metrics.etcd }),
      turns,
      onInternalError,
      limits,
      version: etcdVersion,
      grpcGatewayCertAuth: settings.grpcGatewayCertAuth,
      http: (gateway) =>
        clientEndpoints(
          {
            ...source,
            gateway: settings.enableGrpcGateway ? gateway : undefined,
            profiles: profiler && profileEndpoints(profiler),
            console: deps.console?.(gateway),
            proxyCertificates: deps.certs?.proxyCertificates,
            clusterReport: (request) => feed.handle(request),
            v2: settings.enableV2
              ? v2Endpoints({
                  ...deps,
                  clock: turns.clock,
                  name: settings.name,
                  areCertificatesUsers,
                  userLimits: limits,
                })
              : undefined,
          },
          rules,
        ),
      receiveBytesMax,
      concurrentStreamsMax: settings.maxConcurrentStreams,
      warnUnaryMs: settings.warningUnaryRequestDurationMs,
      keepalive: {
        minTimeMs: settings.grpcKeepaliveMinTimeMs,
        intervalMs: settings.grpcKeepaliveIntervalMs,
        timeoutMs: settings.grpcKeepaliveTimeoutMs,
      },
    });
    const metrics = http1Server(metricsEndpoints(source, rules), logger, { onInternalError });
    const accept = (socket: Duplex): void => {
      this.tlsReporter.recordClient(socket);
      clients.accept(socket);
    };
    const serving = { accept, tls: tls.clients, clock };
    const plan = planThreads(settings.ioThreads, { cores: availableParallelism(), memoryBytes: memoryLimitBytes() });
    const threads = new IoThreads({ ...serving, plan, logger, onInternalError });
    this.#clients.open({ ...serving, threads });
    this.#metrics.open({ accept: (socket) => void metrics.emit("connection", socket), tls: tls.clients, clock });
    this.#close = async (graceMs) => {
      feed.stop();
      await clients.stop(graceMs);
      metrics.closeAllConnections();
      await threads.stop();
    };
    for (const { listener, address } of this.#listeners) {
      for (const scheme of new Set(address.map((url) => url.scheme))) {
        const message = isTls({ scheme })
          ? "serving client traffic securely"
          : "serving client traffic insecurely; this is strongly discouraged!";
        logger.info(message, { traffic: "grpc+http", address: listener.url.replace(/^\w+/, scheme) });
      }
    }
  }

  /** Accepts no new clients; running calls get `graceMs` to finish. Other members are still served. */
  async close(graceMs: number): Promise<void> {
    await Promise.all(this.#listeners.map(({ listener }) => listener.close()));
    await this.#close(graceMs);
  }

  /** To be called once the member has stopped. */
  async closePeers(): Promise<void> {
    await Promise.all(this.#peerListeners.map(({ listener }) => listener.close()));
  }
}

function createReportFeed({ member, conditions, clock, certs }: ListenersDeps, contacts: ProxyContacts): ReportFeed {
  return new ReportFeed({
    clock,
    random: new RealRandom(),
    contacts,
    report: () => reportCluster(member, { conditions: conditions.list(), trustDigest: certs?.trustDigest }),
    readLinearizably: () => member.kv.checkRead({ serializable: false }),
  });
}

function endpointSource({
  conditions,
  member,
  metrics,
}: ListenersDeps): Omit<EndpointSource, "clusterReport" | "console" | "gateway" | "profiles" | "v2"> {
  const { etcd } = metrics;
  return {
    serverVersion: etcdVersion,
    clusterVersion: () => member.status.clusterVersion,
    storageVersion: () => member.status.storageVersion ?? "unknown",
    metrics: async () => (await metrics.scrape()).text,
    conditions: () => conditions.report(),
    dataCondition: () => member.status.dataCondition,
    debugVars: () => debugVars(member),
    health: {
      activeAlarms: () => member.alarms.active(),
      hasLeader: () => member.raft.leader !== 0n,
      isLearner: () => member.status.isLearner,
      diskFault: () => member.status.diskFault,
      slowness: () => member.status.slowness,
      checkRead: (options) => member.kv.checkRead(options),
      healthAnswered(healthy) {
        if (healthy) etcd.etcd_server_health_success.inc();
        else etcd.etcd_server_health_failures.inc();
      },
      checked(type, name, healthy) {
        etcd.etcd_server_healthcheck.labels(type, name).set(healthy ? 1 : 0);
        etcd.etcd_server_healthchecks_total.labels(type, name, healthy ? "success" : "error").inc();
      },
    },
  };
}
