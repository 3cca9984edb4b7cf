// The steps of a member's start, in their order. docs/internals/request-paths.md has a summary.
import { channel } from "node:diagnostics_channel";
import { applianceCommit, applianceVersion, type Clock } from "../../platform/base/index.ts";
import {
  ignoredLineWarnings,
  listFeatures,
  type RunResolution,
  readUnitFiles,
  type Settings,
  type UnitEnvironment,
} from "../../platform/config/index.ts";
import {
  exitWithSignal,
  type Log,
  limitGarbage,
  Metrics,
  onReloadSignal,
  onStopSignals,
  type ProcessWatchdog,
  SocketStore,
  SystemdNotify,
  stallCheckMsMax,
} from "../../platform/host/index.ts";
import { loadNativeChecksums } from "../../store/backend/index.ts";
import { listPinned, lockDataDir } from "../../store/datadir/layout/index.ts";
import type { Member } from "../core/index.ts";
import { FullClusterError } from "../join/index.ts";
import { watchLimitsFile } from "../limits-file/index.ts";
import { describeStart, findOtherMember, openMemberTls, startServer } from "../process/index.ts";
import { checkDataDir } from "./check-data-dir.ts";
import { openLastBackup } from "./conditions/last-backup.ts";
import { readMachineFacts } from "./conditions/machine-facts.ts";
import { MemberConditions } from "./conditions/member-conditions.ts";
import { describeSetup, listMemberMismatches } from "./conditions/member-mismatches.ts";
import { listTraits, PeerComparison } from "./conditions/peer-comparison.ts";
import { findClusterFor } from "./find-cluster.ts";
import { Lifecycle } from "./lifecycle.ts";
import { Listeners } from "./listeners.ts";
import { MovedMembers } from "./moved-members.ts";
import { openAuditLog } from "./open-audit-log.ts";
import { openMember } from "./open-member.ts";
import { loadConsole, openCerts, openTraces, startProfiler } from "./optional-features.ts";
import { maintainPeersFile } from "./peers-file.ts";
import { reportStatus, statusLine } from "./report-status.ts";
import { requireLogins, rootPasswordVariable } from "./require-logins.ts";
import { takeInheritedFault } from "./restart-for-repair.ts";
import { adviseMove, warnReaddressed } from "./warn-readdressed.ts";
import { watchEventLoop } from "./watch-event-loop.ts";

/** How long running calls may take to finish when the member stops. */
const stopGraceMs = 300;

/**
 * Runs a member until it is told to stop. Resolves when it serves, or if --discovery finds the cluster full and the
 * fallback is proxy.
 */
export function runMember(
  resolution: RunResolution,
  { environment, watchdog }: Pick<StartDeps, "environment" | "watchdog">,
): Promise<undefined | "cluster is full"> {
  const { settings } = resolution;
  const start = { settings, env: environment.env, caller: "server/startup/run-member.ts" };
  return startServer(start, async ({ clock, log }) => {
    try {
      await serve(resolution, { clock, log, environment, watchdog });
      return undefined;
    } catch (error) {
      // As in etcd, this is for v2 discovery only.
      const becomesProxy = settings.discovery !== "" && settings.discoveryFallback === "proxy";
      if (!(error instanceof FullClusterError && becomesProxy)) throw error;
      const reason = { error: error.message, "discovery-fallback": settings.discoveryFallback };
      log.logger("server/startup/run-member.ts").warn("the cluster is full; becoming a proxy", reason);
      await log.close();
      return "cluster is full";
    }
  });
}

interface StartDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly environment: UnitEnvironment;
  readonly watchdog: ProcessWatchdog;
}

type ProcessParts = Readonly<Awaited<ReturnType<typeof prepareProcess>>>;
type MemberParts = Readonly<Awaited<ReturnType<typeof openParts>>>;

/** The steps of a start. From `handleStops` on, a stop or a repair may overtake them: see `Lifecycle`. */
async function serve(resolution: RunResolution, deps: StartDeps): Promise<void> {
  const parts = await openParts(resolution, await prepareProcess(resolution, deps));
  handleStops(parts);
  await serveClients(parts);
}

