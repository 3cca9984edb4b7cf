import type { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import type { Clock, Logger, MonotonicMs, Timer } from "../base/index.ts";
import { LogRateLimiter } from "../host/index.ts";
import { CertificateError, markVerified, takePresented, verifyPeer } from "../x509/index.ts";
import { type AllowedNames, addressRejection, type NameService, nameRejection } from "./admission.ts";
import type { CertReloader } from "./cert-reloader.ts";
import { parseSans } from "./certificate-names.ts";
import { formatHandshakeError, noCertificateText } from "./handshake-errors.ts";
import { type HandshakeSocket, HandshakeThrottle } from "./handshake-throttle.ts";
import {
  abortedPerTick,
  handshakeMaxMs,
  handshakesMax,
  handshakesPerTick,
  handshakeUnderLoadMaxMs,
  helloUnderLoadMaxMs,
  nameCheckMaxMs,
  waitingMax,
} from "./limits.ts";
import { VerifiedConnections } from "./verified-connections.ts";

export interface AcceptorOptions {
  readonly reloader: CertReloader;
  /** For the log. */
  readonly side: "client" | "peer";
  /** Clients must present a certificate. */
  readonly requiresClientCert: boolean;
  readonly allowed: AllowedNames;
  /** Used to match a peer's source IP against the SANs in its certificate. If absent, every address is accepted. */
  readonly names?: NameService;
  readonly protocols: readonly string[];
  /** Concurrent handshakes; by default `handshakesMax`. */
  readonly atOnceMax?: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Node's own server cannot use the verifier, so what it does after a handshake (onServerSocketSecure) is done here. */
interface ServerSide extends TLSSocket {
  readonly ssl: HandshakeSocket["ssl"] | null;
  /** From then on, the socket emits the connection's errors. */
  _releaseControl(): boolean;
}

/** Precedes IPv4 addresses on a dual-stack listener. */
const mappedPrefix = /^::ffff:(?=\d+\.)/;

/** The other side of a connection. A closed socket no longer knows its address. */
interface Remote {
  readonly socket: TLSSocket;
  /** undefined for a unix socket */
  readonly address: string | undefined;
  readonly port: number | undefined;
}

interface Handshake extends Remote {
  readonly socket: ServerSide;
  /** The underlying plaintext socket. */
  readonly raw: Socket;
  readonly sinceMs: MonotonicMs;
}

function timeoutUnderLoadMs({ raw }: Handshake): number {
  return raw.bytesRead > 0 ? handshakeUnderLoadMaxMs : helloUnderLoadMaxMs;
}

function describeRemote(socket: TLSSocket): Remote {
  const { remoteAddress, remotePort: port } = socket;
  return { socket, address: remoteAddress?.replace(mappedPrefix, ""), port };
}

/** Interval of the check for slow handshakes. */
const sweepMs = 250;

/**
 * Terminates TLS on sockets accepted by the caller. Duration and number of handshakes are limited, and only a few begin
 * per event loop tick: thousands of clients that reconnect at once delay neither heartbeats nor existing connections.
 */
export class TlsAcceptor {
  readonly #options: AcceptorOptions;
  readonly #logLimiter: LogRateLimiter;
  readonly #waiting: { readonly raw: Socket; readonly onSocket: (socket: TLSSocket) => void }[] = [];
  readonly #handshakes = new Set<Handshake>();
  readonly #throttle: HandshakeThrottle;
  readonly #verified: VerifiedConnections;
  readonly #atOnceMax: number;
  #isPumpDue = false;
  #sweep: Timer | undefined;

  constructor(options: AcceptorOptions) {
    this.#options = options;
    this.#atOnceMax = options.atOnceMax ?? handshakesMax;
    this.#logLimiter = new LogRateLimiter(options.clock);
    this.#throttle = new HandshakeThrottle(options.clock);
    this.#verified = new VerifiedConnections(options.reloader, (socket, reason) => {
      this.#logRejection(describeRemote(socket), reason);
    });
  }

  /** Takes ownership of the socket; `onSocket` gets it after a successful handshake. */
  accept(raw: Socket, onSocket: (socket: TLSSocket) => void): void {
    // A client may disconnect while it waits.
    raw.on("error", () => raw.destroy());
    if (this.#waiting.length >= waitingMax) {
      raw.destroy();
      return;
    }
    this.#waiting.push({ raw, onSocket });
    this.#pumpSoon();
  }

  #pumpSoon(): void {
    if (this.#isPumpDue || this.#waiting.length === 0) return;
    if (this.#handshakes.size >= this.#atOnceMax) return;
    this.#isPumpDue = true;
    this.#options.clock.soon(() => {
      this.#isPumpDue = false;
      this.#pump();
      this.#pumpSoon();
    });
  }

  #pump(): void {
    for (let begun = 0; begun < handshakesPerTick && this.#handshakes.size < this.#atOnceMax; ) {
      const next = this.#waiting.shift();
      if (next === undefined) return;
      if (next.raw.destroyed) continue;
      this.#begin(next.raw, next.onSocket);
      begun++;
    }
  }

  #begin(raw: Socket, onSocket: (socket: TLSSocket) => void): void {
    const { reloader, requiresClientCert, protocols, clock } = this.#options;
    const contexts = reloader.server;
    const socket = new TLSSocket(raw, {
      isServer: true,
      ...(contexts && { secureContext: contexts.own }),
      requestCert: requiresClientCert,
      rejectUnauthorized: requiresClientCert,
      ALPNProtocols: [...protocols],
    }) as ServerSide;
    if (contexts?.trusting !== undefined) socket.setKeyCert(contexts.trusting);
    const remote = { ...describeRemote(socket), socket, raw, sinceMs: clock.monotonicMs() };
    this.#handshakes.add(remote);
    this.#throttle.watch(socket);
    this.#sweep ??= this.#sweepTimer();
    const finish = (): void => {
      this.#throttle.forget(socket);
      if (this.#handshakes.delete(remote)) this.#pumpSoon();
    };
    const onError = (error: Error): void => {
      finish();
      this.#handshakeFailed(remote, error);
    };
    socket.on("error", onError);
    socket.on("close", finish);
    socket.once("secure", () => {
      this.#throttle.heard();
      void this.#findRejection(remote).then((rejection) => {
        finish();
        if (socket.destroyed) return;
        if (rejection !== undefined) {
          // Node cannot send an alert, as upstream does.
          this.#logRejection(remote, rejection);
          socket.destroy();
          return;
        }
        socket._releaseControl();
        socket.off("close", finish);
        onSocket(socket);
        // The owner's listener must be in place before this one is removed.
        socket.off("error", onError);
      });
    });
  }

  async #findRejection(handshake: Handshake): Promise<string | undefined> {
    try {
      return this.#options.requiresClientCert ? await this.#verifyCertificate(handshake) : undefined;
    } catch (error) {
      if (error instanceof CertificateError) return error.message;
      return `cannot read the remote certificate: ${String(error)}`;
    }
  }

  async #verifyCertificate({ socket, address }: Handshake): Promise<string | undefined> {
    const { allowed, reloader, names, clock } = this.#options;
    const presented = takePresented(socket);
    const [certificate] = presented;
    if (certificate === undefined) return noCertificateText;
    const peer = verifyPeer(presented, { trust: reloader.current.trust, usage: "clientAuth", nowMs: clock.wallMs() });
    const rejection =
      this.#verified.add(socket, peer) ??
      nameRejection(certificate, allowed) ??
      (names && (await this.#addressRejection(certificate, address, names)));
    if (rejection === undefined) markVerified(socket, peer);
    return rejection;
  }

  async #addressRejection(
    certificate: X509Certificate,
    address: string | undefined,
    names: NameService,
  ): Promise<string | undefined> {
    const { clock } = this.#options;
    let timer: Timer | undefined;
    const late = new Promise<string>((resolve) => {
      const text = `DNS lookup to match ${address} with the certificate's SANs timed out after ${nameCheckMaxMs} ms`;
      timer = clock.after(nameCheckMaxMs, () => resolve(text));
    });
    const rejection = await Promise.race([addressRejection(certificate, address, names), late]);
    timer?.cancel();
    return rejection;
  }

  /** Aborts slow handshakes; with shorter timeouts while all slots are taken and connections are queued. */
  #sweepTimer(afterMs = sweepMs): Timer {
    const { clock } = this.#options;
    return clock.after(afterMs, () => {
      const nowMs = clock.monotonicMs();
      const isSaturated = this.#waiting.length > 0 && this.#handshakes.size >= this.#atOnceMax;
      let aborted = 0;
      for (const remote of this.#handshakes) {
        const maxMs = isSaturated ? timeoutUnderLoadMs(remote) : handshakeMaxMs;
        const tookMs = nowMs - remote.sinceMs;
        if (tookMs < maxMs) continue;
        if (!isSaturated && tookMs - this.#throttle.pausedMs(remote.socket, nowMs) < maxMs) continue;
        if (aborted++ === abortedPerTick) break;
        this.#logRejection(remote, `TLS handshake timed out after ${maxMs} ms`);
        this.#handshakes.delete(remote);
        remote.socket.destroy();
      }
      this.#pumpSoon();
      const nextMs = aborted > abortedPerTick ? 0 : sweepMs;
      this.#sweep = this.#handshakes.size > 0 ? this.#sweepTimer(nextMs) : undefined;
    });
  }

  /** Load balancers open and close connections as a health check: that is not a failure. */
  #handshakeFailed(remote: Remote, error: Error): void {
    const code = "code" in error ? String(error.code) : "";
    if (["ECONNRESET", "EPIPE", "ETIMEDOUT"].includes(code)) return;
    const own = this.#options.reloader.current.identity?.leaf;
    this.#logRejection(remote, formatHandshakeError(error, { own, wanted: requestedServerName(remote.socket) }));
  }

  #logRejection({ socket, address = "unix", port }: Remote, error: string): void {
    const { side, logger } = this.#options;
    const heldBack = this.#logLimiter.admit(`${address} ${error}`);
    if (heldBack === undefined) return;
    const certificate = socket.destroyed ? undefined : socket.getPeerX509Certificate();
    const names = certificate && parseSans(certificate);
    logger.warn(`rejected connection on ${side} endpoint`, {
      "remote-addr": port === undefined ? address : `${address}:${port}`,
      "server-name": requestedServerName(socket) ?? "",
      ...(names && { "ip-addresses": names.ip, "dns-names": names.dns }),
      error,
      ...(heldBack > 0 && { "held-back": heldBack }),
    });
  }
}

/** The server name in the handshake (SNI). Clients that connect to an address send none. */
function requestedServerName(socket: TLSSocket): string | undefined {
  const name: unknown = Reflect.get(socket, "servername");
  return typeof name === "string" ? name : undefined;
}
