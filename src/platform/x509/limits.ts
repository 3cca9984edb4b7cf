// The limits of Go's crypto/x509 and crypto/tls.

/** The limit on candidate issuers that are checked for one leaf certificate, across all of its chains. */
export const issuerChecksMax = 100;
export const rsaBitsMin = 1024;
/** The largest RSA key that a peer may send in a handshake. Verifying with larger keys takes too long. */
export const rsaBitsMax = 8192;
