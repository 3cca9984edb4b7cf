// How a proxy reaches the members: directly, or through the HTTP proxy that its environment names, as upstream etcd
// does.
import { isIP, type LookupFunction, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import { connectTcp, formatHostPort, parseUrlAddress } from "../../platform/address/index.ts";
import { type Environment, findTunnelProxy, openTunnel, PlainAgents } from "../../platform/dial/index.ts";
import type { TlsDialer } from "../../platform/tls/index.ts";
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

/** The open HTTP/2 connections that do not go through an HTTP proxy, each with the `host:port` of its URL. */
type DirectHosts = Map<Socket, string>;

export function memberConnections(tls: ProxyTls, env: Environment): MemberConnections {
  const pooling = { keepAlive: true, maxFreeSockets: idleConnectionsMax, timeout: idleMaxMs };
  const plain = new PlainAgents(pooling, env);
  const secure = tls.http1.createAgent(pooling, env);
  const hosts: DirectHosts = new Map();
  return {
    dial: (url) => dialMember(url, { tls: tls.http2, env, hosts }),
    transportFor(url) {
      const lookup = reuseAddress(hosts, url.host);
      if (/^(https|unixs):$/.test(url.protocol)) return { agent: secure, host: undefined, lookup };
      const agent = plain.select(url);
      // An HTTP proxy needs the host to route the request to the member.
      return { agent, host: agent === plain.direct ? undefined : url.host, lookup };
    },
    dialPeer: peerDialer({ tls: tls.peers, env }).dial,
  };
}

/** A member's health is only known for the address of an open connection, and slow DNS would delay each websocket. */
function reuseAddress(hosts: DirectHosts, host: string): LookupFunction | undefined {
  const address = [...hosts].findLast(([, other]) => other === host)?.[0].remoteAddress;
  if (address === undefined) return undefined;
  const family = isIP(address);
  return (_name, { all }, done) =>
    queueMicrotask(() => (all ? done(null, [{ address, family }]) : done(null, address, family)));
}

/** Idle time before the kernel sends TCP keepalive probes. */
const keepAliveMs = 15_000;

/** Connects to a client URL of a member. @throws the system's error, or that of TLS */
async function dialMember(
  url: string,
  { tls, env, hosts }: { readonly tls: TlsDialer; readonly env: Environment; readonly hosts: DirectHosts },
): Promise<Duplex> {
  const parsed = new URL(url);
  const { protocol, pathname, host } = parsed;
  const address = parseUrlAddress(parsed);
  const isUnix = protocol.startsWith("unix");
  const place = isUnix ? { path: `${host}${pathname}` } : address;
  const isSecure = protocol === "https:" || protocol === "unixs:";
  const target = formatHostPort(address.host, address.port);
  const proxy = isUnix ? undefined : findTunnelProxy(target, env);
  const tunnel = proxy && (await openTunnel(proxy, target));
  if (tunnel !== undefined && !isSecure) return tunnel;
  return new Promise((resolve, reject) => {
    const through = tunnel === undefined ? {} : { socket: tunnel };
    const socket = isSecure ? tls.connect({ ...place, ...through }) : connectTcp(place);
    socket.once(isSecure ? "secureConnect" : "connect", () => {
      socket.setNoDelay(true).setKeepAlive(true, keepAliveMs);
      if (tunnel === undefined) hosts.set(socket, host);
      resolve(socket);
    });
    socket.once("error", reject);
    socket.once("close", () => {
      hosts.delete(socket);
      reject(new Error("the connection was closed"));
    });
  });
}
