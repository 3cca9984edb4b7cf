import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { TLSSocket } from "node:tls";
import { assert, type Clock, type Logger } from "../base/index.ts";
import { LogRateLimiter } from "../host/index.ts";
import { setVerifiedNames } from "../x509/index.ts";
import type { AcceptorState, TlsClient } from "./acceptor-copy.ts";
import type { CertReloader } from "./cert-reloader.ts";
import { type HandshakeRules, Handshakes } from "./handshakes.ts";
import { handshakesMax, waitingMax } from "./limits.ts";
import { describeRemote, describeSocket, type RemoteDescription } from "./remote.ts";
import { VerifiedConnections } from "./verified-connections.ts";

export interface AcceptorOptions extends HandshakeRules {
  readonly reloader: CertReloader;
  /** Names the port in log messages. */
  readonly side: "client" | "peer";
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Terminates TLS on sockets accepted by the caller, logs rejections, and closes connections whose certificate is
 * revoked or no longer trusted. Other threads can do handshakes for it with an `AcceptorCopy`; the CRL and the log stay
 * here.
 */
export class TlsAcceptor {
  readonly #options: AcceptorOptions;
  readonly #logLimiter: LogRateLimiter;
  readonly #handshakes: Handshakes;
  readonly #verified: VerifiedConnections;
  /** Describes the clients of connections that other threads own, in case a later revocation has to be logged. */
  readonly #remotes = new WeakMap<Duplex, RemoteDescription>();

  constructor(options: AcceptorOptions) {
    this.#options = options;
    this.#logLimiter = new LogRateLimiter(options.clock);
    this.#verified = new VerifiedConnections(options.reloader, (socket, reason) => {
      this.logRejection(this.#remotes.get(socket) ?? describeRemote(describeSocket(socket as TLSSocket)), reason);
    });
    this.#handshakes = new Handshakes({
      ...options,
      credentials: options.reloader,
      checkRevocation: (socket, peer) => this.#verified.add(socket, peer),
      onRejected: (remote, reason) => this.logRejection(remote, reason),
    });
  }

  /** Takes ownership of the socket; `onSocket` gets it after a successful handshake. */
  accept(raw: Socket, onSocket: (socket: TLSSocket) => void): void {
    this.#handshakes.accept(raw, onSocket);
  }

  /** Returns the state for an `AcceptorCopy`. The limits on handshakes are divided evenly among `copies` copies. */
  exportState(copies: number): AcceptorState {
    const { reloader, requiresClientCert, allowed, protocols, names } = this.#options;
    const { atOnceMax = handshakesMax(), queuedMax = waitingMax() } = this.#options;
    assert(names === undefined, "a copy cannot check source addresses");
    const { identity, caBundle, trust } = reloader.current;
    const limits = { atOnceMax: Math.ceil(atOnceMax / copies), queuedMax: Math.ceil(queuedMax / copies) };
    return {
      rules: { requiresClientCert, allowed, protocols, ...limits },
      protocol: reloader.protocol,
      identity,
      caBundle,
      trustSource: trust.source,
    };
  }

  /** Called whenever `exportState` has a new result. */
  onChange(listener: () => void): void {
    this.#options.reloader.onChange(listener);
  }

  /**
   * Completes the checks of a connection that a copy has accepted.
   * @returns false if the caller must close it
   */
  admit(socket: Duplex, { names, revocable }: TlsClient): boolean {
    if (revocable !== undefined) {
      const reason = this.#verified.addSummary(socket, revocable.summary);
      if (reason !== undefined) {
        this.logRejection(revocable.remote, reason);
        return false;
      }
      this.#remotes.set(socket, revocable.remote);
    }
    setVerifiedNames(socket, names);
    return true;
  }

  logRejection({ address = "unix", port, serverName = "", sans }: RemoteDescription, error: string): void {
    const { side, logger } = this.#options;
    const heldBack = this.#logLimiter.admit(`${address} ${error}`);
    if (heldBack === undefined) return;
    logger.warn(`rejected connection on ${side} endpoint`, {
      "remote-addr": port === undefined ? address : `${address}:${port}`,
      "server-name": serverName,
      ...(sans && { "ip-addresses": sans.ip, "dns-names": sans.dns }),
      error,
      ...(heldBack > 0 && { "held-back": heldBack }),
    });
  }
}
