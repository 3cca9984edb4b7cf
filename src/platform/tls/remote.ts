// The other side of an accepted TLS connection.
import type { TLSSocket } from "node:tls";
import { canonicalHost } from "../address/index.ts";
import { parseSans } from "./certificate-names.ts";

/** A socket with a copy of its remote address, which the socket no longer reports once it is closed. */
export interface Remote {
  readonly socket: TLSSocket;
  /** The address is undefined for a unix socket. */
  readonly address: string | undefined;
  readonly port: number | undefined;
}

/** Describes the remote side for the log. It is plain data, because it may come from another thread. */
export interface RemoteDescription extends Omit<Remote, "socket"> {
  readonly serverName: string | undefined;
  /** The SANs of the remote certificate, or undefined if there is no certificate. */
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
