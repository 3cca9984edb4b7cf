// The certificates of TLS connections. OpenSSL proves that the peer has the key of its certificate; its own verdict on
// the chain is not used.
import type { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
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

const none: readonly string[] = [];
const commonNames = new WeakMap<object, readonly (string | undefined)[]>();

export function markVerified(socket: TLSSocket, { chains }: VerifiedPeer): void {
  socket.authorized = true;
  setVerifiedCommonNames(
    socket,
    chains[0]!.map(({ subject }) => subject.commonName),
  );
}

/** Records the CNs of a verified chain. Call it directly if another thread has verified the certificate. */
export function setVerifiedCommonNames(socket: object, names: readonly (string | undefined)[]): void {
  commonNames.set(socket, names);
}

/** The CNs of a client's verified chain, its own first; empty if its certificate has not been verified. */
export function findVerifiedCommonNames(socket: object): readonly (string | undefined)[] {
  return commonNames.get(socket) ?? none;
}
