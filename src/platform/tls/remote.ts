// The other side of an accepted TLS connection.
import type { TLSSocket } from "node:tls";
import { canonicalHost } from "../address/index.ts";
import { parseSans } from "./certificate-names.ts";

/** A closed socket no longer knows its address. */
export interface Remote {
  readonly socket: TLSSocket;
  /** undefined for a unix socket */
  readonly address: string | undefined;
  readonly port: number | undefined;
}

/** For the log. Plain data, as it may come from another thread. */
export interface RemoteDescription extends Omit<Remote, "socket"> {
  readonly serverName: string | undefined;
  /** undefined without a certificate */
  readonly sans: ReturnType<typeof parseSans> | undefined;
}

export function describeSocket(socket: TLSSocket): Remote {
  const { remoteAddress, remotePort: port } = socket;
  return { socket, address: remoteAddress && canonicalHost(remoteAddress), port };
}

export function describeRemote({ socket, address, port }: Remote): RemoteDescription {
  const certificate = socket.destroyed ? undefined : socket.getPeerX509Certificate();
  return { address, port, serverName: requestedServerName(socket), sans: certificate && parseSans(certificate) };
}

/** The server name in the handshake (SNI). Clients that connect to an address send none. */
export function requestedServerName(socket: TLSSocket): string | undefined {
  const name: unknown = Reflect.get(socket, "servername");
  return typeof name === "string" ? name : undefined;
}
