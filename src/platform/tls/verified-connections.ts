import type { TLSSocket } from "node:tls";
import { chainSerials, checkRevoked } from "./admission.ts";
import type { CertReloader } from "./cert-reloader.ts";

/** Connections authenticated by a certificate: they are closed when it is revoked. */
export class VerifiedConnections {
  readonly #reloader: CertReloader;
  /** With the serial numbers; only kept while there is a CRL. */
  readonly #open = new Map<TLSSocket, readonly string[]>();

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

  add(socket: TLSSocket): void {
    const certificate = this.#reloader.current.revoked && socket.getPeerX509Certificate();
    if (certificate === undefined) return;
    this.#open.set(socket, chainSerials(certificate));
    socket.on("close", () => this.#open.delete(socket));
  }
}
