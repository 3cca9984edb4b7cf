import type { X509Certificate } from "node:crypto";
import type { SecureContext, SecureContextOptions } from "node:tls";
import type { Identity } from "./certificates.ts";

interface ContextOptions extends SecureContextOptions {
  readonly identity?: Identity | undefined;
  /** These CAs are not trusted by the context. They are only searched for the identity's intermediate CAs. */
  readonly caBundle?: readonly X509Certificate[] | undefined;
}

/** OpenSSL's default security level rejects shorter RSA keys; Go accepts 1,024 bits. */
const strongRsaBitsMin = 2048;

/**
 * The context of every listener and dialer. Unless `ca` is set, it has no CAs: peers are verified by `platform/x509`.
 * @throws {Error} from OpenSSL
 */
export function createTlsContext({ identity, caBundle = [], ...options }: ContextOptions = {}): SecureContext {
  const tls = process.getBuiltinModule("node:tls");
  if (identity === undefined) return tls.createSecureContext({ ca: [], ...options });
  const chain = withIssuers(identity.chain, caBundle);
  return tls.createSecureContext({
    ca: [],
    ...options,
    ...(chain.some(hasWeakKey) && { ciphers: `${options.ciphers ?? tls.DEFAULT_CIPHERS}:@SECLEVEL=1` }),
    cert: chain.map(String).join(""),
    key: identity.key.export({ type: "pkcs8", format: "pem" }).toString(),
  });
}

export function hasWeakKey({ publicKey }: X509Certificate): boolean {
  return (publicKey.asymmetricKeyDetails?.modulusLength ?? strongRsaBitsMin) < strongRsaBitsMin;
}

/** If a certificate is alone in its file, appends its intermediate CAs from the CA file: the peer may need them. */
function withIssuers(
  chain: readonly X509Certificate[],
  caBundle: readonly X509Certificate[],
): readonly X509Certificate[] {
  if (chain.length > 1) return chain;
  const found = [...chain];
  const isNext = (issuer: X509Certificate) =>
    !found.includes(issuer) && !issuer.checkIssued(issuer) && found.at(-1)!.checkIssued(issuer);
  for (;;) {
    const issuer = caBundle.find(isNext);
    if (issuer === undefined) return found;
    found.push(issuer);
  }
}
