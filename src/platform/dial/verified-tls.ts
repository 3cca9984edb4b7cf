import { isIP } from "node:net";
import type { ConnectionOptions, SecureContext, TLSSocket } from "node:tls";
import { dialWith } from "../address/index.ts";
import { type TrustStore, takePresented, type VerifiedPeer, verifyPeer } from "../x509/index.ts";

/** How to verify a server. */
export interface TlsDial {
  /** A context from `createTlsContext`. It trusts no CA, so only `verifyPeer` can accept a server. */
  readonly secureContext: SecureContext;
  /** The trusted CAs. If this is undefined, any certificate is accepted. */
  readonly trust: TrustStore | undefined;
  /** The name or address that the certificate must be valid for. */
  readonly host: string;
  readonly nowMs?: () => number;
  /**
   * Further rules for a verified server.
   * @throws {Error} to reject it
   */
  readonly admit?: (peer: VerifiedPeer) => void;
}

/** Node calls `verifyError` after the handshake. If it returns an error, Node closes the socket before sending data. */
interface ClientSide extends TLSSocket {
  /** This is used instead of `ssl`, which is null once Node has moved on to the next address of a host name. */
  readonly _handle: { verifyError(): unknown };
}

/**
 * Like `tls.connect`, but uses `verifyPeer`. The socket emits `secureConnect`, or an error such as `CertificateError`.
 */
export function connectTls(options: ConnectionOptions, dial: TlsDial): TLSSocket {
  const { secureContext, trust, host, nowMs = Date.now, admit } = dial;
  // node:tls is loaded on first use, which saves a few milliseconds in programs that only use plaintext.
  const socket = dialWith((defaults) =>
    process.getBuiltinModule("node:tls").connect({
      ...defaults,
      // SNI does not allow an IP address (RFC 6066 section 3).
      ...(isIP(host) === 0 && { servername: host }),
      ...options,
      secureContext,
      rejectUnauthorized: trust !== undefined,
      checkServerIdentity: () => undefined,
    }),
  ) as ClientSide;
  if (trust === undefined) return socket;
  socket.prependListener("secure", () => {
    socket._handle.verifyError = () => {
      try {
        const peer = verifyPeer(takePresented(socket), { trust, usage: "serverAuth", host, nowMs: nowMs() });
        admit?.(peer);
        return null;
      } catch (error) {
        return error;
      }
    };
  });
  return socket;
}
