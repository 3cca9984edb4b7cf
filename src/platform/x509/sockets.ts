// The certificates of TLS connections. OpenSSL proves that the peer has the key of its certificate; its own verdict on
// the chain is not used.
import type { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import { findProxyIdentity, type ProxyIdentity } from "./proxy-identity.ts";
import type { VerifiedPeer } from "./verify-peer.ts";

/**
 * Returns the certificates that the peer sent, starting with the leaf. Call it only once per socket, because Node
 * removes the chain from the connection.
 */
export function takePresented(socket: TLSSocket): X509Certificate[] {
  const presented: X509Certificate[] = [];
  for (let next = socket.getPeerX509Certificate(); next !== undefined; next = next.issuerCertificate) {
    presented.push(next);
  }
  return presented;
}

/** Who a verified certificate says that the peer is. It can be sent between threads. */
export interface VerifiedNames {
  /** The CNs of the chain, the peer's own first. */
  readonly commonNames: readonly (string | undefined)[];
  readonly proxy?: ProxyIdentity | undefined;
}

const none: VerifiedNames = { commonNames: [] };
const verified = new WeakMap<object, VerifiedNames>();
const leaves = new WeakMap<object, X509Certificate>();

export function markVerified(socket: TLSSocket, { chains, presented }: VerifiedPeer): void {
  socket.authorized = true;
  leaves.set(socket, presented[0]!.x509);
  const commonNames = chains[0]!.map(({ subject }) => subject.commonName);
  setVerifiedNames(socket, { commonNames, proxy: findProxyIdentity(presented[0]!.x509) });
}

/** Call it directly if another thread has verified the certificate. */
export function setVerifiedNames(socket: object, names: VerifiedNames): void {
  verified.set(socket, names);
}

/** Returns the peer's own certificate, if this thread has verified it. */
export function findVerifiedCertificate(socket: object): X509Certificate | undefined {
  return leaves.get(socket);
}

/** There are no names unless the client's certificate has been verified. */
export function findVerifiedNames(socket: object): VerifiedNames {
  return verified.get(socket) ?? none;
}
