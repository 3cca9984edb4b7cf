// Whether a CRL revokes a verified peer.
import { type Certificate, isSelfIssued, isSignedBy, type TrustStore, type VerifiedPeer } from "../x509/index.ts";
import type { RevocationList } from "./revocation-list.ts";

/** A trusted CA, and the trusted CAs that have signed it. */
interface CaSerial {
  readonly serial: string;
  readonly issuerId: string;
  readonly above: readonly CaSerial[];
}

/** What is kept of a peer's certificates while its connection is open. */
export interface PeerSerials {
  readonly presented: readonly string[];
  /** The trusted CA of each chain. */
  readonly anchors: readonly CaSerial[];
}

export function listSerials({ presented, chains }: VerifiedPeer, trust: TrustStore): PeerSerials {
  return {
    presented: presented.map(({ serial }) => serial),
    anchors: chains.map((chain) => describeCa(chain.at(-1)!, trust)),
  };
}

/** One entry for each certificate of a trust store, which holds the keys. */
const described = new WeakMap<Certificate, CaSerial>();

function describeCa(ca: Certificate, trust: TrustStore): CaSerial {
  const known = described.get(ca);
  if (known !== undefined) return known;
  // Nobody revokes a root, and some CAs give their first certificate the serial number of the root.
  const isRoot = isSelfIssued(ca) && isSignedBy(ca, ca);
  const own = { serial: isRoot ? "" : ca.serial, issuerId: ca.issuer.id, above: [] };
  // CAs that have signed each other end here.
  described.set(ca, own);
  if (isRoot) return own;
  const issuers = trust.findBySubject(ca.issuer.id).usable.filter((issuer) => isSignedBy(ca, issuer));
  const complete = { ...own, above: issuers.map((issuer) => describeCa(issuer, trust)) };
  described.set(ca, complete);
  return complete;
}

/**
 * As in etcd, a certificate that the peer has sent is revoked if its serial number is in any list. A trusted CA is
 * revoked only by a list of its issuer, and only if the peer has no other chain.
 */
export function checkRevoked(
  { presented, anchors }: PeerSerials,
  list: RevocationList | undefined,
): string | undefined {
  if (list === undefined) return undefined;
  const serial = presented.find((one) => list.serials.has(one));
  if (serial !== undefined) return `the certificate with serial number ${serial} is revoked`;
  const ca = findRevokedCa(anchors, list);
  return ca && `the CA with serial number ${ca} is revoked`;
}

function findRevokedCa(alternatives: readonly CaSerial[], list: RevocationList): string | undefined {
  const revoked = alternatives.map(({ serial, issuerId, above }) =>
    list.serials.get(serial)?.includes(issuerId) ? serial : findRevokedCa(above, list),
  );
  return revoked.includes(undefined) ? undefined : revoked[0];
}
