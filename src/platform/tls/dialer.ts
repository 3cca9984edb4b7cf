import type { Agent, AgentOptions } from "node:http";
import type { ConnectionOptions, TLSSocket } from "node:tls";
import type { Clock } from "../base/index.ts";
import { connectTls, createTlsAgent, type Environment, findTunnelProxy } from "../dial/index.ts";
import { CertificateError } from "../x509/index.ts";
import { type AllowedNames, nameRejection } from "./admission.ts";
import type { CertReloader } from "./cert-reloader.ts";
import { formatHandshakeError } from "./handshake-errors.ts";
import { VerifiedConnections } from "./verified-connections.ts";

interface DialingOptions {
  readonly reloader: CertReloader;
  /** If true, any server certificate is accepted. This is for members with self-signed certificates. */
  readonly isUnverified: boolean;
  /** The name that server certificates must be valid for. @default the one in the URL */
  readonly serverName?: string;
  readonly allowed: AllowedNames;
  readonly clock: Clock;
  /** ALPN protocols. @default http/1.1 */
  readonly protocols?: readonly string[];
}

/** Opens TLS connections to other members, using the most recently loaded credentials. */
export class TlsDialer {
  readonly #options: DialingOptions;
  readonly #verified: VerifiedConnections;

  constructor(options: DialingOptions) {
    this.#options = options;
    this.#verified = new VerifiedConnections(options.reloader);
  }

  /** @param env - The environment variables that select an HTTP proxy. */
  createAgent(options: AgentOptions, env: Environment): Agent {
    return createTlsAgent(options, {
      connect: (place) => this.connect(place),
      findProxy: (target) => findTunnelProxy(target, env),
    });
  }

  /** The socket emits `secureConnect`, or an error that begins with `tls:` if the handshake fails. */
  connect(place: ConnectionOptions): TLSSocket {
    const { reloader, isUnverified, serverName, allowed, clock, protocols = ["http/1.1"] } = this.#options;
    const socket = connectTls(
      { ...place, ALPNProtocols: [...protocols] },
      {
        secureContext: reloader.client,
        trust: isUnverified ? undefined : reloader.current.trust,
        host: serverName ?? (place.servername || place.host || "localhost"),
        nowMs: () => clock.wallMs(),
        admit: (peer) => {
          const rejection = this.#verified.add(socket, peer) ?? nameRejection(peer.presented[0]!.x509, allowed);
          if (rejection !== undefined) throw new Error(`tls: ${rejection}`);
        },
      },
    );
    this.#explainFailures(socket);
    return socket;
  }

  /** Rewrites the messages of handshake errors, because OpenSSL's do not say which certificate is at fault. */
  #explainFailures(socket: TLSSocket): void {
    let isDone = false;
    socket.once("secureConnect", () => {
      isDone = true;
    });
    socket.on("error", (error: NodeJS.ErrnoException) => {
      if (isDone) return;
      const own = this.#options.reloader.current.clientIdentity?.leaf;
      if (error instanceof CertificateError) error.message = `tls: ${error.message}`;
      else if (error.code?.startsWith("ERR_SSL_")) {
        error.message = `tls: ${formatHandshakeError(error, { own, wanted: undefined })}`;
      }
    });
  }
}
