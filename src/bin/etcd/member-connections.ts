// How a proxy reaches the members: directly, or through the HTTP proxy that its environment names, as upstream etcd
// does.
import { Agent, request } from "node:http";
import { connect, isIP, Socket } from "node:net";
import type { Duplex } from "node:stream";
import { findHttpProxy, openTunnel } from "../../platform/host/index.ts";
import type { SecureAgent, TunnelTo } from "../../platform/tls/index.ts";
import type { ProxyDeps } from "../../proxy/reverse/index.ts";
import { type PeerDialer, peerDialer } from "../../server/peer/index.ts";
import type { ProxyTls } from "./proxy-tls.ts";

/** Idle connections to members for plain HTTP (etcd's v2 proxy: 128). */
const idleConnectionsMax = 128;
/** Idle connections are closed before a firewall drops their state. */
const idleMaxMs = 60_000;

interface MemberConnections extends Pick<ProxyDeps, "dial" | "transportFor"> {
  readonly dialPeer: PeerDialer;
}

type Environment = Readonly<Record<string, string | undefined>>;

export function memberConnections(tls: ProxyTls, env: Environment): MemberConnections {
  /** As in gRPC for Go, `https_proxy` applies to gRPC with and without TLS. */
  const tunnelTo = (target: string): Promise<Duplex> | undefined => {
    const proxy = findHttpProxy(new URL(`https://${target}`), env);
    return proxy === undefined ? undefined : openTunnel(proxy, target);
  };
  const pooling = { keepAlive: true, maxFreeSockets: idleConnectionsMax, timeout: idleMaxMs };
  const plain = new Agent(pooling);
  const secure = tls.makeMemberAgent(pooling, tunnelTo);
  const peers = peerDialer((options) => tls.makePeerAgent(options, tunnelTo));
  /** Agents by HTTP proxy URL. Requests to an HTTP proxy carry absolute URLs (RFC 9112 section 3.2.2). */
  const throughProxy = new Map<string, Agent>();
  const plainAgentFor = (url: URL): Agent => {
    const proxy = findHttpProxy(url, env)?.href;
    if (proxy === undefined) return plain;
    const known = throughProxy.get(proxy);
    const agent = known ?? new Agent({ ...pooling, proxyEnv: { HTTP_PROXY: proxy } });
    throughProxy.set(proxy, agent);
    return agent;
  };
  return {
    dial: (url) => dialMember(url, { agent: tls.http2Agent, tunnelTo }),
    transportFor(url) {
      if (/^(https|unixs):$/.test(url.protocol)) return { agent: secure, host: undefined };
      const agent = plainAgentFor(url);
      // A HTTP proxy needs the host to route the request to the member.
      return { agent, host: agent === plain ? undefined : url.host };
    },
    dialPeer(url, options) {
      const agent = url.protocol === "http:" ? plainAgentFor(url) : plain;
      return agent === plain ? peers.dial(url, options) : request(url, { ...options, agent });
    },
  };
}

/** Idle time before the kernel sends TCP keepalive probes. */
const keepAliveMs = 15_000;

/**
 * Connects to a client URL of a member.
 * @param tunnelTo for a machine whose connections go through an HTTP proxy @throws the system's error, or that of TLS
 */
async function dialMember(
  url: string,
  { agent, tunnelTo }: { readonly agent: SecureAgent; readonly tunnelTo: TunnelTo },
): Promise<Duplex> {
  const { protocol, hostname, port: givenPort, pathname, host } = new URL(url);
  const port = Number(givenPort || (protocol === "https:" ? 443 : 80));
  const isUnix = protocol.startsWith("unix");
  const bareHost = hostname.replace(/^\[|\]$/g, "");
  const place = isUnix ? { path: `${host}${pathname}` } : { host: bareHost, port };
  const isSecure = protocol === "https:" || protocol === "unixs:";
  const tunnel = isUnix ? undefined : await tunnelTo(`${hostname}:${port}`);
  if (tunnel !== undefined && !isSecure) return tunnel;
  return new Promise((resolve, reject) => {
    // An IP address is not a valid server name (RFC 6066 section 3).
    const name = isIP(bareHost) === 0 && !isUnix ? { servername: bareHost } : {};
    const through = tunnel === undefined ? {} : { socket: tunnel };
    const socket = isSecure ? agent.createConnection({ ...place, ...name, ...through })! : connect(place);
    socket.once(isSecure ? "secureConnect" : "connect", () => {
      if (socket instanceof Socket) socket.setNoDelay(true).setKeepAlive(true, keepAliveMs);
      resolve(socket);
    });
    socket.once("error", reject);
    socket.once("close", () => reject(new Error("the connection was closed")));
  });
}
