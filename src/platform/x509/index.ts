export { isSignedBy } from "./algorithms.ts";
export {
  allowsUsage,
  type Certificate,
  findCommonName,
  findParseError,
  formatSubject,
  isSelfIssued,
  readSanText,
  type Usage,
} from "./certificate.ts";
export { CertificateError } from "./certificate-error.ts";
export { type DerValue, derTag, derTime, derValueAt, derValuesIn, encodeDer } from "./der.ts";
export { matchesHostName } from "./host-names.ts";
export { findHostUser, findProxyIdentity, formatHostUserSan, type ProxyIdentity } from "./proxy-identity.ts";
export {
  findVerifiedCertificate,
  findVerifiedNames,
  markVerified,
  setVerifiedNames,
  takePresented,
  type VerifiedNames,
} from "./sockets.ts";
export { TrustStore } from "./trust-store.ts";
export { type VerifiedPeer, verifyPeer } from "./verify-peer.ts";
