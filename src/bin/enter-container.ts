// The `etcd` entry point of the container image. Prepares the container, then execs the server under the same process
// ID.

import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { LightClient } from "../client/light/index.ts";
import { isLoopback, parseDialAddress } from "../platform/address/index.ts";
import { sleep } from "../platform/base/index.ts";
import { ConfigError, type RunResolution, resolveSettings, type Settings } from "../platform/config/index.ts";
import { keepAliveDuring, Log, RealClock } from "../platform/host/index.ts";
import {
  becomeOwnUser,
  bitnamiDataDir,
  type Environment,
  findDataDirOverride,
  isForBitnami,
  isYes,
  joinCluster,
  listNeededPaths,
  requireRootPassword,
  translateBitnami,
  withFileContents,
  withoutOverriddenDefaults,
} from "../server/container/index.ts";
import { tlsAsClient } from "../server/process/index.ts";
import { rootPasswordVariable } from "../server/startup/require-logins.ts";
import { inspectDataDir } from "../store/datadir/layout/index.ts";

/** Where the package in the image installs its programs. */
const programs = "/usr/bin";

/** Where people mount settings for Bitnami's image. */
const configFiles = ["etcd.yaml", "etcd.conf.yml"].map((name) => `/opt/bitnami/etcd/conf/${name}`);

/** Timeout for joining a cluster. On expiry the container exits and is restarted. */
const joinTimeoutMs = 60_000;
const joinRetryMs = 1_000;

const clock = new RealClock();
const log = new Log({ clock });
const logger = log.logger("bin/enter-container.ts");

async function main(): Promise<void> {
  const argv = process.argv.slice(2);
  const given = withFileContents(withoutOverriddenDefaults(process.env, argv), (path) => readFileSync(path));
  const { env: translated, notes } = translateBitnami(given, configFiles.find(existsSync));
  for (const note of notes) logger.warn(note);
  const env = isForBitnami(given)
    ? await withBitnamiDataDir(translated, await resolveRunSettings(argv, translated))
    : translated;
  const resolution = await resolveRunSettings(argv, env);
  const changed = resolution === undefined ? env : { ...env, ...(await prepare(resolution, given)) };
  await log.close();
  const defined = Object.entries(changed).filter(([, value]) => value !== undefined);
  process.execve!(join(programs, "etcd"), ["etcd", ...argv], Object.fromEntries(defined));
}

/** Returns undefined if the arguments start no server or are invalid. The server itself reports such errors. */
async function resolveRunSettings(argv: readonly string[], env: Environment): Promise<RunResolution | undefined> {
  try {
    const resolution = await resolveSettings({ argv, env, readFile });
    return resolution.kind === "run" ? resolution : undefined;
  } catch (error) {
    if (error instanceof ConfigError) return undefined;
    throw error;
  }
}

/** Returns variables for the server. */
async function prepare(resolution: RunResolution, given: Environment): Promise<Environment> {
  const { settings } = resolution;
  requireRootPassword(given);
  const isNew = isForBitnami(given) && (await isEmpty(settings.dataDir));
  const filled = isNew ? await initializeMember(settings, given) : {};
  // Drop privileges last: the snapshot may be readable only by root.
  if (process.getuid!() === 0) {
    const reason = await becomeOwnUser(listNeededPaths(settings));
    if (reason !== undefined) {
      logger.warn("running as root, since user etcd could not start", { error: reason });
    }
  }
  warnUnreachable(settings);
  const password = given.ETCD_ROOT_PASSWORD;
  return {
    ETCD_ROOT_PASSWORD: undefined,
    ...(password !== undefined && { [rootPasswordVariable]: password }),
    ...filled,
  };
}

/** Returns the variables with the data directory that Bitnami's image would have used, if that matters. */
async function withBitnamiDataDir(env: Environment, resolution: RunResolution | undefined): Promise<Environment> {
  // Bitnami's image ignores only the variable. It honors a data directory from a flag or a configuration file.
  if (resolution?.provenance.dataDir.source.kind !== "environment") return env;
  const { dataDir } = resolution.settings;
  const reason = await findDataDirOverride(resolve(dataDir), {
    mountInfo: await readFile("/proc/self/mountinfo", "utf8").catch(() => ""),
    hasData: async (directory) => !(await isEmpty(directory)),
  });
  if (reason === undefined) return env;
  logger.warn("ignored ETCD_DATA_DIR, as Bitnami's image does", { given: dataDir, reason });
  return { ...env, ETCD_DATA_DIR: bitnamiDataDir };
}

