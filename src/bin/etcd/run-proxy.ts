import { randomBytes } from "node:crypto";
import { Resolver } from "node:dns/promises";
import { mkdir, readFile } from "node:fs/promises";
import { METHODS } from "node:http";
import type { Socket } from "node:net";
import { join } from "node:path";
import {
  type Clock,
  isMismatch,
  type Logger,
  proxyConditionCatalog,
  sleep,
  type Timer,
} from "../../platform/base/index.ts";
import { listMemberFlags, type RunResolution, type Settings } from "../../platform/config/index.ts";
import { lookupSrv } from "../../platform/dial/index.ts";
import {
  exitWithSignal,
  exportConditions,
  internalErrorReporter,
  type Listener,
  type Log,
  limitConnections,
  limitGarbage,
  Metrics,
  onReloadSignal,
  onStopSignals,
  openClientMemory,
  replaceFile,
  SocketStore,
  SystemdNotify,
  surviveUncaughtErrors,
} from "../../platform/host/index.ts";
import {
  ClusterProxy,
  decodeKnownCluster,
  encodeKnownCluster,
  type ProxyDeps,
  type ProxyOptions,
} from "../../proxy/reverse/index.ts";
import { listUrls } from "../../server/join/index.ts";
import { fetchMembers } from "../../server/peer/index.ts";
import {
  acceptAt,
  compareRole,
  describeStart,
  findExposedUrl,
  groupByAddress,
  startServer,
} from "../../server/process/index.ts";
import { lockDataDir, prepareDataDir } from "../../store/datadir/layout/index.ts";
import { decodeMembers } from "../../store/membership/index.ts";
import { createAccessRules } from "../../wire/http/index.ts";
import { describeProxy } from "./describe-proxy.ts";
import { memberConnections } from "./member-connections.ts";
import { openProxyTls, type ProxyTls } from "./proxy-tls.ts";

/** How long running requests may take to finish when the proxy stops. */
const stopGraceMs = 1_000;
/** How long the connections that were accepted last have to send their request before the proxy stops. */
const lastRequestsMs = 250;
/** Readiness is reported after this time even if no member is reachable, so that booting does not block. */
const readyMsMax = 1_000;
/** Timeout for a request to a peer URL. */
const peerTimeoutMs = 5_000;
/** The memory that a proxy needs without any clients. */
const runtimeBytes = 64 * 2 ** 20;
/** The largest request that a member accepts by default. */
const requestBytesMax = 2 * 2 ** 20;

/** Runs a reverse proxy to the cluster until it is told to stop. */
export async function runProxy(resolution: RunResolution): Promise<void> {
  const start = { settings: resolution.settings, env: process.env, caller: "bin/etcd/run-proxy.ts" };
  await startServer(start, (deps) => {
    const sockets = new SocketStore(process.env, deps.log.logger(start.caller));
    // Unused stored sockets are released even on failure, so that clients do not wait for a proxy that cannot start.
    return serve(resolution, { ...deps, sockets }).finally(() => sockets.releaseUnused());
  });
}

