// The variables of Bitnami's image, which many compose files and charts contain, as variables of etcd.
import { decodePasswordFile } from "../../platform/config/index.ts";
import { bitnamiDataDir } from "./bitnami-data-dir.ts";

export type Environment = Readonly<Record<string, string | undefined>>;

export interface Translation {
  readonly env: Environment;
  /** One sentence for each variable that requests something unsupported. */
  readonly notes: readonly string[];
}

/** In Bitnami's image, `<variable>_FILE` names a file with the value, such as a secret of Docker. */
const readFromFile = [
  "ETCD_NAME",
  "ETCD_LOG_LEVEL",
  "ETCD_ROOT_PASSWORD",
  "ETCD_INITIAL_CLUSTER_TOKEN",
  "ETCD_LISTEN_CLIENT_URLS",
  "ETCD_ADVERTISE_CLIENT_URLS",
  "ETCD_INITIAL_CLUSTER",
  "ETCD_INITIAL_CLUSTER_STATE",
  "ETCD_LISTEN_PEER_URLS",
  "ETCD_INITIAL_ADVERTISE_PEER_URLS",
] as const;

/** Any of these marks a configuration written for Bitnami's image, so that image's defaults apply too. */
const signs = ["ALLOW_NONE_AUTHENTICATION", "ETCD_ROOT_PASSWORD", "ETCD_ON_K8S"] as const;

const defaults = {
  ETCD_DATA_DIR: bitnamiDataDir,
  ETCD_LISTEN_CLIENT_URLS: "http://0.0.0.0:2379",
  ETCD_ADVERTISE_CLIENT_URLS: "http://127.0.0.1:2379",
} as const;

/** Variables used only by the scripts of Bitnami's image. */
const forItsScripts = new Set([
  "ETCD_CLUSTER_DOMAIN",
  "ETCD_SNAPSHOTS_DIR",
  "ETCD_SNAPSHOT_HISTORY_LIMIT",
  "ETCD_PREUPGRADE_START_DELAY",
  "ETCD_EXTRA_AUTH_FLAGS",
  "ETCD_DISASTER_RECOVERY",
  "ETCD_ON_K8S",
  "ETCD_START_FROM_SNAPSHOT",
  "ETCD_INIT_SNAPSHOTS_DIR",
  "ETCD_INIT_SNAPSHOT_FILENAME",
]);

/** Parses a boolean like Bitnami's scripts. */
export function isYes(text: string | undefined): boolean {
  return /^(1|yes|true)$/i.test(text ?? "");
}

/** @throws {Error} if a named file cannot be read or decoded */
export function withFileContents(env: Environment, readFile: (path: string) => Uint8Array) {
  const read = { ...env };
  for (const name of readFromFile) {
    const path = env[`${name}_FILE`] ?? "";
    if (path === "") continue;
    read[name] = decodePasswordFile(readFile(path), path);
    delete read[`${name}_FILE`];
  }
  return read;
}

/** Whether these variables were written for Bitnami's image. */
export function isForBitnami(env: Environment): boolean {
  return signs.some((name) => (env[name] ?? "") !== "");
}

/**
 * As in Bitnami's image, a server without a root password has to be allowed explicitly. An empty variable counts as
 * given: it usually comes from a secret that is missing.
 * @throws {Error} if the server would start without authentication although the variables do not allow that
 */
export function requireRootPassword(env: Environment): void {
  const { ALLOW_NONE_AUTHENTICATION: allowsNone, ETCD_ROOT_PASSWORD: password } = env;
  const applies = isForBitnami(env) || allowsNone !== undefined || password !== undefined;
  if (!applies || isYes(allowsNone) || (password ?? "") !== "") return;
  throw new Error(
    "ETCD_ROOT_PASSWORD is empty or not set: set it, or set ALLOW_NONE_AUTHENTICATION=yes to serve clients without authentication",
  );
}

/** @param configFile the settings file at the path that Bitnami's image uses, if it exists */
export function translateBitnami(given: Environment, configFile: string | undefined): Translation {
  const env: Record<string, string | undefined> = { ...given };
  for (const [name, value] of Object.entries(given)) {
    const setting = /^ETCD_CFG_(?:CLIENT_(?!CERT_AUTH$))?(\w+)$/.exec(name)?.[1];
    if (setting === undefined) continue;
    delete env[name];
    env[`ETCD_${setting}`] ||= value;
  }
  if (configFile !== undefined) env.ETCD_CONFIG_FILE ||= configFile;
  if (isForBitnami(given)) {
    for (const [name, value] of Object.entries(defaults)) env[name] ||= value;
  }
  for (const name of forItsScripts) delete env[name];
  const notes: string[] = [];
  if (isYes(given.ETCD_DISASTER_RECOVERY)) {
    notes.push(
      "ETCD_DISASTER_RECOVERY has no effect: an old snapshot is never restored automatically after quorum loss",
    );
  }
  if ((given.ETCD_EXTRA_AUTH_FLAGS ?? "") !== "") {
    notes.push("ETCD_EXTRA_AUTH_FLAGS has no effect: use etcdctl's ETCDCTL_* variables instead");
  }
  return { env, notes };
}
