import type { Socket } from "node:net";
import type { Clock, Logger } from "../../platform/base/index.ts";
import { type EtcdUrl, etcdVersion, type Settings } from "../../platform/config/index.ts";
import { internalErrorReporter, type Listener, type Metrics, openListener } from "../../platform/host/index.ts";
import type { TlsAcceptor } from "../../platform/tls/index.ts";
import { type HttpHandler, http1Server, profileEndpoints } from "../../wire/http/index.ts";
import type { Profiler } from "../../wire/pprof/index.ts";
import { clientEndpoints, type EndpointSource, metricsEndpoints, v2Endpoints } from "../api/http/index.ts";
import { type AuditOutput, createClientServer, UserLimits } from "../api/index.ts";
import { grpcOverheadBytes, type Member } from "../core/index.ts";
import type { WatchedLimits } from "../limits-file/index.ts";
import { isTls, type MemberTls } from "../service/index.ts";
import type { Tracing } from "../tracing/index.ts";
import { debugVars } from "./debug-vars.ts";

interface ListenersDeps {
  readonly member: Member;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly tls: MemberTls;
  /** See `createClientServer`. */
  readonly audit: AuditOutput | undefined;
  /** undefined: there is no limits file. */
  readonly limits: WatchedLimits | undefined;
  /** undefined: profiles are disabled. */
  readonly profiler: Profiler | undefined;
  /** undefined: no call is traced. */
  readonly traces: Tracing | undefined;
  /** Creates the console, which sends its requests through the gateway; undefined if the console is disabled. */
  readonly console: ((gateway: HttpHandler) => HttpHandler) | undefined;
}

type Accept = (socket: Socket) => void;

/** Accepts the connections of one kind of listener. Until the member serves them, they wait unread. */
class PendingListener {
  readonly setting: string;
  #waiting: (readonly [Socket, isTls: boolean])[] = [];
  #accept: { readonly plain: Accept; readonly secure: Accept } | undefined;

  constructor(setting: string) {
    this.setting = setting;
  }