async function serve(
  resolution: RunResolution,
  { clock, log, sockets }: { readonly clock: Clock; readonly log: Log; readonly sockets: SocketStore },
): Promise<void> {
  const { settings } = resolution;
  const logger = log.logger("bin/etcd/run-proxy.ts");
  describeStart(resolution, logger);
  const ignored = listMemberFlags(resolution.provenance);
  if (ignored.length > 0) {
    logger.warn("settings for members have no effect on a proxy", { settings: ignored });
  }
  const notify = new SystemdNotify({ clock, log: logger, env: process.env });
  notify.status("looking for the cluster");
  const metrics = new Metrics({ extensive: settings.metrics === "extensive" });
  const tls = await openProxyTls(resolution, { clock, metrics: metrics.etcd, logger: log.logger("tls") });
  onReloadSignal(() => {
    tls.reload().catch((error: unknown) => {
      logger.error("cannot reload the TLS files", { error: String(error) });
    });
  });
  await prepareDataDir(settings.dataDir);
  const lock = await lockDataDir(settings.dataDir, { clock, log: logger });
  const directory = join(settings.dataDir, "proxy");
  await mkdir(directory, { recursive: true, mode: 0o700 });
  const file = join(directory, "cluster");
  // A client counts as two descriptors, because an HTTP/1.1 request also needs its own connection to a member.
  const limiters = limitConnections({ clock, logger, metrics: metrics.etcd }, 2);
  const deps = createProxyDeps(settings, { clock, logger, metrics, tls, file, limiters });
  const options = await loadProxyOptions(resolution, { clock, logger: log.logger("proxy"), file });
  const certs = settings.autoRenewCerts ? await import("../../server/certs/index.ts") : undefined;
  const proxy = new ClusterProxy(options, deps);
  exportConditions(metrics.etcd, { catalog: proxyConditionCatalog, list: () => proxy.listConditions() });
  // Upstream's alert etcdNoLeader also selects proxies. Each problem means that no member with a leader is in reach.
  metrics.etcd.etcd_server_has_leader.readFrom(() => Number(proxy.listConditions().every(isMismatch)));
  const listeners = await listen(settings, { proxy, tls, clock, limiters, sockets });
  for (const { url } of listeners) logger.info("serving client traffic", { address: url });
  proxy.start();
  const renewer = certs?.ProxyRenewer.start(settings, {
    clock,
    logger: log.logger("certs"),
    proxy,
    tls,
    env: process.env,
  });
  surviveUncaughtErrors(deps.onInternalError);
  limitGarbage();
  const readyTimer = reportStatus(settings, { proxy, notify, clock, logger });
  onStopSignals({
    graceful: (signal) => {
      logger.info("received signal; shutting down", { signal });
      readyTimer.cancel();
      notify.stopping("stopping");
      void (async () => {
        await Promise.all(listeners.map((listener) => listener.close()));
        if (sockets.isAvailable) await sleep(clock, lastRequestsMs);
        await proxy.stop(stopGraceMs);
        renewer?.stop();
        tls.stop();
        lock.release();
        logger.info("closed the proxy", { "data-dir": settings.dataDir });
        await log.close();
        exitWithSignal(signal);
      })();
    },
    forced: () => log.flushNow(),
  });
}

/** @returns the timer that reports readiness without a member */
function reportStatus(
  settings: Settings,
  deps: Pick<Environment, "clock" | "logger"> & { readonly proxy: ClusterProxy; readonly notify: SystemdNotify },
): Timer {
  const { proxy, notify, clock, logger } = deps;
  const reportReady = (): void => notify.ready(statusLine(settings, proxy));
  const timer = clock.after(readyMsMax, reportReady);
  let hasForwarded = false;
  proxy.onChange(() => {
    if (hasForwarded || proxy.members.length === 0) return notify.status(statusLine(settings, proxy));
    hasForwarded = true;
    logger.info("ready to forward client requests", { members: proxy.members });
    timer.cancel();
    reportReady();
  });
  return timer;
}

function statusLine({ proxy: mode }: Settings, proxy: ClusterProxy): string {
  const conditions = proxy.listConditions();
  const warnings = conditions.filter(isMismatch).map(({ text }) => `WARNING: ${text}`);
  const kind = [...warnings, mode === "readonly" ? "read-only proxy" : "proxy"].join(", ");
  const { members } = proxy;
  const condition = conditions.find((one) => !isMismatch(one));
  if (condition !== undefined) return `${kind}, ${condition.text}`;
  return `${kind} to ${members.length} of ${proxy.memberCount} members: ${members.join(", ")}`;
}

async function loadProxyOptions(
  { settings, provenance }: RunResolution,
  { clock, logger, file }: { readonly clock: Clock; readonly logger: Logger; readonly file: string },
): Promise<ProxyOptions> {
  const text = await readFile(file, "utf8").catch(() => undefined);
  let known: ProxyOptions["known"];
  try {
    known = text === undefined ? undefined : decodeKnownCluster(text);
  } catch (error) {
    logger.warn("cannot use the saved list of members", { path: file, error: String(error) });
  }
  return {
    clock,
    logger,
    known,
    mismatches: compareRole(settings, "proxy"),
    id: `etcd-${randomBytes(8).toString("hex")}`,
    isReadonly: settings.proxy === "readonly",
    isLocalOnly: findExposedUrl(settings) === undefined,
    advertisedUrls:
      provenance.advertiseClientUrls.source.kind === "default"
        ? []
        : settings.advertiseClientUrls.map(({ href }) => href),
    access: createAccessRules(settings),
    failureWaitMs: settings.proxyFailureWaitMs,
    refreshIntervalMs: settings.proxyRefreshIntervalMs,
    dialTimeoutMs: settings.proxyDialTimeoutMs,
    readTimeoutMs: settings.proxyReadTimeoutMs,
    writeTimeoutMs: settings.proxyWriteTimeoutMs,
    concurrentStreamsMax: settings.maxConcurrentStreams,
    keepalive: {
      minTimeMs: settings.grpcKeepaliveMinTimeMs,
      intervalMs: settings.grpcKeepaliveIntervalMs,
      timeoutMs: settings.grpcKeepaliveTimeoutMs,
    },
  };
}