/** Warns if all client listeners are on loopback, where a published port does not reach them. */
function warnUnreachable({ listenClientUrls }: Settings): void {
  if (!listenClientUrls.every((url) => url.kind === "tcp" && isLoopback(url.host))) return;
  logger.warn("clients outside of this container cannot reach the server", {
    "listen-client-urls": listenClientUrls.map(({ href }) => href),
    remedy: "ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 and ETCD_ADVERTISE_CLIENT_URLS",
  });
}

async function isEmpty(dataDir: string): Promise<boolean> {
  return (await inspectDataDir(dataDir)).holds === "empty";
}

/**
 * Initializes a member without data as Bitnami's variables specify: restores a snapshot, or joins a running cluster.
 */
async function initializeMember(settings: Settings, given: Environment): Promise<Environment> {
  if (isYes(given.ETCD_START_FROM_SNAPSHOT)) {
    restoreSnapshot(settings, given);
    return {};
  }
  if (!isYes(given.ETCD_ON_K8S) || settings.initialCluster.length < 2) return {};
  const password = given.ETCD_ROOT_PASSWORD ?? "";
  const caller = new LightClient({
    endpoints: clientUrlsOfOthers(settings),
    tls: settings.advertiseClientUrls[0]?.scheme === "https" ? tlsAsClient(settings) : undefined,
    whenUnreachable: "fail",
    ...(password !== "" && { credentials: { user: "root", password } }),
  });
  try {
    const initialCluster = await withRetries(() => joinCluster(caller, settings, logger));
    if (initialCluster === undefined) return {};
    logger.info("joining the running cluster", { "initial-cluster": initialCluster });
    return { ETCD_INITIAL_CLUSTER: initialCluster, ETCD_INITIAL_CLUSTER_STATE: "existing" };
  } finally {
    caller.close();
  }
}

/** Retries for `joinTimeoutMs`: a cluster rejects membership changes for some seconds after it loses a member. */
async function withRetries<Result>(attempt: () => Promise<Result>): Promise<Result> {
  const endMs = clock.monotonicMs() + joinTimeoutMs;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (clock.monotonicMs() > endMs) throw error;
      logger.info("the cluster does not accept this member yet", { error: String(error) });
      await sleep(clock, joinRetryMs);
    }
  }
}

/** In a StatefulSet all members have the same ports. */
function clientUrlsOfOthers({ name, initialCluster, advertiseClientUrls }: Settings): string[] {
  const { scheme, href } = advertiseClientUrls[0]!;
  const port = parseDialAddress(href)?.port ?? 2379;
  return initialCluster
    .filter((member) => member.name !== name)
    .map(({ peerUrls }) => `${scheme}://${new URL(peerUrls[0]!.href).hostname}:${port}`);
}

function restoreSnapshot(settings: Settings, given: Environment): void {
  const { ETCD_INIT_SNAPSHOTS_DIR: directory, ETCD_INIT_SNAPSHOT_FILENAME: name = "" } = given;
  const file = join(directory || "/init-snapshot", name);
  const pairs = settings.initialCluster.flatMap(({ name, peerUrls }) => peerUrls.map(({ href }) => `${name}=${href}`));
  const args = [
    "snapshot",
    "restore",
    file,
    "--data-dir",
    settings.dataDir,
    "--name",
    settings.name,
    "--initial-cluster",
    pairs.join(","),
    "--initial-cluster-token",
    settings.initialClusterToken,
    "--initial-advertise-peer-urls",
    settings.initialAdvertisePeerUrls.map(({ href }) => href).join(","),
  ];
  const { status } = spawnSync(join(programs, "etcdutl"), args, { stdio: "inherit" });
  if (status !== 0) throw new Error(`Cannot start from the snapshot ${file}: see above`);
}

// No socket is open between two attempts to join a cluster, so the process must be kept from exiting then.
keepAliveDuring(main()).catch((error: Error) => {
  logger.fatal("cannot start", { error: error.message });
  log.flushNow();
  process.exitCode = 1;
});
