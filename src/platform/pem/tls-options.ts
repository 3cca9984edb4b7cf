// Options of `tls.createSecureContext`, for every listener and dialer.
import type { X509Certificate } from "node:crypto";
import type { SecureContextOptions } from "node:tls";
import type { Identity } from "./certificates.ts";

/** Trusts these CAs, or those of the system. Like Go, it accepts an intermediate CA without its root. */
export function trustOptions(caBundle: readonly X509Certificate[] | undefined): SecureContextOptions {
  // Node 20 cannot read the system's CAs, and uses its own.
  const ca = caBundle?.map(String) ?? process.getBuiltinModule("node:tls").getCACertificates?.("system");
  return { ca, allowPartialTrustChain: true };
}

export function identityOptions({ chain, key }: Identity): SecureContextOptions {
  return { cert: chain.map(String).join(""), key: key.export({ type: "pkcs8", format: "pem" }).toString() };
}
