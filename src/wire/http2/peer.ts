import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { formatHostPort } from "../../platform/address/index.ts";
import { findVerifiedNames, type ProxyIdentity } from "../../platform/x509/index.ts";

/** The other end of a connection. */
export interface Peer {
  /** "127.0.0.1:2379", "[::1]:2379", or "unix" if there is no address. */
  readonly remoteAddress: string;
  readonly localAddress: string;
  readonly isEncrypted: boolean;
  /** The CN of the peer's verified certificate, then those of its issuers; empty without a certificate. */
  readonly commonNames: readonly (string | undefined)[];
  /** Set if the verified certificate is that of a proxy. */
  readonly proxy?: ProxyIdentity | undefined;
}

function joinAddress(host: string | undefined, port: number | undefined): string {
  if (host === undefined || port === undefined) return "unix";
  return formatHostPort(host, port);
}

/** Most connections come to the same address, so that thousands can share one string. */
let lastLocalAddress = "";

class SocketPeer implements Peer {
  readonly remoteAddress: string;
  readonly localAddress: string;
  readonly isEncrypted: boolean;
  readonly commonNames: Peer["commonNames"];
  readonly proxy: Peer["proxy"];

  constructor(socket: Duplex) {
    // The connections of I/O threads have addresses too; other streams have none.
    const net: Partial<Socket> = socket as Socket;
    const localAddress = joinAddress(net.localAddress, net.localPort);
    if (localAddress !== lastLocalAddress) lastLocalAddress = localAddress;
    this.remoteAddress = joinAddress(net.remoteAddress, net.remotePort);
    this.localAddress = lastLocalAddress;
    // `instanceof` would load node:tls, which takes longer than anything else in a start.
    this.isEncrypted = "encrypted" in socket;
    const { commonNames, proxy } = findVerifiedNames(socket);
    this.commonNames = commonNames;
    this.proxy = proxy;
  }
}

export function describePeer(socket: Duplex): Peer {
  return new SocketPeer(socket);
}
