// node:crypto reads certificates but cannot create them: node-forge writes their structure (RFC 5280, 4.1), node:crypto
// signs it.
//
//   Certificate ::= SEQUENCE { TBSCertificate, AlgorithmIdentifier, signature BIT STRING }
//   TBSCertificate ::= SEQUENCE { version, serial, AlgorithmIdentifier, issuer, validity, subject,
//   SubjectPublicKeyInfo, extensions }
import { createHash, createPublicKey, type KeyObject, randomBytes, sign, X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import type { asn1, pki } from "node-forge";
import { derValueAt, derValuesIn } from "../x509/index.ts";

/** Parts of a name, the most general first: `[["O", "etcd"], ["CN", "etcd-1"]]`. */
export type SubjectParts = readonly (readonly ["O" | "OU" | "CN", string])[];

export interface CertificateRequest {
  readonly subject: SubjectParts;
  /** The certificate's SANs: DNS names and IP addresses. */
  readonly hosts?: readonly string[];
  readonly from: Date;
  readonly to: Date;
  /** A CA may sign other certificates. */
  readonly isCa?: boolean;
  readonly usages?: readonly ("serverAuth" | "clientAuth")[];
  /** The key that the certificate is for. */
  readonly publicKey: KeyObject;
}

export interface CertificateIssuer {
  readonly subject: SubjectParts;
  /** An elliptic curve key. */
  readonly privateKey: KeyObject;
}

const ecdsaWithSha256 = "1.2.840.10045.4.3.2";
const rsaWithSha256 = "1.2.840.113549.1.1.11";

/** Positions in a TBSCertificate. */
const algorithmAt = 2;
const publicKeyAt = 6;

/**
 * Loads node-forge on demand, because that takes 0.1 s and few members need it. A member that will need it calls this
 * early, because an upgrade may replace the program's files later.
 */
export async function loadCertificateWriter(): Promise<typeof import("node-forge")> {
  return (await import("node-forge")).default;
}

export async function issueCertificate(
  request: CertificateRequest,
  issuer: CertificateIssuer,
): Promise<X509Certificate> {
  const forge = await loadCertificateWriter();
  const { asn1, pki } = forge;
  const { Class, Type } = asn1;
  const algorithm = asn1.create(Class.UNIVERSAL, Type.SEQUENCE, true, [
    asn1.create(Class.UNIVERSAL, Type.OID, false, asn1.oidToDer(ecdsaWithSha256).getBytes()),
  ]);
  const spki = request.publicKey.export({ type: "spki", format: "der" });
  const certificate = fillCertificate(pki.createCertificate(), request, issuer);
  // The library supports only RSA: its key and algorithm are placeholders, replaced below.
  const { BigInteger } = forge.jsbn;
  certificate.publicKey = pki.setRsaPublicKey(new BigInteger("3"), new BigInteger("3"));
  certificate.siginfo.algorithmOid = rsaWithSha256;
  certificate.signatureOid = rsaWithSha256;
  const [toBeSigned] = pki.certificateToAsn1(certificate).value as [asn1.Asn1];
  const parts = toBeSigned.value as asn1.Asn1[];
  parts[algorithmAt] = algorithm;
  parts[publicKeyAt] = asn1.fromDer(spki.toString("binary"));
  const bytes = Buffer.from(asn1.toDer(toBeSigned).getBytes(), "binary");
  const signature = sign("sha256", bytes, issuer.privateKey).toString("binary");
  const signed = asn1.create(Class.UNIVERSAL, Type.SEQUENCE, true, [
    toBeSigned,
    algorithm,
    // The first byte is the number of unused bits in the last one.
    asn1.create(Class.UNIVERSAL, Type.BITSTRING, false, `\0${signature}`),
  ]);
  return new X509Certificate(Buffer.from(asn1.toDer(signed).getBytes(), "binary"));
}

function fillCertificate(
  certificate: pki.Certificate,
  request: CertificateRequest,
  issuer: CertificateIssuer,
): pki.Certificate {
  const { isCa = false, hosts = [], usages = [] } = request;
  certificate.serialNumber = serialNumber();
  certificate.validity.notBefore = request.from;
  certificate.validity.notAfter = request.to;
  certificate.setSubject(toAttributes(request.subject));
  certificate.setIssuer(toAttributes(issuer.subject));
  const altNames = hosts.map((host) => (isIP(host) === 0 ? { type: 2, value: host } : { type: 7, ip: host }));
  certificate.setExtensions([
    { name: "basicConstraints", critical: true, cA: isCa },
    {
      name: "keyUsage",
      critical: true,
      digitalSignature: true,
      keyEncipherment: usages.length > 0,
      keyCertSign: isCa,
      cRLSign: isCa,
    },
    ...(usages.length === 0
      ? []
      : [{ name: "extKeyUsage", ...Object.fromEntries(usages.map((usage) => [usage, true])) }]),
    ...keyIdentifiers(request.publicKey, issuer.privateKey),
    ...(altNames.length === 0 ? [] : [{ name: "subjectAltName", altNames }]),
  ]);
  return certificate;
}

/**
 * Returns 16 bytes with 126 random bits. The top bits are 01, so that the number is positive and has no leading zero.
 */
function serialNumber(): string {
  const bytes = randomBytes(16);
  bytes[0] = (bytes[0]! & 0x7f) | 0x40;
  return bytes.toString("hex");
}

/** The ASN.1 tag of a UTF8String (X.680, table 1). */
const utf8StringTag: number = 12;

function toAttributes(parts: SubjectParts): pki.CertificateField[] {
  return parts.map(([shortName, value]) => ({ shortName, value, valueTagClass: utf8StringTag }));
}

/**
 * Identifiers of the certificate's and its issuer's key: SHA-1 of the public key, as with most CAs (RFC 5280,
 * 4.2.1.2). Strict verifiers reject certificates without them (Python since 3.13).
 */
function keyIdentifiers(publicKey: KeyObject, issuerKey: KeyObject) {
  const [own, above] = [keyIdentifier(publicKey), keyIdentifier(createPublicKey(issuerKey))];
  return [
    { id: "2.5.29.14", value: `\x04\x14${own}` },
    { id: "2.5.29.35", value: `\x30\x16\x80\x14${above}` },
  ];
}

/**
 * Returns the SHA-1 hash of a public key as a latin1 string of 20 bytes. The hashed bytes are the BIT STRING at the end
 * of the SubjectPublicKeyInfo, without its first byte, which counts the unused bits.
 */
export function keyIdentifier(publicKey: KeyObject): string {
  const spki = derValueAt(publicKey.export({ type: "spki", format: "der" }), 0);
  const key = [...derValuesIn(spki.content)].at(-1)!.content.subarray(1);
  return createHash("sha1").update(key).digest("binary");
}
