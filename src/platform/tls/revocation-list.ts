// Certificate revocation lists (RFC 5280, 5.1), as DER or PEM; a PEM file may have several. node:crypto does not read
// them.
//
//   CertificateList ::= SEQUENCE { TBSCertList, AlgorithmIdentifier, BIT STRING }
//   TBSCertList ::= SEQUENCE { version INTEGER OPTIONAL, AlgorithmIdentifier, issuer Name, thisUpdate Time,
//                              nextUpdate Time OPTIONAL,
//                              SEQUENCE OF SEQUENCE { serial INTEGER, revocationDate Time, ... } OPTIONAL, ... }

import { listIgnoredBlocks, pemBlocks, type TlsFile, TlsFileError } from "../pem/index.ts";
import { type DerValue, derTag, derTime, derValueAt, derValuesIn } from "../x509/index.ts";

export interface RevocationList {
  /** Maps each revoked serial number (upper-case hex, no leading zeros) to the encoded names of the CRLs' issuers. */
  readonly serials: ReadonlyMap<string, readonly string[]>;
  /** When the issuer planned to publish the next list; the earliest of several lists. */
  readonly nextUpdate: Date | undefined;
}

/** Entries parsed per event loop tick. */
const entriesPerTick = 5_000;

/**
 * Like etcd, checks neither signature nor issuer, and accepts an expired CRL.
 * @throws {TlsFileError} If the file contains no CRL, or a damaged one.
 */
export async function readRevocationList(
  file: TlsFile,
  bytes: Buffer,
  nextTurn: () => Promise<void>,
): Promise<RevocationList> {
  // To ignore a damaged CRL would admit the certificates that it revokes.
  const damaged = listIgnoredBlocks(bytes).find(({ isCommentedOut }) => !isCommentedOut);
  if (damaged !== undefined) throw new TlsFileError(file, `invalid CRL: ${damaged.reason}`);
  const blocks = pemBlocks(bytes).filter(({ label }) => label === undefined || label === "X509 CRL");
  if (blocks.length === 0) {
    throw new TlsFileError(file, "no CRL found (X509 CRL)");
  }
  const serials = new Map<string, readonly string[]>();
  let nextUpdate: Date | undefined;
  try {
    for (const { der } of blocks) {
      const list = parseCrl(der);
      if (list.nextUpdate !== undefined && !(nextUpdate !== undefined && nextUpdate < list.nextUpdate)) {
        nextUpdate = list.nextUpdate;
      }
      const issuers = [list.issuerId];
      let entries = 0;
      for (const entry of derValuesIn(list.revoked)) {
        const serial = formatSerial(expected(derValueAt(entry.content, 0), derTag.integer).content);
        serials.set(serial, serials.get(serial)?.concat(issuers) ?? issuers);
        if (++entries % entriesPerTick === 0) await nextTurn();
      }
    }
  } catch (cause) {
    if (!(cause instanceof SyntaxError)) throw cause;
    const reason = `invalid CRL: ${cause.message}`;
    throw new TlsFileError(file, reason, { cause });
  }
  return { serials, nextUpdate };
}

interface ParsedCrl {
  readonly issuerId: string;
  readonly nextUpdate: Date | undefined;
  readonly revoked: Buffer;
}

function parseCrl(der: Buffer): ParsedCrl {
  const list = expected(derValueAt(der, 0), derTag.sequence);
  const parts = [...derValuesIn(expected(derValueAt(list.content, 0), derTag.sequence).content)];
  if (parts[0]?.tag === derTag.integer) parts.shift();
  const [algorithm, issuer, thisUpdate, ...rest] = parts;
  expected(algorithm, derTag.sequence);
  const issuerId = expected(issuer, derTag.sequence).content.toString("latin1");
  if (thisUpdate === undefined || !isTime(thisUpdate)) throw new SyntaxError("missing thisUpdate");
  const next = rest[0] !== undefined && isTime(rest[0]) ? rest.shift() : undefined;
  const revoked = rest[0]?.tag === derTag.sequence ? rest[0].content : Buffer.alloc(0);
  return { issuerId, nextUpdate: next && derTime(next), revoked };
}

function isTime({ tag }: DerValue): boolean {
  return tag === derTag.utcTime || tag === derTag.generalizedTime;
}

function expected(value: DerValue | undefined, tag: number): DerValue {
  if (value?.tag === tag) return value;
  throw new SyntaxError("unexpected ASN.1 structure");
}

function formatSerial(content: Buffer): string {
  return content
    .toString("hex")
    .toUpperCase()
    .replace(/^0+(?=.)/, "");
}
