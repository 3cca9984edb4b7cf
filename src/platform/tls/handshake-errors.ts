// Explains a failed TLS handshake in one line, so that the operator can tell which side has to be fixed.
import type { X509Certificate } from "node:crypto";
import { formatSubject } from "../x509/index.ts";
import { formatSans } from "./admission.ts";
import { lacksUsage, matchesHost } from "./certificate-names.ts";

export const noCertificateText = "the remote side presented no certificate, but one is required";

/** The remote side's TLS alerts about this member's certificate (RFC 8446, section 6), by OpenSSL's names. */
const alerts: readonly [RegExp, string][] = [
  [/UNKNOWN_CA/, "the remote side does not trust the CA that signed"],
  [/BAD_CERTIFICATE|CERTIFICATE_UNKNOWN/, "the remote side rejected"],
  [/CERTIFICATE_EXPIRED/, "the remote side rejected as expired"],
  [/CERTIFICATE_REVOKED/, "the remote side rejected as revoked"],
  [/UNSUPPORTED_CERTIFICATE/, "the remote side does not support"],
];

const handshakeTexts: readonly [RegExp, string][] = [
  [/HTTP_REQUEST/, "the client sent plain HTTP to a TLS port; use https:// in its endpoint"],
  [
    /WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG|UNKNOWN_PROTOCOL|RECORD_LAYER_FAILURE|BAD_RECORD_TYPE|UNEXPECTED_MESSAGE/,
    "the connection is not TLS; use https:// in the endpoint",
  ],
  [/DID_NOT_RETURN_A_CERTIFICATE/, noCertificateText],
  [/UNSUPPORTED_PROTOCOL|PROTOCOL_VERSION/, "no TLS version in common"],
  [/NO_SHARED_CIPHER|HANDSHAKE_FAILURE/, "no cipher suite in common"],
  [/NO_APPLICATION_PROTOCOL/, "the remote side supports neither HTTP/2 nor HTTP/1.1"],
];

/**
 * Describes an error of a socket during the handshake.
 * @param own - The certificate that was presented to the other side.
 * @param wanted - The server name that the other side asked for.
 */
export function formatHandshakeError(
  error: Error,
  { own, wanted }: { readonly own: X509Certificate | undefined; readonly wanted: string | undefined },
): string {
  const code = "code" in error ? String(error.code) : "";
  const alert = alerts.find(([pattern]) => pattern.test(code))?.[1];
  if (alert !== undefined && own !== undefined) {
    const isWrongName = wanted !== undefined && !matchesHost(own, wanted);
    const sniHint = isWrongName ? `; the requested server name was ${wanted}` : "";
    const about = `for ${formatSans(own)}, signed by ${formatSubject(own.issuer)}, valid until ${own.validToDate.toISOString()}`;
    const isForNoServer = wanted !== undefined && lacksUsage(own, "serverAuth");
    const usage = isForNoServer ? ", which lacks serverAuth in its extended key usage" : "";
    return `${alert} this member's certificate (${about})${usage}${sniHint}`;
  }
  const known = handshakeTexts.find(([pattern]) => pattern.test(code))?.[1];
  return known ?? error.message.trim().split("\n", 1)[0]!;
}
