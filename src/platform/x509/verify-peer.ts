// Verifies the certificates of a TLS peer, following the rules of Go's crypto/tls and crypto/x509.
import type { X509Certificate } from "node:crypto";
import { formatIp, parseIp } from "../address/index.ts";
import { findSigningKeyProblem } from "./algorithms.ts";
import { allowsUsage, type Certificate, formatSubject, parseCertificate, type Usage } from "./certificate.ts";
import { CertificateError } from "./certificate-error.ts";
import { type Chain, ChainSearch } from "./chain-search.ts";
import { matchesHostName } from "./host-names.ts";
import { rsaBitsMax } from "./limits.ts";
import { findForbiddenName } from "./name-constraints.ts";
import { hasValidPolicies } from "./policies.ts";
import type { TrustStore } from "./trust-store.ts";

interface VerifyOptions {
  readonly trust: TrustStore;
  readonly usage: Usage;
  /** The name or address that the certificate must be valid for; none for a client. */
  readonly host?: string;
  readonly nowMs: number;
}

export interface VerifiedPeer {
  /** The leaf, then the other certificates that the peer sent. These need not be in any chain. */
  readonly presented: readonly Certificate[];
  /** The valid chains, of which there is at least one. */
  readonly chains: readonly Chain[];
}

/**
 * @param sent - The peer's certificates, starting with the leaf. The list must not be empty.
 * @throws {CertificateError}
 */
export function verifyPeer(sent: readonly X509Certificate[], options: VerifyOptions): VerifiedPeer {
  const presented = sent.map(parsePresented);
  const leaf = presented[0]!;
  const search = new ChainSearch(presented, options);
  for (const certificate of presented) {
    const { key } = certificate;
    if (key.type !== "rsa" || key.bits <= rsaBitsMax) continue;
    const predicate = `has an RSA key of ${key.bits} bits; expected at most ${rsaBitsMax}`;
    throw search.reject("unsupported-key", certificate, predicate);
  }
  const candidates = search.findChains();
  if (options.host !== undefined) checkHost(leaf, options.host);
  const errors = candidates.map((chain) => checkChain(chain, { search, usage: options.usage }));
  const chains = candidates.filter((_, at) => errors[at] === undefined);
  if (chains.length === 0) throw errors[0];
  // The peer signs the handshake with this key.
  const keyProblem =
    leaf.key.type === "unsupported" ? "has a key that is not RSA, ECDSA or Ed25519" : findSigningKeyProblem(leaf.key);
  if (keyProblem !== undefined) throw search.reject("unsupported-key", leaf, keyProblem);
  return { presented, chains };
}

function parsePresented(x509: X509Certificate): Certificate {
  try {
    return parseCertificate(x509);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    const message = `the remote certificate (${formatSubject(x509.subject)}) is malformed: ${error.message}`;
    throw new CertificateError("malformed", message);
  }
}

function checkHost({ sans, x509 }: Certificate, host: string): void {
  if (sans !== undefined && matchesHostName(sans, host)) return;
  const [dnsNames, addresses] = [sans?.dnsNames ?? [], sans?.ipAddresses.map(formatIp) ?? []];
  const all = [...dnsNames, ...addresses].join(", ") || `no host (${formatSubject(x509.subject)})`;
  const isAddress = parseIp(host) !== undefined;
  const alike = (isAddress ? addresses : dnsNames).join(", ");
  const withoutAlike = isAddress
    ? `cannot validate certificate for ${host} because it doesn't contain any IP SANs`
    : `certificate is not valid for any names, but wanted to match ${host}`;
  const goText = alike === "" ? withoutAlike : `certificate is valid for ${alike}, not ${host}`;
  throw new CertificateError("host-name", `the certificate is valid for ${all}, not for ${host}`, goText);
}

/** The rules that concern a chain as a whole. */
function checkChain(
  chain: Chain,
  { search, usage }: { readonly search: ChainSearch; readonly usage: Usage },
): CertificateError | undefined {
  const unfit = chain.find(({ extendedKeyUsages }) => !allowsUsage(extendedKeyUsages, usage));
  if (unfit !== undefined) return search.reject("usage", unfit, `lacks ${usage} in its extended key usage`);
  for (const [height, ca] of chain.entries()) {
    if (ca.nameConstraints === undefined) continue;
    for (const { sans } of chain.slice(0, height)) {
      const name = sans && findForbiddenName(sans, ca.nameConstraints);
      if (name === undefined) continue;
      return search.reject("name-constraint", ca, `has name constraints that do not allow ${JSON.stringify(name)}`);
    }
  }
  if (hasValidPolicies(chain)) return undefined;
  return search.reject("policy", chain[0]!, "has no certificate policy that its CAs allow");
}
