// Whether a verified peer has lost its access: by a CRL, or by the removal of its CA from the trusted ones.
import { type Certificate, isSelfIssued, isSignedBy, type TrustStore, type VerifiedPeer } from "../x509/index.ts";
import type { Credentials } from "./credentials.ts";
import { deriveMachineSerial, findMachineId } from "./machine-id.ts";
import type { RevocationList } from "./revocation-list.ts";

/** A trusted CA, and the trusted CAs that have signed it. */
interface CaSummary {
  readonly serial: string;
  readonly issuerId: string;
  readonly subjectId: string;
  /** One character per byte. */
  readonly publicKeyInfo: string;
  readonly above: readonly CaSummary[];
}

/** What is kept of a peer's certificates while its connection is open. Plain data. */
export interface PeerSummary {
  /** Serial numbers. */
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

/** One entry for each certificate of a trust store, which holds the keys. */
const described = new WeakMap<Certificate, CaSummary>();

function describeCa(ca: Certificate, trust: TrustStore): CaSummary {
  const known = described.get(ca);
  if (known !== undefined) return known;
  // Nobody revokes a root, and some CAs give their first certificate the serial number of the root.
  const isRoot = isSelfIssued(ca) && isSignedBy(ca, ca);
  const own = {
    serial: isRoot ? "" : ca.serial,
    issuerId: ca.issuer.id,
    subjectId: ca.subject.id,
    publicKeyInfo: ca.publicKeyInfo.toString("latin1"),
    above: [],
  };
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
