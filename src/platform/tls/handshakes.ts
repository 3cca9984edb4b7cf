import type { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import type { Clock, MonotonicMs, Timer } from "../base/index.ts";
import { CertificateError, markVerified, takePresented, type VerifiedPeer, verifyPeer } from "../x509/index.ts";
import { type AllowedNames, addressRejection, type NameService, nameRejection } from "./admission.ts";
import type { Credentials, ServerContexts } from "./credentials.ts";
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
import { describeRemote, describeSocket, type Remote, type RemoteDescription, requestedServerName } from "./remote.ts";

export interface HandshakeRules {
  /** Clients must present a certificate. */
  readonly requiresClientCert: boolean;
  readonly allowed: AllowedNames;
  /** Used to match a peer's source IP against the SANs in its certificate. If absent, every address is accepted. */
  readonly names?: NameService;
  readonly protocols: readonly string[];
  /** The limit on concurrent handshakes. The default is `handshakesMax()`. */
  readonly atOnceMax?: number;
  /** The limit on connections that wait for their handshake. The default is `waitingMax()`. */
  readonly queuedMax?: number;
}

/** The credentials are looked up again for each handshake, because their files may have been reloaded. */
export interface CredentialSource {
  readonly current: Pick<Credentials, "identity" | "trust">;
  readonly server: ServerContexts | undefined;
}

interface HandshakesOptions extends HandshakeRules {
  readonly credentials: CredentialSource;
  readonly clock: Clock;
  /**
   * Called for each verified chain.
   * @returns why the peer is rejected, if it is revoked
   */
  readonly checkRevocation: (socket: TLSSocket, peer: VerifiedPeer) => string | undefined;
  readonly onRejected: (remote: RemoteDescription, reason: string) => void;
}

/**
 * The internals of a server-side TLS socket. Node's TLS server cannot use the appliance's certificate verifier, so this
 * file does the work of Node's onServerSocketSecure itself.
 */
interface ServerSide extends TLSSocket {
  readonly ssl: HandshakeSocket["ssl"] | null;
  /** After this call, the socket emits the connection's errors. */
  _releaseControl(): boolean;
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

/** Interval of the check for slow handshakes. */
const sweepMs = 250;

/**
 * Terminates TLS on sockets accepted by the caller. Duration and number of handshakes are limited, and only a few begin
 * per event loop tick: thousands of clients that reconnect at once delay neither heartbeats nor existing connections.
 */
export class Handshakes {
  readonly #options: HandshakesOptions;
  readonly #waiting: { readonly raw: Socket; readonly onSocket: (socket: TLSSocket) => void }[] = [];
  readonly #handshakes = new Set<Handshake>();
  readonly #throttle: HandshakeThrottle;
  readonly #atOnceMax: number;
  #isPumpDue = false;
  #sweep: Timer | undefined;

  constructor(options: HandshakesOptions) {
    this.#options = options;
    this.#atOnceMax = options.atOnceMax ?? handshakesMax();
    this.#throttle = new HandshakeThrottle(options.clock);
  }

  /** Takes ownership of the socket; `onSocket` gets it after a successful handshake. */
  accept(raw: Socket, onSocket: (socket: TLSSocket) => void): void {
    // A client may disconnect while it waits.
    raw.on("error", () => raw.destroy());
    if (this.#waiting.length >= (this.#options.queuedMax ?? waitingMax())) {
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
    for (let begun = 0; begun < handshakesPerTick && this.#handshakes.size < this.#atOnceMax;) {
      const next = this.#waiting.shift();
      if (next === undefined) return;
      if (next.raw.destroyed) continue;
      this.#begin(next.raw, next.onSocket);
      begun++;
    }
  }

  #begin(raw: Socket, onSocket: (socket: TLSSocket) => void): void {
    const { credentials, requiresClientCert, protocols, clock } = this.#options;
    const contexts = credentials.server;
    const socket = new TLSSocket(raw, {
      isServer: true,
      ...(contexts && { secureContext: contexts.own }),
      requestCert: requiresClientCert,
      rejectUnauthorized: requiresClientCert,
      ALPNProtocols: [...protocols],
    }) as ServerSide;
    if (contexts?.trusting !== undefined) socket.setKeyCert(contexts.trusting);
    const remote = { ...describeSocket(socket), socket, raw, sinceMs: clock.monotonicMs() };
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
      this.#throttle.heard(socket);
      void this.#findRejection(remote).then((rejection) => {
        finish();
        if (socket.destroyed) return;
        if (rejection !== undefined) {
          // Upstream sends a TLS alert here. Node cannot, so the connection is just closed.
          this.#reportRejection(remote, rejection);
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
    const { allowed, credentials, names, clock, checkRevocation } = this.#options;
    const presented = takePresented(socket);
    const [certificate] = presented;
    if (certificate === undefined) return noCertificateText;
    const peer = verifyPeer(presented, {
      trust: credentials.current.trust,
      usage: "clientAuth",
      nowMs: clock.wallMs(),
    });
    const rejection =
      checkRevocation(socket, peer) ??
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
        this.#reportRejection(remote, `TLS handshake timed out after ${maxMs} ms`);
        this.#handshakes.delete(remote);
        remote.socket.destroy();
      }
      this.#pumpSoon();
      const nextMs = aborted > abortedPerTick ? 0 : sweepMs;
      this.#sweep = this.#handshakes.size > 0 ? this.#sweepTimer(nextMs) : undefined;
    });
  }

  /** Reports a failed handshake. Lost connections are ignored, as load balancers connect and close to check health. */
  #handshakeFailed(remote: Remote, error: Error): void {
    const code = "code" in error ? String(error.code) : "";
    if (["ECONNRESET", "EPIPE", "ETIMEDOUT"].includes(code)) return;
    const own = this.#options.credentials.current.identity?.leaf;
    this.#reportRejection(remote, formatHandshakeError(error, { own, wanted: requestedServerName(remote.socket) }));
  }

  #reportRejection(remote: Remote, reason: string): void {
    this.#options.onRejected(describeRemote(remote), reason);
  }
}
