export {
  type Identity,
  KeyMismatchError,
  parseIdentity,
  readCertificates,
  readKey,
  readPublicKey,
} from "./certificates.ts";
export { listIgnoredBlocks, pemBlocks, type TlsFile, TlsFileError } from "./pem.ts";
export { createTlsContext, hasWeakKey } from "./tls-context.ts";