  readonly acceptPlain = (socket: Socket): void => {
    if (this.#accept !== undefined) this.#accept.plain(socket);
    else this.#wait(socket, false);
  };

  readonly acceptSecure = (socket: Socket): void => {
    if (this.#accept !== undefined) this.#accept.secure(socket);
    else this.#wait(socket, true);
  };

  /** @param tls - Terminates TLS on listeners that use it. */
  open(accept: Accept, tls: TlsAcceptor | undefined): void {
    const secure = (socket: Socket): void => tls?.accept(socket, accept);
    this.#accept = { plain: accept, secure };
    for (const [socket, isTls] of this.#waiting) (isTls ? secure : accept)(socket);
    this.#waiting = [];
  }

  #wait(socket: Socket, isTls: boolean): void {
    if (this.#waiting.length < waitingSocketsMax) this.#waiting.push([socket, isTls]);
    else socket.destroy();
  }
}

/** Connections that may wait while the member is loading; further ones are closed. */
const waitingSocketsMax = 10_000;

/**
 * All listeners of a member. They are bound first, so that an address in use aborts startup before anything is
 * changed; connections wait until the member serves.
 */
export class Listeners {
  readonly #listeners: Listener[] = [];
  readonly #peerListeners: Listener[] = [];
  readonly #peers = new PendingListener("--listen-peer-urls");
  readonly #clients = new PendingListener("--listen-client-urls");
  readonly #metrics = new PendingListener("--listen-metrics-urls");
  #close: (graceMs: number) => Promise<void> = async () => {};

  /** @throws {ListenError} naming the setting and the address */
  static async bind(settings: Settings): Promise<Listeners> {
    const bound = new Listeners();
    const wanted: readonly { url: EtcdUrl; pending: PendingListener; setting?: string }[] = [
      ...settings.listenPeerUrls.map((url) => ({ url, pending: bound.#peers })),
      ...settings.listenClientUrls.map((url) => ({ url, pending: bound.#clients })),
      ...settings.listenClientHttpUrls.map((url) => {
        return { url, pending: bound.#clients, setting: "--listen-client-http-urls" };
      }),
      ...settings.listenMetricsUrls.map((url) => ({ url, pending: bound.#metrics })),
    ];
    const reusePort = settings.socketReusePort;
    for (const { url, pending, setting = pending.setting } of wanted) {
      const onConnection = isTls(url) ? pending.acceptSecure : pending.acceptPlain;
      const listeners = pending === bound.#peers ? bound.#peerListeners : bound.#listeners;
      listeners.push(await openListener(url.href, { setting, onConnection, reusePort }));
    }
    return bound;
  }

  /** Serves other members long before clients, as nothing starts without them. */
  servePeers(accept: Accept, { logger, tls }: Pick<ListenersDeps, "logger" | "tls">): void {
    this.#peers.open(accept, tls.peers);
    for (const { url } of this.#peerListeners) logger.info("serving peer traffic", { address: url });
  }

  serve(settings: Settings, deps: ListenersDeps): void {
    const { logger, tls, profiler } = deps;
    const source = endpointSource(deps);
    const areCertificatesUsers = settings.clientCertAuth;
    const rules = { corsOrigins: settings.cors, hosts: settings.hostWhitelist };
    const limits = deps.limits && new UserLimits(deps, deps.limits.table);
    if (limits !== undefined) deps.limits?.follow((table) => limits.use(table));
    const onInternalError = internalErrorReporter({ ...deps, metrics: deps.metrics.etcd });
    const clients = createClientServer({
      ...deps,
      onInternalError,
      limits,
      version: etcdVersion,
      http: (gateway) =>
        clientEndpoints(
          {
            ...source,
            gateway: settings.enableGrpcGateway ? gateway : undefined,
            profiles: profiler && profileEndpoints(profiler),
            console: deps.console?.(gateway),
            v2: settings.enableV2
              ? v2Endpoints({ ...deps, name: settings.name, areCertificatesUsers, userLimits: limits })
              : undefined,
          },
          rules,
        ),
      receiveBytesMax: settings.maxRequestBytes + grpcOverheadBytes,
      concurrentStreamsMax: settings.maxConcurrentStreams,
      warnUnaryMs: settings.warningUnaryRequestDurationMs,
      keepalive: {
        minTimeMs: settings.grpcKeepaliveMinTimeMs,
        intervalMs: settings.grpcKeepaliveIntervalMs,
        timeoutMs: settings.grpcKeepaliveTimeoutMs,
      },
    });
    const metrics = http1Server(metricsEndpoints(source), logger, { onInternalError });
    this.#clients.open((socket) => clients.accept(socket), tls.clients);
    this.#metrics.open((socket) => void metrics.emit("connection", socket), tls.clients);
    this.#close = async (graceMs) => {
      await clients.stop(graceMs);
      metrics.closeAllConnections();
    };
    for (const { url, target } of this.#listeners) {
      const message = isTls(target)
        ? "serving client traffic securely"
        : "serving client traffic insecurely; this is strongly discouraged!";
      logger.info(message, { traffic: "grpc+http", address: url });
    }
  }

  /** Accepts no new clients; running calls get `graceMs` to finish. Other members are still served. */
  async close(graceMs: number): Promise<void> {
    await Promise.all(this.#listeners.map((listener) => listener.close()));
    await this.#close(graceMs);
  }

  /** To be called once the member has stopped. */
  async closePeers(): Promise<void> {
    await Promise.all(this.#peerListeners.map((listener) => listener.close()));
  }
}

function endpointSource({
  member,
  metrics,
}: ListenersDeps): Omit<EndpointSource, "console" | "gateway" | "profiles" | "v2"> {
  const { etcd } = metrics;
  return {
    serverVersion: etcdVersion,
    clusterVersion: () => member.clusterVersion,
    storageVersion: () => member.storageVersion ?? "unknown",
    metrics: async () => (await metrics.scrape()).text,
    debugVars: () => debugVars(member),
    health: {
      activeAlarms: () => member.alarms.active(),
      hasLeader: () => member.raft.leader !== 0n,
      isLearner: () => member.isLearner,
      diskTrouble: () => member.diskTrouble,
      slowness: () => member.slowness,
      checkRead: (options) => member.checkRead(options),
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
