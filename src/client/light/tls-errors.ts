// TLS errors in the words of Go's crypto/tls and crypto/x509, which operators know from etcd's own tools. OpenSSL's own
// texts (addresses in memory, names of source files) help nobody.
import { CertificateError } from "../../platform/x509/index.ts";

/** Alerts by their number (RFC 8446 section 6; Go: crypto/tls/alert.go). */
const alertTexts: Readonly<Record<number, string>> = {
  10: "unexpected message",
  20: "bad record MAC",
  40: "handshake failure",
  42: "bad certificate",
  43: "unsupported certificate",
  44: "revoked certificate",
  45: "expired certificate",
  46: "unknown certificate",
  47: "illegal parameter",
  48: "unknown certificate authority",
  49: "access denied",
  50: "error decoding message",
  51: "error decrypting message",
  70: "protocol version not supported",
  71: "insufficient security level",
  80: "internal error",
  112: "unrecognized name",
  116: "certificate required",
  120: "no application protocol",
};

/** A TLS error as one line; other errors keep their message. */
export function formatTlsError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const alert = alertTexts[Number(/SSL alert number (\d+)/.exec(error.message)?.[1])];
  if (alert !== undefined) return `remote error: tls: ${alert}`;
  if (error instanceof CertificateError) return `tls: failed to verify certificate: ${error.goMessage}`;
  return error.message.trim().split("\n", 1)[0]!;
}
