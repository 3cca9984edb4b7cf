import { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { PeerCertificate, TLSSocket } from "node:tls";

/** The other end of a connection. */
export interface Peer {
  /** "127.0.0.1:2379", "[::1]:2379", or "unix" if there is no address. */
  readonly remoteAddress: string;
  readonly localAddress: string;
  readonly isEncrypted: boolean;
  /** The peer's verified certificate, with its issuers; undefined if it sent none. */
  certificate(): PeerCertificate | undefined;
}

function joinAddress(host: string | undefined, port: number | undefined): string {
  if (host === undefined || port === undefined) return "unix";
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Most connections come to the same address, so that thousands can share one string. */
let lastLocalAddress = "";

class SocketPeer implements Peer {
  readonly remoteAddress: string;
  readonly localAddress: string;
  readonly #tls: TLSSocket | undefined;
  // Cached on first use: the certificate does not change, and every call may need it.
  #certificate: PeerCertificate | undefined | null = null;

  constructor(socket: Duplex) {
    const net = socket instanceof Socket ? socket : undefined;
    const localAddress = joinAddress(net?.localAddress, net?.localPort);
    if (localAddress !== lastLocalAddress) lastLocalAddress = localAddress;
    this.remoteAddress = joinAddress(net?.remoteAddress, net?.remotePort);
    this.localAddress = lastLocalAddress;
    // `instanceof` would load node:tls, which takes longer than anything else in a start.
    this.#tls = "encrypted" in socket ? (socket as TLSSocket) : undefined;
  }

  get isEncrypted(): boolean {
    return this.#tls !== undefined;
  }

  certificate(): PeerCertificate | undefined {
    if (this.#certificate === null) {
      const shown = this.#tls?.getPeerCertificate(true);
      this.#certificate = shown?.raw === undefined ? undefined : shown;
    }
    return this.#certificate;
  }
}

export function peerOf(socket: Duplex): Peer {
  return new SocketPeer(socket);
}
