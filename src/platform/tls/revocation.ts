// Checks whether a verified peer has lost its access, because a CRL revokes it or its CA is no longer trusted.
import { type Certificate, isSelfIssued, isSignedBy, type TrustStore, type VerifiedPeer } from "../x509/index.ts";
import type { Credentials } from "./credentials.ts";
import { deriveMachineSerial, findMachineId } from "./machine-id.ts";
import type { RevocationList } from "./revocation-list.ts";

/** A trusted CA, and the trusted CAs that have signed it. */
interface CaSummary {
  readonly serial: string;
  readonly issuerId: string;
  readonly subjectId: string;
  /** The encoded SubjectPublicKeyInfo, as a latin1 string. */
  readonly publicKeyInfo: string;
  readonly above: readonly CaSummary[];
}

/** The facts about a peer's certificates that later revocation checks need. It can be sent between threads. */
export interface PeerSummary {
  /** The serial numbers of the certificates that the peer sent. */
  readonly presented: readonly string[];
  readonly machine: { readonly id: string; readonly serial: string } | undefined;
  /** The trusted CA of each chain. */
  readonly anchors: readonly CaSummary[];
}

export function summarizePeer({ presented, chains }: VerifiedPeer, trust: TrustStore): PeerSummary {
  const id = findMachineId(presented[0]!.x509);
  return {
    presented: presented.map(({ serial }) => serial),
    machine: id === undefined ? undefined : { id, serial: deriveMachineSerial(id) },
    anchors: chains.map((chain) => describeCa(chain.at(-1)!, trust)),
  };
}

/** Caches the summary of each trusted CA for as long as its trust store references the certificate. */
const described = new WeakMap<Certificate, CaSummary>();

function describeCa(ca: Certificate, trust: TrustStore): CaSummary {
  const known = described.get(ca);
  if (known !== undefined) return known;
  // A root's serial number is left out. Roots are not revoked by CRL, and some CAs give their first certificate the
  // same serial number as the root.
  const isRoot = isSelfIssued(ca) && isSignedBy(ca, ca);
  const own = {
    serial: isRoot ? "" : ca.serial,
    issuerId: ca.issuer.id,
    subjectId: ca.subject.id,
    publicKeyInfo: ca.publicKeyInfo.toString("latin1"),
    above: [],
  };
  // Caching the incomplete summary first ends the recursion for CAs that have cross-signed each other.
  described.set(ca, own);
  if (isRoot) return own;
  const issuers = trust.findBySubject(ca.issuer.id).usable.filter((issuer) => isSignedBy(ca, issuer));
  const complete = { ...own, above: issuers.map((issuer) => describeCa(issuer, trust)) };
  described.set(ca, complete);
  return complete;
}

/**
 * Returns the reason why the peer has lost its access, or undefined. As in etcd, a certificate that the peer sent is
 * revoked if any CRL lists its serial number. A trusted CA is revoked only by a CRL of its own issuer, and the peer is
 * then rejected only if it has no other valid chain.
 */
export function checkRevoked(
  { presented, machine, anchors }: PeerSummary,
  { trust, revoked: list }: Pick<Credentials, "trust" | "revoked">,
): string | undefined {
  const trusted = anchors.filter((anchor) => isTrusted(anchor, trust));
  if (trusted.length === 0) return `the CA of the certificate is no longer among the CAs in ${trust.source}`;
  if (list === undefined) return undefined;
  if (machine !== undefined && list.serials.has(machine.serial)) return `the machine ${machine.id} is revoked`;
  const serial = presented.find((one) => list.serials.has(one));
  if (serial !== undefined) return `the certificate with serial number ${serial} is revoked`;
  const ca = findRevokedCa(trusted, list);
  return ca && `the CA with serial number ${ca} is revoked`;
}

/** A CA that was reissued with the same name and key still verifies its certificates. */
function isTrusted({ subjectId, publicKeyInfo }: CaSummary, trust: TrustStore): boolean {
  return trust.findBySubject(subjectId).usable.some((ca) => ca.publicKeyInfo.toString("latin1") === publicKeyInfo);
}

function findRevokedCa(alternatives: readonly CaSummary[], list: RevocationList): string | undefined {
  const revoked = alternatives.map(({ serial, issuerId, above }) =>
    list.serials.get(serial)?.includes(issuerId) ? serial : findRevokedCa(above, list),
  );
  return revoked.includes(undefined) ? undefined : revoked[0];
}
