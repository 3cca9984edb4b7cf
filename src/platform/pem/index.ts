export { type Identity, KeyMismatchError, parseIdentity, readCertificates, readKey } from "./certificates.ts";
export { pemBlocks, type TlsFile, TlsFileError } from "./pem.ts";
export { createTlsContext, hasWeakKey } from "./tls-context.ts";
