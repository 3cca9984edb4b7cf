import type { Server } from "node:http";
import type { Socket } from "node:net";
import { Namespace } from "../../client/namespace/index.ts";
import { discoverServers, formatRecordUrl } from "../../client/srv/index.ts";
import { errorMessage, type Logger, Turns } from "../../platform/base/index.ts";
import { CliError, type CliInvocation, exitCodes, type FlagValues } from "../../platform/cli/index.ts";
import {
  type ConnectionLimiter,
  internalErrorReporter,
  Log,
  limitConnections,
  limitGarbage,
  Metrics,
  onReloadSignal,
  openClientMemory,
  openListener,
  parseListenUrl,
  RealClock,
  resolveListenUrl,
  runUntilStopped,
  SystemdNotify,
  surviveUncaughtErrors,
} from "../../platform/host/index.ts";
import { createGrpcServer, type GrpcServer } from "../../wire/grpc/index.ts";
import { http1Server, http2Handler, profileEndpoints } from "../../wire/http/index.ts";
import { Cluster } from "./cluster/cluster.ts";
import { followFiles, followMembers, rejectNamedCertificate, reloadFiles } from "./cluster/follow.ts";
import { httpEndpoints } from "./http-endpoints.ts";
import { proxyLimits } from "./limits.ts";
import { type ListenerTls, openListenerTls } from "./listener-tls.ts";
import { allMethods } from "./services/all-methods.ts";
import { callHooks } from "./services/call-hooks.ts";
import { memberListMethod, Registration } from "./services/members.ts";
import { MessageLog } from "./services/message-log.ts";
import { OwnedKeys } from "./services/owned-keys.ts";
import {
  clusterTls,
  listenerTls,
  loadCredentials,
  messageLimits,
  parseDiscoveryFlags,
  proxyGroup,
} from "./settings.ts";

const listenSetting = "--listen-addr";