/** Sets up everything that does not depend on the data directory. */
async function prepareProcess(resolution: RunResolution, deps: StartDeps) {
  const { clock, log, environment } = deps;
  const { settings } = resolution;
  const logger = log.logger("server/startup/run-member.ts");
  describeStart(resolution, logger);
  limitGarbage();
  await loadNativeChecksums().catch((error: unknown) =>
    logger.warn("cannot load the native checksums; using slower ones", { error: String(error) }),
  );
  if (settings.proxy !== "off") {
    const reason = { proxy: settings.proxy, "data-dir": settings.dataDir };
    logger.warn("--proxy has no effect: the data directory holds a member", reason);
  }
  const unitFiles = await readUnitFiles(environment);
  for (const { message, fields } of ignoredLineWarnings(unitFiles)) {
    logger.warn(message, fields);
  }
  const notify = new SystemdNotify({ clock, log: logger, env: process.env });
  // The service may have been a proxy until this restart.
  if (process.env.LISTEN_FDNAMES) new SocketStore(process.env, logger).releaseUnused();
  const fault = takeInheritedFault();
  const lifecycle = new Lifecycle(clock, log);
  const metrics = createMetrics(settings);
  const audit = openAuditLog(settings, { log, clock, metrics });
  const limits =
    settings.limitsFile === ""
      ? undefined
      : await watchLimitsFile(settings.limitsFile, { clock, logger: log.logger("limits-file") });
  if (settings.heartbeatIntervalMs > stallCheckMsMax) watchEventLoop(clock, metrics.stages);
  return { ...deps, settings, logger, unitFiles, notify, fault, lifecycle, metrics, audit, limits };
}

/** Finds the cluster, binds the listeners, locks the data directory and starts raft. */
async function openParts(resolution: RunResolution, parts: ProcessParts) {
  const { settings, clock, log, logger, unitFiles, notify, fault, metrics } = parts;
  const { fatal } = parts.lifecycle;
  const isNew = await checkDataDir(settings, { clock, logger });
  // The settings for a first start would bootstrap a second cluster.
  if (isNew && fault !== undefined) {
    throw new Error(`Cannot repair the member: ${settings.dataDir} is empty; mount its disk, or replace the member`);
  }
  const disks = [settings.dataDir, ...(await listPinned(settings.dataDir)), settings.walDir].filter(Boolean);
  const directories = [".", ...(parts.environment.env.STATE_DIRECTORY?.split(":") ?? [])];
  const other = isNew ? await findOtherMember(resolution, unitFiles, directories) : undefined;
  if (other !== undefined)
    throw new Error(`Cannot start: ${settings.dataDir} holds no member, and ${other.evidence}: ${other.remedy}`);
  notify.status(isNew ? "looking for the cluster" : "loading");
  const profiler = await startProfiler(settings, clock);
  const traces = await openTraces(settings, { clock, logger: log.logger("tracing") });
  const certs = await openCerts(settings, { clock, logger: log.logger("certs") });
  const tls = await openMemberTls(resolution, { clock, metrics: metrics.etcd, logger: log.logger("tls") });
  onReloadSignal(() => {
    logger.info("received signal; reloading the TLS files", { signal: "SIGHUP" });
    tls.reload().catch((error: unknown) => {
      logger.error("cannot reload the TLS files", { error: String(error) });
    });
  });
  if (isNew) notify.status([...tls.listInvalidCertificates(), "looking for the cluster"].join(", "));
  const routes = tls.peerRoutes;
  const found = isNew ? await findClusterFor(resolution, { clock, logger, routes }) : undefined;
  const listeners = await Listeners.bind(settings, { clock, logger, metrics: metrics.etcd }).catch((error: unknown) => {
    throw isNew ? error : adviseMove(error, settings.name);
  });
  const lock = await lockDataDir(settings.dataDir, { clock, log: logger });
  const moved = isNew ? undefined : await MovedMembers.read(settings.dataDir);
  const probes = new PeerComparison(listTraits(settings), clock);
  const running = await openMember(settings, {
    clock,
    log,
    metrics,
    listeners,
    tls,
    certs,
    probes,
    moved,
    found,
    notify,
    fault,
    fatal,
  });
  certs?.start({ member: running.member, tls });
  describeMember(log, running.member);
  return { ...parts, disks, profiler, traces, certs, tls, listeners, lock, moved, probes, running };
}

/** Ends the process on a signal, when the member is removed, or for a repair. */
function handleStops(parts: MemberParts): void {
  const { settings, log, logger, notify, lifecycle, limits, traces, certs, tls, listeners, lock, running } = parts;
  const { fatal } = lifecycle;
  const stop = (): Promise<void> => lifecycle.stop((service) => shutDown(service?.savePeersFile));
  // This is not the reverse order of the start: clients go first, and peers stay until leadership is transferred.
  const shutDown = async (savePeersFile?: () => Promise<void>): Promise<void> => {
    notify.stopping("stopping");
    await listeners.close(stopGraceMs);
    limits?.stop();
    await savePeersFile?.();
    await running.stop();
    await listeners.closePeers();
    await traces?.stop();
    certs?.stop();
    tls.stop();
    lock.release();
    logger.info("closed etcd server", { name: settings.name, "data-dir": settings.dataDir });
    await log.close();
  };
  onStopSignals({
    graceful: (signal) => {
      logger.info("received signal; shutting down", { signal });
      stop().then(() => exitWithSignal(signal), fatal);
    },
    forced: () => log.flushNow(),
  });
  // As in etcd, a removed member has not failed: its service manager must not restart it.
  running.removed.then(stop).then(() => process.exit(0), fatal);
  void running.repairDue?.then((due) =>
    lifecycle.restart(due, () => Promise.allSettled([listeners.close(0), running.stop()])),
  );
}

