// Whether the addresses can be listened on: all are bound together, as by a member, then released.
import { stat } from "node:fs/promises";
import { dirname } from "node:path";
import { isLoopback, isWildcard } from "../../platform/address/index.ts";
import type { Finding } from "../../platform/base/index.ts";
import { type EtcdUrl, plainListeners, type Settings, type TcpUrl, type UnixUrl } from "../../platform/config/index.ts";
import {
  type Account,
  describeOverlap,
  findAccessError,
  isServed,
  ListenError,
  type Listener,
  openListener,
} from "../../platform/host/index.ts";
import { groupByAddress } from "../process/index.ts";
import { finding } from "./catalog.ts";

interface Environment {
  readonly account: Account;
  /** Whether a running member uses the data directory: it holds these addresses itself. */
  readonly isRunning: boolean;
  /** A proxy has no peer listeners, and advertises nothing. */
  readonly isProxy?: boolean;
}

/** Longest path of a unix socket, in bytes (unix(7): sun_path has 108, the last is 0). */
const socketPathBytesMax = 107;
/** Lower ports need a capability that the service does not have. */
const privilegedPortsEnd = 1024;

export async function examineListeners(settings: Settings, environment: Environment): Promise<Finding[]> {
  const wanted = (
    [
      ["--listen-peer-urls", environment.isProxy ? [] : settings.listenPeerUrls],
      ["--listen-client-urls", settings.listenClientUrls],
      ["--listen-client-http-urls", settings.listenClientHttpUrls],
      ["--listen-metrics-urls", settings.listenMetricsUrls],
    ] as const
  ).flatMap(([about, urls]) => groupByAddress(urls).map(([url]) => ({ about, url })));
  const bound: Listener[] = [];
  try {
    const findings: Finding[] = [];
    for (const [at, { about, url }] of wanted.entries()) {
      const earlier = wanted.slice(0, at).map((one) => ({ url: one.url.href, setting: one.about }));
      const reason = describeOverlap(url.href, earlier);
      if (reason !== undefined && url.kind === "tcp" && settings.socketReusePort) continue;
      if (reason !== undefined) findings.push(finding("listen-overlap", about, { url: url.href, reason }));
      else if (url.kind === "unix") findings.push(await examineSocketPath(about, url, environment));
      else findings.push(...(await examineAddress({ about, url, bound }, environment)));
    }
    const reach = examineReach(settings).filter(({ about }) => !environment.isProxy || !/peer|advertise/.test(about));
    return [...findings, ...reach];
  } finally {
    await Promise.all(bound.map((listener) => listener.close()));
  }
}

interface Address {
  readonly about: string;
  readonly url: TcpUrl;
  readonly bound: Listener[];
}

async function examineAddress({ about, url, bound }: Address, { account, isRunning }: Environment): Promise<Finding[]> {
  const { href, port } = url;
  try {
    bound.push(await openListener(href, { setting: about, onConnection: (socket) => socket.destroy() }));
  } catch (error) {
    // Unusable URLs have been reported as errors in the settings.
    if (!(error instanceof ListenError)) return [];
    const isOwn = isRunning && error.code === "EADDRINUSE";
    if (isOwn) return [finding("listen-in-use-by-member", about, { url: href })];
    return [finding("listen-failed", about, { url: href, reason: error.message, errno: error.code })];
  }
  if (port > 0 && port < privilegedPortsEnd && account.uid !== 0) {
    return [finding("listen-privileged-port", about, { url: href, account: account.name })];
  }
  return [finding("listen-ok", about, { url: href })];
}

async function examineSocketPath(
  about: string,
  { href, socketPath }: UnixUrl,
  { account, isRunning }: Environment,
): Promise<Finding> {
  if (Buffer.byteLength(socketPath) > socketPathBytesMax) {
    return finding("socket-path-too-long", about, { url: href, limitBytes: socketPathBytesMax });
  }
  const rejection = await findAccessError(account, `${dirname(socketPath)}/`, ["write", "enter"]);
  if (rejection !== undefined) {
    return finding("socket-not-creatable", about, { url: href, reason: rejection });
  }
  const there = await stat(socketPath).catch(() => undefined);
  if (there?.isSocket() && !isRunning && (await isServed(socketPath))) {
    return finding("listen-failed", about, { url: href, reason: `${href} is already in use`, errno: "EADDRINUSE" });
  }
  if (there === undefined || there.isSocket()) return finding("listen-ok", about, { url: href });
  return finding("socket-path-occupied", about, { url: href });
}

/** Reports plain HTTP listeners on network addresses, and advertised URLs that other machines cannot use. */
export function examineReach(settings: Settings): Finding[] {
  const plain = plainListeners(settings).map(({ flag, url }) => finding("listen-unencrypted", `--${flag}`, { url }));
  const isCluster = settings.initialCluster.length > 1;
  const advertised = (
    [
      ["--initial-advertise-peer-urls", settings.initialAdvertisePeerUrls],
      ["--advertise-client-urls", settings.advertiseClientUrls],
    ] as const
  ).flatMap(([about, urls]) =>
    urls.flatMap((url): Finding[] => {
      const code = classifyAdvertised(url, isCluster);
      return code === undefined ? [] : [finding(code, about, { url: url.href })];
    }),
  );
  return [...plain, ...advertised];
}

function classifyAdvertised(url: EtcdUrl, isCluster: boolean): "advertise-wildcard" | "advertise-loopback" | undefined {
  if (url.kind === "unix") return undefined;
  if (isWildcard(url.host)) return "advertise-wildcard";
  return isLoopback(url.host) && isCluster ? "advertise-loopback" : undefined;
}
