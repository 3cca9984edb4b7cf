// Versions and cipher suites, converted from the names of etcd and Go to those of OpenSSL.
import { getCiphers, type SecureVersion } from "node:tls";

interface ProtocolSettings {
  readonly minVersion: "TLS1.2" | "TLS1.3";
  /** An empty string selects the newest supported version. */
  readonly maxVersion: "" | "TLS1.2" | "TLS1.3";
  /** IANA names in order of preference, or an empty list for safe defaults. As in Go, TLS 1.3 is not affected. */
  readonly cipherSuites: readonly string[];
}

export interface ProtocolOptions {
  readonly minVersion: SecureVersion;
  readonly maxVersion: SecureVersion;
  readonly ciphers: string;
  readonly honorCipherOrder: true;
  readonly ecdhCurve: string;
}

/** The TLS 1.3 suites. AES-128 comes first, as in Go's servers, because the others are slower and no safer here. */
const newSuites = ["TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"];

/**
 * The key exchange groups, in the order of Go's servers. By default Node chooses P-384, which costs a server three
 * times as much as the rest of a handshake. Among the groups before the slash, OpenSSL prefers one for which the client
 * has already sent a key share, which saves a round trip.
 */
const keyExchanges = "X25519MLKEM768:X25519:P-256/P-384:P-521";

/**
 * The default TLS 1.2 suites all have forward secrecy. AEAD suites come first, then the CBC fallbacks of Go's clients.
 */
const defaultSuites = [
  "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
  "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
  "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
  "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
  "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
  "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
  "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA",
  "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
  "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA",
  "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA",
];

/** @throws {RangeError} If OpenSSL supports none of the suites. */
export function protocolOptions(settings: ProtocolSettings): ProtocolOptions {
  const { minVersion, maxVersion, cipherSuites } = settings;
  const wanted = cipherSuites.length === 0 ? defaultSuites : cipherSuites;
  const old = wanted.filter((name) => !newSuites.includes(name)).map(openSslName);
  // OpenSSL supports the default suites. Querying it would load node:tls, which servers without TLS do not need.
  const missing = new Set(missingSuites(cipherSuites).map(openSslName));
  const usable = old.filter((name) => !missing.has(name));
  if (usable.length === 0 && old.length > 0) {
    throw new RangeError(`this build of OpenSSL has none of the cipher suites ${wanted.join(", ")}`);
  }
  return {
    minVersion: versions[minVersion],
    maxVersion: versions[maxVersion === "" ? "TLS1.3" : maxVersion],
    ciphers: [...newSuites, ...usable].join(":"),
    honorCipherOrder: true,
    ecdhCurve: keyExchanges,
  };
}

const versions = { "TLS1.2": "TLSv1.2", "TLS1.3": "TLSv1.3" } as const;

/** Suites that Go supports and OpenSSL does not: RC4 and triple DES. */
function missingSuites(names: readonly string[]): string[] {
  if (names.length === 0) return [];
  const known = new Set(getCiphers().map((name) => name.toUpperCase()));
  return names.filter((name) => !newSuites.includes(name) && !known.has(openSslName(name).toUpperCase()));
}

/**
 * Converts an IANA name to OpenSSL's, for example `TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256` to
 * `ECDHE-RSA-AES128-GCM-SHA256`. OpenSSL's names omit a plain RSA key exchange.
 */
function openSslName(name: string): string {
  return name
    .replace(/^TLS_/, "")
    .replace(/^RSA_WITH_/, "")
    .replace("_WITH_", "_")
    .replace(/AES_(\d+)/, "AES$1")
    .replace(/_CBC(?=_)/, "")
    .replace(/(CHACHA20_POLY1305)_SHA256$/, "$1")
    .replaceAll("_", "-");
}
