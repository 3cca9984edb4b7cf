import { X509Certificate } from "node:crypto";
import { Agent, type AgentOptions, type ClientRequestArgs } from "node:http";
import type { Duplex } from "node:stream";
import { type ConnectionOptions, connect, type PeerCertificate, type TLSSocket } from "node:tls";
import type { Clock } from "../base/index.ts";
import { type AllowedNames, chainSerials, checkRevoked, formatSans, nameRejection } from "./admission.ts";
import type { CertReloader } from "./cert-reloader.ts";
import { matchesHost } from "./certificate-names.ts";
import { formatHandshakeError, formatVerifyError } from "./handshake-errors.ts";
import { VerifiedConnections } from "./verified-connections.ts";

interface DialingOptions {
  readonly reloader: CertReloader;
  /** Accepts any server certificate, for members that create their own. */
  readonly isUnverified: boolean;
  /** The name that server certificates must be valid for. @default the one in the URL */
  readonly serverName?: string;
  readonly allowed: AllowedNames;
  /** For errors: the CA file and its setting. */
  readonly caBundle: string;
  readonly clock: Clock;
  /** ALPN protocols. @default http/1.1 */
  readonly protocols?: readonly string[];
  /** Opens a tunnel to `host:port`, or returns undefined to connect directly. @default always direct */
  readonly tunnelTo?: TunnelTo;
}

export type TunnelTo = (target: string) => Promise<Duplex> | undefined;

type OnSocket = (error: Error | null, stream: Duplex) => void;

/**
 * TLS to other members, with the current files. Unlike an agent of node:https it never resumes a session, as that is
 * not verified again, and servers without TLS need not load node:tls for it.
 */
export class SecureAgent extends Agent {
  readonly defaultPort = 443;
  readonly protocol = "https:";
  readonly #options: DialingOptions;
  readonly #verified: VerifiedConnections;

  constructor(agentOptions: AgentOptions, options: DialingOptions) {
    super(agentOptions);
    this.#options = options;
    this.#verified = new VerifiedConnections(options.reloader);
  }

  override createConnection(request: ClientRequestArgs, onSocket?: OnSocket): Duplex | null | undefined {
    const tunnel = this.#options.tunnelTo?.(`${request.host}:${request.port}`);
    if (tunnel === undefined) return this.#secure(request);
    tunnel.then(
      (socket) => onSocket?.(null, this.#secure({ ...request, socket })),
      (error: Error) => onSocket?.(error, undefined as never),
    );
    return undefined;
  }

  #secure(request: ClientRequestArgs & { readonly socket?: Duplex }): TLSSocket {
    const { reloader, isUnverified, serverName, protocols = ["http/1.1"] } = this.#options;
    const own = {
      secureContext: reloader.client,
      ALPNProtocols: [...protocols],
      rejectUnauthorized: !isUnverified,
      checkServerIdentity: (host: string, shown: PeerCertificate) =>
        this.#findRejection(serverName ?? host, new X509Certificate(shown.raw)),
    };
    const socket = connect({ ...(request as ConnectionOptions), ...own });
    this.#explainFailures(socket);
    socket.once("secureConnect", () => this.#verified.add(socket));
    return socket;
  }

  #findRejection(host: string, certificate: X509Certificate): Error | undefined {
    const { allowed, reloader } = this.#options;
    const { revoked } = reloader.current;
    const rejection = matchesHost(certificate, host)
      ? ((revoked && checkRevoked(chainSerials(certificate), revoked)) ?? nameRejection(certificate, allowed))
      : `the certificate is valid for ${formatSans(certificate)}, not for ${host}`;
    return rejection === undefined ? undefined : new Error(`tls: ${rejection}`);
  }

  /** OpenSSL's codes mention neither names nor files. */
  #explainFailures(socket: TLSSocket): void {
    const { caBundle, clock, reloader } = this.#options;
    let certificate: X509Certificate | undefined;
    let isDone = false;
    // Runs before Node checks the certificate and closes the socket.
    socket.prependListener("secure", () => {
      certificate = socket.getPeerX509Certificate();
    });
    socket.once("secureConnect", () => {
      isDone = true;
    });
    socket.on("error", (error: Error) => {
      if (isDone || error.message.startsWith("tls: ") || !("code" in error)) return;
      const code = String(error.code);
      const text =
        certificate !== undefined
          ? formatVerifyError(code, { certificate, caBundle, side: "server", nowMs: clock.wallMs() })
          : code.startsWith("ERR_SSL_")
            ? formatHandshakeError(error, { own: reloader.current.clientIdentity?.leaf, wanted: undefined })
            : undefined;
      if (text !== undefined) error.message = `tls: ${text}`;
    });
  }
}
