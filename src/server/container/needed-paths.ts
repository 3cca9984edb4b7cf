import { dirname } from "node:path";
import { type Settings, tlsPairs } from "../../platform/config/index.ts";
import { isLogFile } from "../../platform/host/index.ts";
import { listJwtKeyFiles } from "../tokens/index.ts";

/** Everything that a server opens with its user's permissions. */
export interface NeededPaths {
  /** Data directories, created if missing. The user becomes their owner unless they contain unrelated files. */
  readonly directories: readonly string[];
  /** Files that are only read. */
  readonly files: readonly string[];
  /** Logs, which are appended to or created. */
  readonly outputs: readonly string[];
  /** Directories in which sockets or rotated logs are created. They keep their owner. */
  readonly parents: readonly string[];
  readonly ports: readonly number[];
}

export function listNeededPaths(settings: Settings): NeededPaths {
  const isSet = (path: string) => path !== "";
  const { listenPeerUrls, listenClientUrls, listenClientHttpUrls, listenMetricsUrls, auditLog } = settings;
  const urls = [...listenPeerUrls, ...listenClientUrls, ...listenClientHttpUrls, ...listenMetricsUrls];
  const outputs = [...settings.logOutputs, auditLog === "journal" ? "" : auditLog].filter(isSet).filter(isLogFile);
  const sockets = urls.flatMap((url) => (url.kind === "unix" ? [url.socketPath] : []));
  const discoveryFiles = [settings.discoveryCacert, settings.discoveryCert, settings.discoveryKey];
  return {
    directories: [settings.dataDir, settings.walDir].filter(isSet),
    files: [
      settings.configFile,
      settings.limitsFile,
      settings.trustedCaFile,
      settings.peerTrustedCaFile,
      settings.clientCrlFile,
      settings.peerCrlFile,
      ...tlsPairs.flatMap(({ cert, key }) => [settings[cert], settings[key]]),
      ...listJwtKeyFiles(settings.authToken),
      ...(settings.discoveryEndpoints.length > 0 ? discoveryFiles : []),
    ].filter(isSet),
    outputs,
    parents: [...sockets, ...(settings.enableLogRotation ? outputs : [])].map((path) => dirname(path)),
    ports: urls.flatMap((url) => (url.kind === "tcp" && url.port > 0 ? [url.port] : [])),
  };
}
