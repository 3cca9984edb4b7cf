// Whether the addresses can be listened on: all are bound together, as by a member, then released.
import { stat } from "node:fs/promises";
import { dirname } from "node:path";
import { type Finding, fine, found } from "../../platform/base/index.ts";
import { type EtcdUrl, plainListeners, type Settings, type TcpUrl, type UnixUrl } from "../../platform/config/index.ts";
import { type Account, ListenError, type Listener, openListener, rejectionOf } from "../../platform/host/index.ts";

interface Environment {
  readonly account: Account;
  /** Whether a running member uses the data directory: it holds these addresses itself. */
  readonly isRunning: boolean;
}

/** Longest path of a unix socket, in bytes (unix(7): sun_path has 108, the last is 0). */
const socketPathBytesMax = 107;
/** Lower ports need a capability that the service does not have. */
const privilegedPortsEnd = 1024;

export async function examineListeners(settings: Settings, surroundings: Environment): Promise<Finding[]> {
  const wanted = (
    [
      ["--listen-peer-urls", settings.listenPeerUrls],
      ["--listen-client-urls", settings.listenClientUrls],
      ["--listen-client-http-urls", settings.listenClientHttpUrls],
      ["--listen-metrics-urls", settings.listenMetricsUrls],
    ] as const
  ).flatMap(([about, urls]) => urls.map((url) => ({ about, url })));
  const bound: Listener[] = [];
  try {
    const findings: Finding[] = [];
    for (const { about, url } of wanted) {
      if (url.kind === "unix") findings.push(await examineSocketPath(about, url, surroundings));
      else findings.push(...(await examineAddress({ about, url, bound }, surroundings)));
    }
    return [...findings, ...examineReach(settings)];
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
    // Unusable URLs have been reported as mistakes in the settings.
    if (!(error instanceof ListenError)) return [];
    const isOwn = isRunning && error.code === "EADDRINUSE";
    if (isOwn) return [fine(about, `${href} is in use, as a member runs with this data directory`)];
    return [found("problem", about, { text: error.message, remedy: remedyOf(error.code) })];
  }
  if (port > 0 && port < privilegedPortsEnd && account.uid !== 0) {
    return [
      found("warning", about, {
        text: `${href} has a port below ${privilegedPortsEnd}, which ${account.name} may not listen on by itself`,
        remedy: "another port, or AmbientCapabilities=CAP_NET_BIND_SERVICE in the unit",
      }),
    ];
  }
  return [fine(about, `${href} can be listened on`)];
}

function remedyOf(code: string): string {
  if (code === "EADDRINUSE") return "stop the process that listens there (ss -ltnp), or choose another port";
  if (code === "EADDRNOTAVAIL") return "an address of this machine (ip -brief address)";
  return "an address of this machine and a port above 1023";
}

async function examineSocketPath(
  about: string,
  { href, socketPath }: UnixUrl,
  { account }: Environment,
): Promise<Finding> {
  if (Buffer.byteLength(socketPath) > socketPathBytesMax) {
    return found("problem", about, {
      text: `the path of ${href} is too long`,
      remedy: `a path of at most ${socketPathBytesMax} bytes`,
    });
  }
  const rejection = await rejectionOf(account, dirname(socketPath), ["write", "enter"]);
  if (rejection !== undefined) {
    return found("problem", about, {
      text: `${href} cannot be made: ${rejection}`,
      remedy: "a path in a directory that the member may write to",
    });
  }
  const there = await stat(socketPath).catch(() => undefined);
  if (there === undefined || there.isSocket()) return fine(about, `${href} can be listened on`);
  return found("problem", about, {
    text: `${href} is the path of another file`,
    remedy: "another path; only a socket is replaced",
  });
}

/** Whether others can reach plain HTTP, and use the advertised URLs. Pure. */
export function examineReach(settings: Settings): Finding[] {
  const plain = plainListeners(settings).map(({ flag, url }) =>
    found("warning", `--${flag}`, {
      text: `${url} is plain HTTP on an address of the network: anybody there can read and change everything`,
      remedy: "listen on localhost only, or let a firewall admit only members and clients",
    }),
  );
  const isCluster = settings.initialCluster.length > 1;
  const advertised = (
    [
      ["--initial-advertise-peer-urls", settings.initialAdvertisePeerUrls],
      ["--advertise-client-urls", settings.advertiseClientUrls],
    ] as const
  ).flatMap(([about, urls]) =>
    urls.flatMap((url): Finding[] => {
      const text = unreachable(url, isCluster);
      const remedy = "the address or name by which other machines reach this one";
      return text === undefined ? [] : [found("warning", about, { text, remedy })];
    }),
  );
  return [...plain, ...advertised];
}

function unreachable(url: EtcdUrl, isCluster: boolean): string | undefined {
  if (url.kind === "unix") return undefined;
  if (url.host === "0.0.0.0" || url.host === "::") {
    return `${url.href} is no address that others can connect to`;
  }
  const isHere = url.host === "localhost" || url.host === "::1" || url.host.startsWith("127.");
  const listed = isCluster ? `${url.href} leads other machines to themselves` : undefined;
  return isHere ? listed : undefined;
}
