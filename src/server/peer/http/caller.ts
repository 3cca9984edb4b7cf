import type { IncomingMessage } from "node:http";
import { findVerifiedCertificate, lacksUsage, matchesHost } from "../../../platform/tls/index.ts";
import type { PeerCaller } from "../port.ts";

export interface CallerRules {
  /** Whether the peer listeners accept only certificates with certain names. */
  readonly hasAllowedNames: boolean;
  /** The peer URLs of the other members. */
  listPeerUrls(): readonly string[];
}

/** As in upstream etcd, a client's token is forwarded in `Authorization`. */
export function identifyCaller({ socket, headers }: IncomingMessage, rules: CallerRules): PeerCaller {
  return { isMember: hasMemberCertificate(socket, rules), token: headers.authorization || undefined };
}

/**
 * The CA of the members often issues the clients' certificates too. So a certificate is a member's only if it has an
 * allowed name, or if its holder could serve a member's peer URL with it.
 */
function hasMemberCertificate(socket: object, { hasAllowedNames, listPeerUrls }: CallerRules): boolean {
  const certificate = findVerifiedCertificate(socket);
  if (certificate === undefined) return false;
  if (hasAllowedNames) return true;
  const hosts = listPeerUrls().flatMap((url) => (URL.canParse(url) ? [new URL(url).hostname] : []));
  return !lacksUsage(certificate, "serverAuth") && hosts.some((host) => matchesHost(certificate, host));
}
