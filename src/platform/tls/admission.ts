// These rules decide whether a port accepts a certificate that a trusted CA has signed. They follow etcd's package
// transport.
import type { X509Certificate } from "node:crypto";
import { findCommonName, formatSubject } from "../x509/index.ts";
import { matchesHost, parseSans } from "./certificate-names.ts";

export interface AllowedNames {
  /** The certificate must have one of these CNs; if empty, any CN is accepted. */
  readonly commonNames: readonly string[];
  /** The certificate must have a SAN for one of these names or addresses; if empty, any is accepted. */
  readonly hostnames: readonly string[];
}

/** Why the certificate is rejected; undefined if it is accepted. */
export function nameRejection(
  certificate: X509Certificate,
  { commonNames, hostnames }: AllowedNames,
): string | undefined {
  if (commonNames.length > 0) {
    const name = findCommonName(certificate) ?? "";
    if (commonNames.includes(name)) return undefined;
    return `the certificate's CN is ${JSON.stringify(name)}; allowed: ${commonNames.join(", ")}`;
  }
  if (hostnames.length === 0 || hostnames.some((name) => matchesHost(certificate, name))) return undefined;
  return `the certificate is valid for ${formatSans(certificate)}; allowed hostnames: ${hostnames.join(", ")}`;
}

export interface NameService {
  /** All addresses of a name. Rejects if it has none. */
  addressesOf(name: string): Promise<readonly string[]>;
  /** All names of an address. */
  namesOf(address: string): AsyncIterable<string> | Iterable<string>;
}

/**
 * Returns the reason why a peer may not use the certificate from `address`, or undefined if it may. The source IP must
 * match a SAN, either directly or through a forward or reverse DNS lookup. Certificates without SANs and connections
 * over a unix socket are not checked.
 */
export async function addressRejection(
  certificate: X509Certificate,
  address: string | undefined,
  names: NameService,
): Promise<string | undefined> {
  const { dns, ip } = parseSans(certificate);
  if (address === undefined || (dns.length === 0 && ip.length === 0)) return undefined;
  if (ip.length > 0 && matchesHost(certificate, address)) return undefined;
  if (dns.length > 0 && (await isAddressOf(address, certificate, { dns, names }))) return undefined;
  return `source IP ${address} does not match the certificate, which is valid for ${formatSans(certificate)}`;
}

async function isAddressOf(
  address: string,
  certificate: X509Certificate,
  { dns, names }: { readonly dns: readonly string[]; readonly names: NameService },
): Promise<boolean> {
  const plain = dns.filter((name) => !name.startsWith("*."));
  // The first match decides. A certificate that all members share has the names of lost ones too, which may not
  // resolve.
  const matches = plain.map(async (name) => (await names.addressesOf(name)).includes(address) || Promise.reject());
  if (await Promise.any(matches).catch(() => false)) return true;
  for await (const name of names.namesOf(address)) if (isNameOf(name, certificate, dns)) return true;
  return false;
}

/** Like etcd, lets a wildcard match several labels. */
function isNameOf(name: string, certificate: X509Certificate, dns: readonly string[]): boolean {
  const bare = name.replace(/\.$/, "");
  if (matchesHost(certificate, bare)) return true;
  return dns.some((pattern) => pattern.startsWith("*.") && bare.endsWith(pattern.slice(1)));
}

/** The SANs of a certificate, for messages. */
export function formatSans(certificate: X509Certificate): string {
  const { dns, ip } = parseSans(certificate);
  return [...dns, ...ip].join(", ") || `no host (${formatSubject(certificate.subject)})`;
}
