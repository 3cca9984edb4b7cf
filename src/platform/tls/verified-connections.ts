import type { TLSSocket } from "node:tls";
import type { VerifiedPeer } from "../x509/index.ts";
import type { CertReloader } from "./cert-reloader.ts";
import { checkRevoked, listSerials, type PeerSerials } from "./revocation.ts";

/** Connections authenticated by a certificate: they are closed when it is revoked. */
export class VerifiedConnections {
  readonly #reloader: CertReloader;
  /** Only kept while there is a CRL. */
  readonly #open = new Map<TLSSocket, PeerSerials>();

  constructor(reloader: CertReloader, onRevoked: (socket: TLSSocket, reason: string) => void = () => {}) {
    this.#reloader = reloader;
    reloader.onChange(({ revoked }) => {
      for (const [socket, serials] of this.#open) {
        const reason = checkRevoked(serials, revoked);
        if (reason === undefined) continue;
        onRevoked(socket, reason);
        socket.destroy();
      }
    });
  }

  /** @returns why the peer is rejected, if it is revoked already */
  add(socket: TLSSocket, peer: VerifiedPeer): string | undefined {
    const { revoked, trust } = this.#reloader.current;
    if (revoked === undefined) return undefined;
    const serials = listSerials(peer, trust);
    this.#open.set(socket, serials);
    socket.on("close", () => this.#open.delete(socket));
    return checkRevoked(serials, revoked);
  }
}
