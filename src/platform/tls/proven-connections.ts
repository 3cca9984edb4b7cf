import type { TLSSocket } from "node:tls";
import { revokedAmong, serialsOf } from "./admission.ts";
import type { CertReloader } from "./cert-reloader.ts";

/** Connections authenticated by a certificate: they are closed when it is revoked. */
export class ProvenConnections {
  readonly #keeper: CertReloader;
  /** With the serial numbers; only kept while there is a CRL. */
  readonly #open = new Map<TLSSocket, readonly string[]>();

  constructor(keeper: CertReloader, onRevoked: (socket: TLSSocket, reason: string) => void = () => {}) {
    this.#keeper = keeper;
    keeper.onChange(({ revoked }) => {
      for (const [socket, serials] of this.#open) {
        const reason = revokedAmong(serials, revoked);
        if (reason === undefined) continue;
        onRevoked(socket, reason);
        socket.destroy();
      }
    });
  }

  add(socket: TLSSocket): void {
    const certificate = this.#keeper.current.revoked && socket.getPeerX509Certificate();
    if (certificate === undefined) return;
    this.#open.set(socket, serialsOf(certificate));
    socket.on("close", () => this.#open.delete(socket));
  }
}
