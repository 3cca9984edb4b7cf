export { readCertificates, readKey, type TlsFile, TlsFileError } from "../pem/index.ts";
export {
  findCommonName,
  findHostUser,
  findProxyIdentity,
  findVerifiedCertificate,
  formatHostUserSan,
} from "../x509/index.ts";
export { TlsAcceptor } from "./acceptor.ts";
export { AcceptorCopy, type AcceptorState, type TlsClient } from "./acceptor-copy.ts";
export type { AllowedNames, NameService } from "./admission.ts";
export { CertReloader } from "./cert-reloader.ts";
export { lacksUsage, matchesHost, parseSans } from "./certificate-names.ts";
export { readCredentials, type TlsFiles } from "./credentials.ts";
export { acceptPlainOrTls } from "./detect-tls.ts";
export { TlsDialer } from "./dialer.ts";
export {
  type CertificateRequest,
  issueCertificate,
  loadCertificateWriter,
  type SubjectParts,
} from "./issue-certificate.ts";
export { isRevocationListOf, issueRevocationList } from "./issue-revocation-list.ts";
export { deriveMachineSerial, findMachineId, isMachineId } from "./machine-id.ts";
export { protocolOptions } from "./protocol.ts";
export { type Expectations, listRejections, type Rejection } from "./rejections.ts";
export type { RemoteDescription } from "./remote.ts";
export { readRevocationList } from "./revocation-list.ts";
export { provideSelfSigned, renewSelfSigned } from "./self-signed.ts";
export { warnAboutSharedKeys } from "./shared-keys.ts";
export { listInvalidCertificates, watchValidity } from "./validity.ts";
