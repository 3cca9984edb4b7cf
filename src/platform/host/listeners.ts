import { rm, stat } from "node:fs/promises";
import { type AddressInfo, connect, createServer, isIP, type Server, type Socket } from "node:net";
import { canonicalHost, isWildcard, parseUrl } from "../address/index.ts";
import { errorMessage } from "../base/index.ts";
import type { ConnectionLimiter } from "./descriptors.ts";

/** Connections the kernel queues until they are accepted (etcd on Linux: net.core.somaxconn, at most this). */
const backlogMax = 4_096;
/** Idle time after which the kernel sends keepalive probes, in milliseconds (Go's listeners: 15 s). */
const keepAliveIdleMs = 15_000;
/** How long to wait for a connection to a unix socket path that may be in use, in milliseconds. */
const probeMs = 1_000;

export type ListenScheme = "http" | "https" | "unix" | "unixs";

/** A parsed listen URL: where to bind, and whether connections speak TLS. */
export type ListenTarget =
  | {
      readonly kind: "tcp";
      readonly scheme: "http" | "https";
      readonly host: string;
      /** With port 0, the system chooses a free port. */
      readonly port: number;
    }
  | { readonly kind: "unix"; readonly scheme: "unix" | "unixs"; readonly path: string };

/** Binding or listening failed; the message is one line that names setting and address. */
export class ListenError extends Error {
  override readonly name = "ListenError";
  /** The system's code: EADDRINUSE, EACCES, EADDRNOTAVAIL, ... */
  readonly code: string;

  constructor(message: string, code: string) {
    super(message);
    this.code = code;
  }
}

/**
 * Parses a listen URL like etcd: `http(s)://` with an IP address or `localhost` and a port, or `unix(s)://path`, where
 * the path is everything after the slashes and relative to the working directory.
 * @throws {RangeError} If it is none of these; with etcd's text if there is one.
 */
export function parseListenUrl(url: string): ListenTarget {
  const parsed = parseUrl(url);
  if (parsed.kind === "unix") return { kind: "unix", scheme: parsed.scheme, path: parsed.socketPath };
  if (parsed.kind === "invalid") {
    throw new RangeError(
      `Cannot listen on ${JSON.stringify(url)}; expected scheme://host:port with scheme http, https, unix or unixs`,
    );
  }
  const { scheme, host, port } = parsed;
  if (host !== "localhost" && isIP(host) === 0) {
    throw new RangeError(`expected IP in URL for binding (${url})`);
  }
  return { kind: "tcp", scheme, host, port };
}

export interface ListenOptions {
  /** The setting that contains the URL, such as "--listen-client-urls", for use in error messages. */
  readonly setting: string;
  /** Takes ownership of an accepted socket, and must handle its "error" event. TCP_NODELAY is already set. */
  readonly onConnection: (socket: Socket) => void;
  /** Closes connections beyond its limit before `onConnection` sees them. */
  readonly limiter?: ConnectionLimiter | undefined;
  /** Sets SO_REUSEPORT. Default false. */
  readonly reusePort?: boolean;
  /** A client that has half-closed its connection can still be sent data. Default false. */
  readonly allowHalfOpen?: boolean;
  /** Nothing is read from a connection until `startReading`, so that it can still move to a thread. Default false. */
  readonly pauseOnConnect?: boolean;
  /** A socket that is already bound to the address. */
  readonly descriptor?: number | undefined;
}

/** An open listener. Closing it only stops accepting; connections stay open until their owner closes them. */
export interface Listener {
  readonly target: ListenTarget;
  /** The URL that was passed in, with port 0 replaced by the bound port. */
  readonly url: string;
  /** The bound port; 0 for a unix socket. */
  readonly port: number;
  readonly descriptor: number;
  close(): Promise<void>;
}

/** etcd listens for `localhost` on IPv4 only, and for either wildcard on both families with one socket. */
function bindHost(host: string): string {
  if (host === "localhost") return "127.0.0.1";
  return isWildcard(host) ? "::" : host;
}

type Address = { host: string; port: number; reusePort: boolean } | { path: string } | { fd: number };

function listen(server: Server, address: Address) {
  return new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    // With a descriptor, Node ignores a backlog among the options.
    server.listen(address, backlogMax, () => {
      server.off("error", reject);
      resolve();
    });
  });
}

const reasons: Readonly<Record<string, string>> = {
  EADDRINUSE: "address already in use; stop the process that uses it, or choose another address",
  EACCES: "permission denied; use a port above 1023, or grant CAP_NET_BIND_SERVICE",
  EADDRNOTAVAIL: "cannot assign requested address; expected an address of this machine",
};

