// Writes certificates of any shape, malformed ones included, which `issueCertificate` cannot.
import { constants, type KeyObject, sign } from "node:crypto";
import { parseIp } from "../../address/index.ts";
import { derTag, encodeDer } from "../der.ts";

export const sequence = (...parts: readonly Buffer[]) => encodeDer(derTag.sequence, ...parts);
export const text = (tag: number, value: string) => encodeDer(tag, Buffer.from(value, "latin1"));
export const hex = (digits: string) => Buffer.from(digits, "hex");
/** From -128 to 127. */
export const integer = (value: number, tag: number = derTag.integer) => encodeDer(tag, Buffer.from([value]));
const derTrue = hex("0101ff");
const derNull = hex("0500");

export function oid(dotted: string): Buffer {
  const [first = 0, second = 0, ...rest] = dotted.split(".").map(Number);
  const septets = (arc: number, flag = 0): number[] => [
    ...(arc < 128 ? [] : septets(Math.floor(arc / 128), 0x80)),
    (arc % 128) | flag,
  ];
  return encodeDer(derTag.objectIdentifier, Buffer.from([40 * first + second, ...rest].flatMap((arc) => septets(arc))));
}

/** @param tag - Of the string; by default UTF8String. */
export function commonName(value: string, tag = 0x0c): Buffer {
  return sequence(encodeDer(derTag.set, sequence(oid("2.5.4.3"), text(tag, value))));
}

export function extension(id: string, value: Buffer, isCritical = false): Buffer {
  return sequence(oid(id), ...(isCritical ? [derTrue] : []), encodeDer(derTag.octetString, value));
}

export function basicConstraints(isCa: boolean, pathLength?: number): Buffer {
  const parts = [...(isCa ? [derTrue] : []), ...(pathLength === undefined ? [] : [integer(pathLength)])];
  return extension("2.5.29.19", sequence(...parts), true);
}

/** The first eight bits: 0x80 digitalSignature, 0x20 keyEncipherment, 0x10 dataEncipherment, 0x04 keyCertSign. */
export const keyUsage = (bits: number) => extension("2.5.29.15", Buffer.from([derTag.bitString, 2, 0, bits]), true);

/** `DNS:a.test`, `IP:10.0.0.1`, `IP:10.0.0.0/255.0.0.0`, `EMAIL:a@a.test`, `URI:spiffe://a.test` or `DIR:name`. */
export function generalName(name: string): Buffer {
  const [, kind, value] = /^(\w+):(.*)$/s.exec(name) as unknown as [string, string, string];
  if (kind === "IP") return encodeDer(0x87, ...value.split("/").map((part) => parseIp(part) ?? hex(part)));
  if (kind === "DIR") return encodeDer(0xa4, commonName(value));
  return text({ EMAIL: 0x81, DNS: 0x82, URI: 0x86 }[kind]!, value);
}

export function sans(names: readonly string[], isCritical = false): Buffer {
  return extension("2.5.29.17", sequence(...names.map(generalName)), isCritical);
}

export interface CertificateFields {
  readonly subject: Buffer;
  readonly issuer: Buffer;
  /** An encoded SubjectPublicKeyInfo. */
  readonly publicKeyInfo: Buffer;
  readonly signingKey: KeyObject;
  readonly extensions?: readonly Buffer[];
  /** @default 3 */
  readonly version?: number;
  /** @default 1 */
  readonly serial?: number;
  /** As in a UTCTime or, with a century, a GeneralizedTime. @default 2020 to 2120 */
  readonly validity?: readonly [string, string];
  /** @default sha256 */
  readonly hash?: "md5" | "sha1" | "sha224" | "sha256" | "sha384" | "sha512";
  /** RSA-PSS with a salt of this length. */
  readonly saltBytes?: number | undefined;
}

export function writeCertificate(fields: CertificateFields): Buffer {
  const { version = 3, serial = 1, extensions = [], hash = "sha256", saltBytes, signingKey: key } = fields;
  const { validity = ["200101000000Z", "21200101000000Z"] } = fields;
  const algorithm = encodeAlgorithm({ ...fields, hash });
  const signed = sequence(
    ...(version === 1 ? [] : [encodeDer(0xa0, integer(version - 1))]),
    integer(serial),
    algorithm,
    fields.issuer,
    sequence(...validity.map((time) => text(/^\d{14}/.test(time) ? derTag.generalizedTime : derTag.utcTime, time))),
    fields.subject,
    fields.publicKeyInfo,
    ...(extensions.length === 0 ? [] : [encodeDer(0xa3, sequence(...extensions))]),
  );
  const isPss = key.asymmetricKeyType === "rsa" && saltBytes !== undefined;
  const padding = isPss ? { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: saltBytes } : {};
  const signature = sign(key.asymmetricKeyType!.startsWith("ed") ? null : hash, signed, { key, ...padding });
  return sequence(signed, algorithm, encodeDer(derTag.bitString, hex("00"), signature));
}

const rsaArcs = { md5: 4, sha1: 5, sha224: 14, sha256: 11, sha384: 12, sha512: 13 };
const ecArcs: Readonly<Record<string, string>> = {
  sha1: "1",
  sha224: "3.1",
  sha256: "3.2",
  sha384: "3.3",
  sha512: "3.4",
};
const hashArcs: Readonly<Record<string, number>> = { sha224: 4, sha256: 1, sha384: 2, sha512: 3 };

function encodeAlgorithm({ signingKey, hash = "sha256", saltBytes }: CertificateFields): Buffer {
  const type = signingKey.asymmetricKeyType;
  if (type === "ed25519" || type === "ed448") return sequence(oid(`1.3.101.${type === "ed448" ? 113 : 112}`));
  if (type === "ec") return sequence(oid(`1.2.840.10045.4.${ecArcs[hash]}`));
  if (saltBytes === undefined) return sequence(oid(`1.2.840.113549.1.1.${rsaArcs[hash]}`), derNull);
  const digest = sequence(oid(`2.16.840.1.101.3.4.2.${hashArcs[hash]}`), derNull);
  const mask = sequence(oid("1.2.840.113549.1.1.8"), digest);
  const parameters = sequence(encodeDer(0xa0, digest), encodeDer(0xa1, mask), encodeDer(0xa2, integer(saltBytes)));
  return sequence(oid("1.2.840.113549.1.1.10"), parameters);
}
