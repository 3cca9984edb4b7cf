// The limits of Go's crypto/x509 and crypto/tls.

/** Candidate issuers considered for one certificate, over all its chains. */
export const issuerChecksMax = 100;
export const rsaBitsMin = 1024;
/** For certificates sent in a handshake: verifying with larger keys takes too long. */
export const rsaBitsMax = 8192;
