// A model of the TLS handshake, with the real certificates.
import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";

export interface TlsFiles {
  readonly caFile?: string | undefined;
  readonly certFile?: string | undefined;
}

const parsed = new Map<string, X509Certificate>();
const verdicts = new WeakMap<X509Certificate, WeakMap<X509Certificate, boolean>>();

export function loadCertificate(path = ""): X509Certificate | undefined {
  if (!existsSync(path)) return undefined;
  if (parsed.size > 1_000) parsed.clear();
  return parsed.getOrInsertComputed(readFileSync(path, "latin1"), (pem) => new X509Certificate(pem));
}

function trusts({ caFile }: TlsFiles, presented: X509Certificate | undefined): boolean {
  const ca = loadCertificate(caFile);
  if (ca === undefined || presented === undefined) return false;
  return verdicts.getOrInsert(presented, new WeakMap()).getOrInsertComputed(ca, () => presented.verify(ca.publicKey));
}

/** @returns the server's certificate, if each side accepts the other's */
export function shakeHands(client: TlsFiles, server: TlsFiles, address: string): X509Certificate | undefined {
  const presented = loadCertificate(server.certFile);
  const isMutual = trusts(client, presented) && trusts(server, loadCertificate(client.certFile));
  return isMutual && presented!.checkIP(address) !== undefined ? presented : undefined;
}