interface ConfiguredUrl {
  readonly url: string;
  readonly setting: string;
}

/** The listeners of this process, to tell a collision among them from one with another process. */
const openUrls = new Set<ConfiguredUrl>();

/** Explains why `url` cannot be bound together with one of the `others`; undefined if it can. */
export function describeOverlap(url: string, others: Iterable<ConfiguredUrl>): string | undefined {
  const own = parseUrl(url);
  const found = [...others].find((one) => {
    const other = parseUrl(one.url);
    if (own.kind === "unix" && other.kind === "unix") return own.socketPath === other.socketPath;
    if (own.kind !== "tcp" || other.kind !== "tcp" || own.port === 0 || own.port !== other.port) return false;
    const hosts = [own, other].map(({ host }) => canonicalHost(bindHost(host)));
    return hosts[0] === hosts[1] || hosts.some(isWildcard);
  });
  return found && `it overlaps with ${found.url} (${found.setting})`;
}

export const overlapRemedy = "remove one of them, or use another port; a wildcard covers all IPv4 and IPv6 addresses";

function listenError(url: string, setting: string, cause: unknown): ListenError {
  const code = cause instanceof Error && "code" in cause ? String(cause.code) : "UNKNOWN";
  const overlap = code === "EADDRINUSE" ? describeOverlap(url, openUrls) : undefined;
  const known = overlap === undefined ? reasons[code] : `${overlap}; ${overlapRemedy}`;
  const reason = known ?? errorMessage(cause);
  return new ListenError(`Cannot listen on ${url} (${setting}): ${reason}`, code);
}

/** Whether a process accepts connections on this unix socket. */
export function isServed(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = connect(path);
    const settle = (served: boolean): void => {
      probe.destroy();
      resolve(served);
    };
    probe.setTimeout(probeMs, () => settle(true));
    probe.once("connect", () => settle(true));
    probe.once("error", () => settle(false));
  });
}

/** Removes a socket file left by a crash; if it is in use or another kind of file, it is kept and binding fails. */
async function removeStaleSocket(path: string): Promise<void> {
  const found = await stat(path).catch(() => undefined);
  if (found?.isSocket() && !(await isServed(path))) await rm(path, { force: true });
}

async function bind(server: Server, target: ListenTarget, reusePort: boolean): Promise<void> {
  if (target.kind === "unix") {
    await removeStaleSocket(target.path);
    return listen(server, { path: target.path });
  }
  const host = bindHost(target.host);
  try {
    await listen(server, { host, port: target.port, reusePort });
  } catch (error) {
    const withoutIpv6 = isWildcard(target.host) && (error as { code?: string }).code !== "EADDRINUSE";
    if (!withoutIpv6) throw error;
    await listen(server, { host: "0.0.0.0", port: target.port, reusePort });
  }
}

/** Undoes `pauseOnConnect`. Unlike `socket.resume`, this buffers incoming data until the socket has a reader. */
export function startReading(socket: Socket): void {
  socket.readableFlowing = null;
  socket.read(0);
}

/**
 * Opens a listener for a URL that `parseListenUrl` accepts.
 * @throws {RangeError} If the URL is not a valid listen URL.
 * @throws {ListenError} If binding or listening fails.
 */
export async function openListener(url: string, options: ListenOptions): Promise<Listener> {
  const target = parseListenUrl(url);
  const server = createServer(
    {
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: keepAliveIdleMs,
      allowHalfOpen: options.allowHalfOpen ?? false,
      pauseOnConnect: options.pauseOnConnect ?? false,
    },
    (socket) => {
      if (options.limiter?.admit(socket) ?? true) options.onConnection(socket);
    },
  );
  try {
    if (options.descriptor === undefined) await bind(server, target, options.reusePort ?? false);
    else await listen(server, { fd: options.descriptor });
  } catch (error) {
    throw listenError(url, options.setting, error);
  }
  const port = target.kind === "unix" ? 0 : (server.address() as AddressInfo).port;
  const configured = { url, setting: options.setting };
  openUrls.add(configured);
  return {
    target,
    port,
    url: target.kind === "unix" ? url : url.replace(/:\d+$/, `:${port}`),
    descriptor: (server as Server & { readonly _handle: { readonly fd: number } })._handle.fd,
    close: () => {
      // The callback of `close` is not used, because it waits for all connections, which the listener does not own.
      server.close();
      openUrls.delete(configured);
      return new Promise((resolve) => setImmediate(resolve));
    },
  };
}