interface Environment {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly tls: ProxyTls;
  readonly file: string;
  readonly limiters: ReturnType<typeof limitConnections>;
}

function createProxyDeps(settings: Settings, { clock, logger, metrics, tls, file, limiters }: Environment): ProxyDeps {
  const { dialPeer, ...connections } = memberConnections(tls, process.env);
  const resolver = new Resolver();
  // The lookup repeats every second while no member is reachable, so it logs at debug level. The proxy logs each
  // failure once.
  const quiet: Logger = {
    debug: (message, fields) => logger.debug(message, fields),
    info: (message, fields) => logger.debug(message, fields),
    warn: (message, fields) => logger.debug(message, fields),
    error: (message, fields) => logger.error(message, fields),
  };
  const { etcd } = metrics;
  // Nearly all gRPC calls use these counters. Looking them up per call would cost more than incrementing them.
  const requests = etcd.etcd_proxy_requests_total.labels("POST");
  const handled = etcd.etcd_proxy_handled_total.labels("POST", "200");
  const size = { configuredBytes: settings.clientMemoryBytes, runtimeBytes, requestBytesMax };
  return {
    ...connections,
    budget: openClientMemory(size, { clock, logger, metrics: etcd }),
    describe: () => describeProxy(settings, metrics),
    certificateEnd: tls.certificateEnd,
    borrowDescriptor: () => limiters.client.borrow(),
    endpoints: settings.proxyEndpoints.map(({ href }) => href),
    async findSeeds() {
      const clientUrls = settings.proxyEndpoints.map(({ href }) => href);
      if (clientUrls.length > 0) return { peerUrls: [], clientUrls };
      return listUrls(settings, { logger: quiet, lookupSrv: (name) => lookupSrv(name, resolver) });
    },
    async queryPeer(url) {
      const options = { clock, dial: dialPeer, timeoutMs: peerTimeoutMs };
      const { clusterId, membersJson } = await fetchMembers(url, options);
      return { clusterId, members: decodeMembers(membersJson) };
    },
    save: (known) => replaceFile(file, encodeKnownCluster(known), { mode: 0o600 }),
    metrics: async () => (await metrics.scrape()).text,
    onInternalError: internalErrorReporter({ clock, logger, metrics: etcd }),
    onResponse(sentMethod, status, trouble) {
      if (sentMethod === "POST" && status === 200 && trouble === undefined) {
        requests.inc();
        handled.inc();
        return;
      }
      // HTTP/2 allows any text as a method, and each label value is kept forever.
      const method = METHODS.includes(sentMethod) ? sentMethod : "OTHER";
      etcd.etcd_proxy_requests_total.labels(method).inc();
      if (trouble === undefined) etcd.etcd_proxy_handled_total.labels(method, String(status)).inc();
      else etcd.etcd_proxy_dropped_total.labels(method, String(trouble)).inc();
    },
  };
}

/** @throws {ListenError} naming the setting and the address */
function listen(
  settings: Settings,
  {
    proxy,
    tls,
    clock,
    limiters,
    sockets,
  }: Pick<Environment, "tls" | "clock" | "limiters"> & { readonly proxy: ClusterProxy; readonly sockets: SocketStore },
): Promise<Listener[]> {
  const wanted = [
    ...groupByAddress(settings.listenClientUrls).map((address) => ({ address, setting: "--listen-client-urls" })),
    ...groupByAddress(settings.listenClientHttpUrls).map((address) => ({
      address,
      setting: "--listen-client-http-urls",
    })),
    ...groupByAddress(settings.listenMetricsUrls).map((address) => ({ address, setting: "--listen-metrics-urls" })),
  ];
  const options = wanted.map(({ address, setting }) => {
    const isForMetrics = setting === "--listen-metrics-urls";
    const limiter = isForMetrics ? limiters.metrics : limiters.client;
    const accept = (socket: Socket): void => (isForMetrics ? proxy.acceptForMetrics(socket) : proxy.accept(socket));
    const onConnection = (socket: Socket) => acceptAt(address, socket, { accept, tls: tls.clients, clock });
    const reusePort = settings.socketReusePort;
    return { url: address[0].href, setting, onConnection, reusePort, limiter };
  });
  return sockets.listen(options);
}
