export { type Identity, KeyMismatchError, parseIdentity, readCertificates, readKey } from "./certificates.ts";
export { pemBlocks, type TlsFile, TlsFileError } from "./pem.ts";
export { identityOptions, trustOptions } from "./tls-options.ts";