/** Waits until the member has joined its cluster, and then accepts clients. */
async function serveClients(parts: MemberParts): Promise<void> {
  const { settings, environment, clock, log, logger, notify, lifecycle, metrics, audit, limits } = parts;
  const { disks, profiler, traces, certs, tls, listeners, moved, probes, running } = parts;
  const { member } = running;
  const readLastBackup = openLastBackup(environment.env, clock);
  const readMachine = async () => ({ ...(await readMachineFacts(disks)), backupAtMs: await readLastBackup() });
  const conditions = new MemberConditions({
    name: settings.name,
    member,
    clock,
    metrics: metrics.etcd,
    probes,
    readMachine,
    listMismatches: () => listMemberMismatches(settings, member),
    listRejections: () => tls.listRejections(),
    describeSetup: () => describeSetup(settings, member),
    findRenewalObstacle: () => (settings.autoRenewCerts && certs === undefined ? "unreplaceable" : certs?.obstacle),
    countClonedProxies: () => listeners.proxyContacts.countCloned(),
  });
  const status = { member, tls, conditions, isReady: () => !lifecycle.isStarting() };
  reportStatus(status, { clock, notify });
  // The modules for /metrics are loaded while the member waits for its peers. If they were loaded on first use, an
  // upgrade could have replaced their files by then.
  const prepared = metrics.prepare().catch(({ message }: Error) => {
    logger.warn("cannot load the modules for /metrics", { error: message });
  });
  try {
    await Promise.all([running.ready, prepared]);
  } catch (error) {
    // A member that is stopped while it waits for the others has not failed to start.
    if (lifecycle.isStarting()) throw error;
    return;
  }
  const rootPassword = environment.env[rootPasswordVariable] ?? "";
  if (rootPassword !== "") {
    const isStopping = (): boolean => !lifecycle.isStarting();
    await requireLogins(member, rootPassword, { clock, logger, isStopping });
    // A stop may have interrupted `requireLogins`, and clients must not be served without authentication.
    if (isStopping()) return;
  }
  listeners.serve(settings, {
    member,
    clock,
    logger: log.logger("api"),
    metrics,
    tls,
    conditions,
    audit,
    limits,
    profiler,
    traces,
    certs,
    console: settings.console ? await loadConsole({ member, settings, clock }) : undefined,
  });
  logger.info("ready to serve client requests");
  const advertised = settings.initialAdvertisePeerUrls.map(({ href }) => href);
  if (moved === undefined) {
    const members = await member.members.list({ linearizable: false });
    warnReaddressed({ memberId: member.id, members, advertised }, logger);
  } else {
    moved.record({ member, advertised, clock, logger }).catch((error: unknown) => {
      logger.warn("cannot finish updating the URLs of moved members", { error: String(error) });
    });
  }
  const savePeersFile = maintainPeersFile(settings, { member, clock, logger });
  lifecycle.served({ savePeersFile });
  parts.watchdog.isAlive = () => member.status.isAlive;
  notify.ready(statusLine(status));
  // packaging/save-bytecode.mjs waits for this, as all code of a start has run by now.
  channel("etcd:ready").publish(undefined);
}

/** Creates the metrics, and sets those that never change. */
function createMetrics(settings: Settings): Metrics {
  const metrics = new Metrics({ extensive: settings.metrics === "extensive" });
  metrics.etcd.etcd_server_go_version.labels(process.version).set(1);
  metrics.etcd.etcd_server_appliance_version.labels(applianceVersion).set(1);
  metrics.etcd.etcd_server_appliance_build_info.labels(applianceVersion, applianceCommit).set(1);
  for (const { name, stage, isEnabled } of listFeatures(settings)) {
    metrics.etcd.etcd_server_feature_enabled.labels(name, stage).set(isEnabled ? 1 : 0);
  }
  return metrics;
}

/** Adds the member's IDs, term and revision to its journal entries. */
function describeMember(log: Log, member: Member): void {
  log.describeMember(() => ({
    member: member.id.toString(16),
    cluster: member.clusterId.toString(16),
    term: member.raft.term,
    revision: Number(member.header().revision),
    listNames: () => member.status.names,
  }));
}
