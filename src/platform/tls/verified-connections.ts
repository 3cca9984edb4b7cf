import type { Duplex } from "node:stream";
import type { VerifiedPeer } from "../x509/index.ts";
import type { CertReloader } from "./cert-reloader.ts";
import { checkRevoked, type PeerSummary, summarizePeer } from "./revocation.ts";

/** Connections authenticated by a certificate: they are closed when it is revoked, or its CA is no longer trusted. */
export class VerifiedConnections {
  readonly #reloader: CertReloader;
  readonly #open = new Map<Duplex, PeerSummary>();

  constructor(reloader: CertReloader, onRevoked: (socket: Duplex, reason: string) => void = () => {}) {
    this.#reloader = reloader;
    reloader.onChange((credentials) => {
      for (const [socket, summary] of this.#open) {
        const reason = checkRevoked(summary, credentials);
        if (reason === undefined) continue;
        onRevoked(socket, reason);
        socket.destroy();
      }
    });
  }

  /** @returns why the peer is rejected, if it is revoked already */
  add(socket: Duplex, peer: VerifiedPeer): string | undefined {
    return this.addSummary(socket, summarizePeer(peer, this.#reloader.current.trust));
  }

  /** Like `add`, for a peer that another thread has verified, possibly with CAs that have been replaced since. */
  addSummary(socket: Duplex, summary: PeerSummary): string | undefined {
    this.#open.set(socket, summary);
    socket.on("close", () => this.#open.delete(socket));
    return checkRevoked(summary, this.#reloader.current);
  }
}
