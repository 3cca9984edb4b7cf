import type { Duplex } from "node:stream";
import type { VerifiedPeer } from "../x509/index.ts";
import type { CertReloader } from "./cert-reloader.ts";
import { checkRevoked, listSerials, type PeerSerials } from "./revocation.ts";

/** Connections authenticated by a certificate: they are closed when it is revoked. */
export class VerifiedConnections {
  readonly #reloader: CertReloader;
  /** Only kept while there is a CRL. */
  readonly #open = new Map<Duplex, PeerSerials>();

  constructor(reloader: CertReloader, onRevoked: (socket: Duplex, reason: string) => void = () => {}) {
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
  add(socket: Duplex, peer: VerifiedPeer): string | undefined {
    const { revoked, trust } = this.#reloader.current;
    return revoked && this.addBySerials(socket, listSerials(peer, trust));
  }

  /** Like `add`, for a peer that another thread has verified. */
  addBySerials(socket: Duplex, serials: PeerSerials): string | undefined {
    this.#open.set(socket, serials);
    socket.on("close", () => this.#open.delete(socket));
    return checkRevoked(serials, this.#reloader.current.revoked);
  }
}
