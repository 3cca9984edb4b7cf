// Why a TLS connection failed, in one line that shows which side has to change a file.
import type { X509Certificate } from "node:crypto";
import { shownNames } from "./admission.ts";
import { isFor, lacksUsage, subjectText } from "./certificate-names.ts";

/** What is known about the other side. */
interface OtherSide {
  /** undefined if it presented none */
  readonly certificate: X509Certificate | undefined;
  /** The setting and the file of the authorities that it was verified with. */
  readonly caBundle: string;
  /** Its role in the connection. */
  readonly side: "client" | "server";
  readonly nowMs: number;
}

/** Describes what is wrong with a certificate, by OpenSSL's code. */
export function verificationText(code: string, { certificate, caBundle, side, nowMs }: OtherSide): string {
  if (certificate === undefined) return "it showed no certificate, and one is asked for";
  const subject = `its certificate (${subjectText(certificate.subject)})`;
  switch (code) {
    case "CERT_HAS_EXPIRED":
      if (certificate.validToDate.getTime() > nowMs) return `an issuer of ${subject} has expired`;
      return `${subject} expired on ${certificate.validToDate.toISOString()}${clockHint(nowMs)}`;
    case "CERT_NOT_YET_VALID":
      return `${subject} is valid only from ${certificate.validFromDate.toISOString()}${clockHint(nowMs)}`;
    case "UNABLE_TO_GET_ISSUER_CERT":
    case "UNABLE_TO_GET_ISSUER_CERT_LOCALLY":
    case "UNABLE_TO_VERIFY_LEAF_SIGNATURE":
    case "SELF_SIGNED_CERT_IN_CHAIN":
    case "DEPTH_ZERO_SELF_SIGNED_CERT":
      return `${subject} was signed by ${subjectText(topIssuer(certificate))}, which is not among the authorities in ${caBundle}`;
    case "CERT_SIGNATURE_FAILURE":
      return `${subject} was signed by another ${subjectText(certificate.issuer)} than the one in ${caBundle}`;
    case "INVALID_PURPOSE":
      return `${subject} lacks ${side === "client" ? "clientAuth" : "serverAuth"} in its extended key usage`;
    default:
      return `${subject} cannot be verified: ${code}`;
  }
}

/** Valid certificates fail if a clock is wrong. */
function clockHint(nowMs: number): string {
  return `, and this machine's clock says ${new Date(nowMs).toISOString()}`;
}

function topIssuer(certificate: X509Certificate): string {
  let top = certificate;
  for (let above = top.issuerCertificate; above !== undefined && above !== top; ) {
    top = above;
    above = top.issuerCertificate;
  }
  return top.issuer;
}

/** The other side's complaints about this member's certificate (RFC 8446, section 6), by OpenSSL's names. */
const complaints: readonly [RegExp, string][] = [
  [/UNKNOWN_CA/, "it does not know the authority that signed"],
  [/BAD_CERTIFICATE|CERTIFICATE_UNKNOWN/, "it refused"],
  [/CERTIFICATE_EXPIRED/, "it rejected as expired"],
  [/CERTIFICATE_REVOKED/, "it rejected as revoked"],
  [/UNSUPPORTED_CERTIFICATE/, "it does not support"],
];

const handshakeTexts: readonly [RegExp, string][] = [
  [/HTTP_REQUEST/, "it speaks plain HTTP, and this port wants TLS: https:// in its endpoint"],
  [
    /WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG|UNKNOWN_PROTOCOL|RECORD_LAYER_FAILURE|BAD_RECORD_TYPE|UNEXPECTED_MESSAGE/,
    "the connection is not TLS: want https:// in its endpoint",
  ],
  [/DID_NOT_RETURN_A_CERTIFICATE/, "it showed no certificate, and one is asked for"],
  [/UNSUPPORTED_PROTOCOL|PROTOCOL_VERSION/, "no TLS version in common"],
  [/NO_SHARED_CIPHER|HANDSHAKE_FAILURE/, "no cipher suite in common"],
  [/NO_APPLICATION_PROTOCOL/, "it supports neither HTTP/2 nor HTTP/1.1"],
];

/**
 * Describes an error of a socket during the handshake.
 * @param own - The certificate that was presented to the other side.
 * @param wanted - The server name that the other side asked for.
 */
export function handshakeText(
  error: Error,
  { own, wanted }: { readonly own: X509Certificate | undefined; readonly wanted: string | undefined },
): string {
  const code = "code" in error ? String(error.code) : "";
  const complaint = complaints.find(([pattern]) => pattern.test(code))?.[1];
  if (complaint !== undefined && own !== undefined) {
    const isWrongName = wanted !== undefined && !isFor(own, wanted);
    const asked = isWrongName ? `, and it asked for ${wanted}` : "";
    const about = `for ${shownNames(own)}, signed by ${subjectText(own.issuer)}, valid until ${own.validToDate.toISOString()}`;
    const isForNoServer = wanted !== undefined && lacksUsage(own, "serverAuth");
    const usage = isForNoServer ? ", which lacks serverAuth in its extended key usage" : "";
    return `${complaint} this member's certificate (${about})${usage}${asked}`;
  }
  const known = handshakeTexts.find(([pattern]) => pattern.test(code))?.[1];
  return known ?? error.message.trim().split("\n", 1)[0]!;
}