interface Deps {
  readonly clock: RealClock;
  readonly log: Log;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

/** Serves clients until a signal stops it. @throws {CliError} if it cannot start */
export async function start({ flags, io }: CliInvocation): Promise<void> {
  const clock = new RealClock();
  const level = flags.bool("debug") ? "debug" : "info";
  const log = new Log({ clock, level, journalStream: io.env.JOURNAL_STREAM });
  const deps = { clock, log, logger: log.logger("grpc-proxy"), metrics: new Metrics() };
  try {
    await serve(flags, deps);
  } catch (error) {
    log.flushNow();
    if (error instanceof CliError) throw error;
    throw new CliError(exitCodes.error, errorMessage(error), { cause: error });
  }
}

async function serve(flags: FlagValues, deps: Deps): Promise<void> {
  const { clock, log, logger, metrics } = deps;
  const group = proxyGroup(flags);
  const tlsSettings = listenerTls(flags);
  const limits = messageLimits(flags);
  const url = await resolveListenUrl(flags.text("listen-addr"), { setting: listenSetting, scheme: "http" });
  const target = parseListenUrl(url);
  const host = target.kind === "tcp" ? target.host : "localhost";
  const tls = await openListenerTls(tlsSettings, { ...deps, host });
  const { runtimeBytes } = proxyLimits;
  const budget = openClientMemory(
    { configuredBytes: flags.number("client-memory-bytes"), runtimeBytes, requestBytesMax: limits.sendBytesMax },
    { clock, logger, metrics: metrics.etcd },
  );
  const cluster = await openCluster(flags, { ...limits, budgetBytes: budget.fullBytes }, deps);
  const namespace = new Namespace(flags.text("namespace"));
  followMembers(cluster, flags.durationMs("endpoints-auto-sync-interval"), deps);
  const memberDeps = { cluster, namespace, clock, logger };
  const leasingPrefix = flags.text("experimental-leasing-prefix");
  const owned = new OwnedKeys({
    ...memberDeps,
    prefix: leasingPrefix,
    onHit: () => metrics.etcd.etcd_grpc_proxy_cache_hits_total.inc(),
  });
  const leasing = leasingPrefix === "" ? undefined : { prefix: leasingPrefix, owned };
  const methods = allMethods({
    cluster,
    namespace,
    clock,
    metrics,
    leasing,
    budget,
    messages: flags.bool("experimental-enable-grpc-logging") ? new MessageLog(logger) : undefined,
    memberList: (forward) => memberListMethod(group, { ...memberDeps, forward }),
  });
  const profiles = flags.bool("enable-pprof") ? await startProfiles(clock) : undefined;
  const endpoints = httpEndpoints({ cluster, metrics, profiles });
  const onInternalError = internalErrorReporter({ clock, logger, metrics: metrics.etcd });
  const turns = new Turns(clock);
  const http1 = http1Server(endpoints, logger, { onInternalError, turns });
  const server = createGrpcServer({
    clock,
    logger,
    onInternalError,
    http1,
    budget,
    turns,
    maxReceiveBytes: limits.requestBytesMax,
    hooks: callHooks(metrics),
    onPlainRequest: http2Handler(endpoints, logger, { onInternalError, turns }),
    maxConcurrentStreams: flags.number("max-concurrent-streams"),
    keepalive: {
      minTimeMs: flags.durationMs("grpc-keepalive-min-time"),
      intervalMs: flags.durationMs("grpc-keepalive-interval"),
      timeoutMs: flags.durationMs("grpc-keepalive-timeout"),
    },
  });
  server.addService(methods);
  const limiters = limitConnections({ clock, logger, metrics: metrics.etcd });
  const listeners = [
    await openListener(url, {
      setting: listenSetting,
      limiter: limiters.client,
      onConnection: acceptWith((socket) => server.accept(socket), tls),
    }),
  ];
  const metricsUrl = flags.text("metrics-addr");
  if (metricsUrl !== "") {
    const page = http1Server(endpoints, logger, { onInternalError });
    listeners.push(await listenForMetrics(metricsUrl, { page, tls, limiter: limiters.metrics }));
    logger.info("listening for metrics", { address: metricsUrl });
  }
  await metrics.prepare();
  onReloadSignal(() => {
    logger.info("received signal; reloading the TLS files", { signal: "SIGHUP" });
    void reloadFiles(cluster, flags.text("cert"), logger);
    tls?.reload().catch((error: unknown) => {
      logger.error("cannot reload the TLS files", { error: String(error) });
    });
  });
  const notify = new SystemdNotify({ clock, log: logger, env: process.env });
  const address = listeners[0]!.url.replace(/^http:\/\//, "");
  logger.info("started gRPC proxy", { address, endpoints: cluster.endpoints });
  limitGarbage();
  notify.ready(`serving ${address} for ${cluster.endpoints.join(", ")}`);
  const registration = group.prefix === "" ? undefined : new Registration(group, memberDeps);
  surviveUncaughtErrors(onInternalError);
  await Promise.all([registration?.start(), leasing?.owned.start()]);
  await runUntilStopped({ log, logger, notify }, async () => {
    await Promise.all([registration?.stop(), leasing?.owned.stop(), ...listeners.map((listener) => listener.close())]);
    await stopWithin(server, clock);
    cluster.close();
  });
}

async function openCluster(
  flags: FlagValues,
  {
    budgetBytes,
    ...limits
  }: { readonly sendBytesMax: number; readonly receiveBytesMax: number; readonly budgetBytes: number },
  { clock, logger }: Deps,
): Promise<Cluster> {
  const credentials = await loadCredentials(flags);
  const endpoints = await resolveEndpoints(flags, logger);
  const tls = clusterTls(flags, endpoints);
  const pingMs = flags.durationMs("dial-keepalive-time");
  const hasKeepalive = pingMs > 0 || flags.isGiven("dial-keepalive-timeout");
  const readTimeoutMs = hasKeepalive ? pingMs + flags.durationMs("dial-keepalive-timeout") : 0;
  await rejectNamedCertificate(flags.text("cert"));
  if (flags.bool("insecure-skip-tls-verify")) {
    logger.warn("member certificates are not verified (--insecure-skip-tls-verify)");
  }
  const cluster = new Cluster(
    { endpoints, tls, credentials, ...limits },
    // `rejectNamedCertificate` cannot cover a certificate that is replaced later, so members are told to ignore it.
    { clock, logger, budgetBytes, readTimeoutMs, hidesCertificate: tls?.certFile !== undefined },
  );
  followFiles(cluster, tls, { clock, logger });
  return cluster;
}

/** The endpoints from DNS, or else from `--endpoints`. @throws {Error} */
async function resolveEndpoints(flags: FlagValues, logger: Logger): Promise<readonly string[]> {
  const discovery = parseDiscoveryFlags(flags);
  const records = discovery.domain === "" ? [] : await discoverServers(discovery, logger);
  if (records.length > 0) return records.map(formatRecordUrl);
  const given = flags.list("endpoints").filter((text) => text.trim() !== "");
  if (given.length > 0) return given;
  throw new Error("no endpoints found (--endpoints); expected host:port,...");
}

interface MetricsListener {
  readonly page: Server;
  readonly tls: ListenerTls | undefined;
  readonly limiter: ConnectionLimiter;
}

/** @throws {Error} that names the flag */
async function listenForMetrics(url: string, { page, tls, limiter }: MetricsListener) {
  try {
    parseListenUrl(url);
  } catch (error) {
    throw new Error(`${errorMessage(error)} (--metrics-addr)`, { cause: error });
  }
  const isSecure = url.startsWith("https:");
  if (isSecure && tls === undefined) {
    throw new Error(`Cannot listen on ${url} (--metrics-addr): https requires --cert-file and --key-file`);
  }
  return openListener(url, {
    setting: "--metrics-addr",
    limiter,
    onConnection: acceptWith((socket) => void page.emit("connection", socket), isSecure ? tls : undefined),
  });
}

function acceptWith(accept: (socket: Socket) => void, tls: ListenerTls | undefined): (socket: Socket) => void {
  return tls === undefined ? accept : (socket) => tls.acceptor.accept(socket, accept);
}

async function startProfiles(clock: RealClock) {
  const { Profiler } = await import("../../wire/pprof/index.ts");
  return profileEndpoints(await Profiler.start(clock));
}

/** Stops gracefully, and forcibly after the grace period, because watches never end by themselves. */
async function stopWithin(server: GrpcServer, clock: RealClock): Promise<void> {
  const graceful = server.gracefulStop();
  const cut = clock.after(proxyLimits.stopGraceMs, () => void server.stop());
  await graceful;
  cut.cancel();
}
