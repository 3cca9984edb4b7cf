// A certificate (RFC 5280, 4.1), parsed as strictly as Go does.
//
//   Certificate ::= SEQUENCE { TBSCertificate, AlgorithmIdentifier, signature BIT STRING }
//   TBSCertificate ::= SEQUENCE { [0] version DEFAULT v1, serial INTEGER, AlgorithmIdentifier, issuer Name,
//                                 SEQUENCE { notBefore, notAfter }, subject Name, SubjectPublicKeyInfo,
//                                 [1] OPTIONAL, [2] OPTIONAL, [3] Extensions OPTIONAL }
import type { KeyObject, X509Certificate } from "node:crypto";
import { type KeyKind, parseKeyKind, parseSignatureAlgorithm, type SignatureAlgorithm } from "./algorithms.ts";
import { derTag, derTime } from "./der.ts";
import { DerReader } from "./der-reader.ts";
import { type DistinguishedName, readName } from "./distinguished-name.ts";
import { type Extensions, readExtensions } from "./extensions.ts";

export interface Certificate extends Extensions {
  readonly x509: X509Certificate;
  readonly der: Buffer;
  readonly version: number;
  /** Upper-case hexadecimal, without leading zeros. */
  readonly serial: string;
  readonly issuer: DistinguishedName;
  readonly subject: DistinguishedName;
  readonly notBefore: Date;
  readonly notAfter: Date;
  readonly publicKeyInfo: Buffer;
  readonly key: KeyKind;
  /** undefined if the key is unsupported. */
  readonly publicKey: KeyObject | undefined;
  readonly signedBytes: Buffer;
  readonly signatureAlgorithm: SignatureAlgorithm;
  readonly signature: Buffer;
}

/** @throws {SyntaxError} */
export function parseCertificate(x509: X509Certificate): Certificate {
  const der = x509.raw;
  const outer = new DerReader(der).enter();
  const signedBytes = outer.encoded();
  const reader = new DerReader(signedBytes).enter();
  const version = 1 + (reader.isNext(0xa0) ? reader.enter(0xa0).count() : 0);
  if (version < 1 || version > 3) throw new SyntaxError(`invalid version ${version}`);
  const serial = reader.integer();
  if (serial < 0) throw new SyntaxError("negative serial number");
  const algorithm = reader.content(derTag.sequence);
  if (!algorithm.equals(outer.content(derTag.sequence))) throw new SyntaxError("its two signature algorithms differ");
  const issuer = readName(reader);
  const validity = reader.enter();
  const [notBefore, notAfter] = [derTime(validity.any()), derTime(validity.any())];
  const subject = readName(reader);
  const publicKeyInfo = reader.content(derTag.sequence);
  const key = parseKeyKind(publicKeyInfo);
  reader.optional(0x81);
  reader.optional(0x82);
  const extensions = version === 3 && reader.isNext(0xa3) ? readExtensions(reader.enter(0xa3).enter()) : {};
  const { bytes, unusedBits } = outer.bits();
  return {
    x509,
    der,
    version,
    serial: serial.toString(16).toUpperCase(),
    issuer,
    subject,
    notBefore,
    notAfter,
    publicKeyInfo,
    key,
    publicKey: key.type === "unsupported" ? undefined : decodePublicKey(x509),
    signedBytes,
    signatureAlgorithm: parseSignatureAlgorithm(algorithm),
    signature: unusedBits === 0 ? bytes : Buffer.alloc(0),
    ...extensions,
  };
}

/** Why the verifier, and Go, cannot parse a certificate; undefined if they can. */
export function findParseError(x509: X509Certificate): string | undefined {
  try {
    parseCertificate(x509);
    return undefined;
  } catch (error) {
    if (error instanceof SyntaxError) return error.message;
    throw error;
  }
}

/** The last CN, as in Go; undefined if there is none, or if Go cannot parse the certificate. */
export function findCommonName(x509: X509Certificate): string | undefined {
  try {
    return parseCertificate(x509).subject.commonName;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** The SANs in Node's text form. Node throws for an empty or malformed extension, which any client can present. */
export function readSanText(x509: X509Certificate): string {
  try {
    return x509.subjectAltName ?? "";
  } catch {
    return "";
  }
}

function decodePublicKey(x509: X509Certificate): KeyObject {
  try {
    return x509.publicKey;
  } catch (cause) {
    throw new SyntaxError("invalid public key", { cause });
  }
}

/**
 * Reads only `subject.id` from an encoded certificate, at a hundredth of the cost of parsing it.
 * @throws {SyntaxError}
 */
export function readSubjectId(der: Buffer): string {
  const reader = new DerReader(der).enter().enter();
  reader.optional(0xa0);
  // Skip the serial number, the algorithm, the issuer and the validity.
  for (let field = 0; field < 4; field++) reader.any();
  return reader.content(derTag.sequence).toString("latin1");
}

export function isSelfIssued({ issuer, subject }: Certificate): boolean {
  return issuer.id === subject.id;
}

export type Usage = "serverAuth" | "clientAuth";

const usageIds = { serverAuth: "1.3.6.1.5.5.7.3.1", clientAuth: "1.3.6.1.5.5.7.3.2", any: "2.5.29.37.0" } as const;

/** A certificate without extended key usages is valid for all usages. */
export function allowsUsage(extendedKeyUsages: readonly string[] | undefined, usage: Usage): boolean {
  if (extendedKeyUsages === undefined || extendedKeyUsages.length === 0) return true;
  return extendedKeyUsages.includes(usageIds[usage]) || extendedKeyUsages.includes(usageIds.any);
}

/** Formats a multi-line name from X509Certificate as one line, such as `CN=etcd-1, O=example`. */
export function formatSubject(distinguishedName: string | undefined): string {
  return (distinguishedName ?? "").split("\n").filter(Boolean).join(", ") || "empty name";
}
