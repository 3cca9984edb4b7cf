export { admitsAnyHost, findExposedUrl } from "./exposed-url.ts";
export { configErrorExitCode, FailedStarts, startServer } from "./failed-starts.ts";
export { type Accept, acceptAt, findTransport, groupByAddress, type ListenAddress } from "./listen-addresses.ts";
export {
  isTls,
  type MemberTls,
  openMemberTls,
  openSide,
  previewRejections,
  type Resolved,
  type Side,
  type TlsDeps,
  tlsAsClient,
} from "./member-tls.ts";
export { compareCluster, compareRole } from "./mismatches.ts";
export { findOtherMember } from "./other-member.ts";
export { describeStart } from "./start-log.ts";
