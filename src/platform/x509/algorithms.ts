// The keys and signatures that Go supports. OpenSSL does the arithmetic.
//
//   AlgorithmIdentifier ::= SEQUENCE { OBJECT IDENTIFIER, parameters ANY OPTIONAL }
//   SubjectPublicKeyInfo ::= SEQUENCE { AlgorithmIdentifier, BIT STRING }
import type { KeyObject } from "node:crypto";
import { DerReader } from "./der-reader.ts";
import { rsaBitsMin } from "./limits.ts";

export type KeyKind =
  | { readonly type: "rsa"; readonly bits: number; readonly isWellFormed: boolean }
  | { readonly type: "ec" | "ed25519" | "unsupported" };

export type SignatureAlgorithm =
  | {
      readonly kind: "supported";
      readonly keyType: KeyKind["type"];
      readonly hash: string | null;
      /** The salt length, which is set only for RSA-PSS. */
      readonly saltBytes?: number;
    }
  | { readonly kind: "insecure" | "unsupported"; readonly name: string };

const derNull = "0500";
/** The encoded identifiers of P-224, P-256, P-384 and P-521. */
const curves = ["06052b81040021", "06082a8648ce3d030107", "06052b81040022", "06052b81040023"];
const uncompressedPoint = 4;
const ed25519Oid = "1.3.101.112";
const rsaPssOid = "1.2.840.113549.1.1.10";
const mgf1Oid = "1.2.840.113549.1.1.8";

/** Reads an AlgorithmIdentifier. `parameters` is their DER encoding in hexadecimal, or empty if there are none. */
function readAlgorithm(reader: DerReader): { readonly oid: string; readonly parameters: string } {
  return { oid: reader.oid(), parameters: reader.isAtEnd ? "" : reader.encoded().toString("hex") };
}

/** @throws {SyntaxError} */
export function parseKeyKind(publicKeyInfo: Buffer): KeyKind {
  const reader = new DerReader(publicKeyInfo);
  const { oid, parameters } = readAlgorithm(reader.enter());
  const { bytes, unusedBits } = reader.bits();
  const check = (isValid: boolean, problem: string): void => {
    if (!isValid || unusedBits !== 0) throw new SyntaxError(problem);
  };
  switch (oid) {
    case "1.2.840.113549.1.1.1": {
      const numbers = new DerReader(bytes).enter();
      const [modulus, exponent] = [numbers.integer(), numbers.count()];
      check(parameters === derNull && modulus > 0 && exponent > 0, "invalid RSA key");
      const isWellFormed = modulus % 2n === 1n && exponent % 2 === 1 && exponent > 1 && exponent < 2 ** 31;
      return { type: "rsa", bits: modulus.toString(2).length, isWellFormed };
    }
    case "1.2.840.10045.2.1":
      check(curves.includes(parameters), "the key's curve is not named P-224, P-256, P-384 or P-521");
      check(bytes[0] === uncompressedPoint, "the key is not an uncompressed point");
      return { type: "ec" };
    case ed25519Oid:
      check(parameters === "", "invalid Ed25519 key");
      return { type: "ed25519" };
    default:
      return { type: "unsupported" };
  }
}

const signatureAlgorithms: Readonly<Record<string, SignatureAlgorithm>> = {
  "1.2.840.113549.1.1.4": { kind: "insecure", name: "MD5-RSA" },
  "1.2.840.113549.1.1.5": { kind: "insecure", name: "SHA1-RSA" },
  "1.2.840.10045.4.1": { kind: "insecure", name: "ECDSA-SHA1" },
  "1.2.840.113549.1.1.11": { kind: "supported", keyType: "rsa", hash: "sha256" },
  "1.2.840.113549.1.1.12": { kind: "supported", keyType: "rsa", hash: "sha384" },
  "1.2.840.113549.1.1.13": { kind: "supported", keyType: "rsa", hash: "sha512" },
  "1.2.840.10045.4.3.2": { kind: "supported", keyType: "ec", hash: "sha256" },
  "1.2.840.10045.4.3.3": { kind: "supported", keyType: "ec", hash: "sha384" },
  "1.2.840.10045.4.3.4": { kind: "supported", keyType: "ec", hash: "sha512" },
};

const pssHashBits: Readonly<Record<string, number>> = {
  "2.16.840.1.101.3.4.2.1": 256,
  "2.16.840.1.101.3.4.2.2": 384,
  "2.16.840.1.101.3.4.2.3": 512,
};

/** @throws {SyntaxError} */
export function parseSignatureAlgorithm(identifier: Buffer): SignatureAlgorithm {
  const { oid, parameters } = readAlgorithm(new DerReader(identifier));
  if (oid === ed25519Oid && parameters === "") return { kind: "supported", keyType: "ed25519", hash: null };
  if (oid !== rsaPssOid) return signatureAlgorithms[oid] ?? { kind: "unsupported", name: oid };
  const bits = findPssHashBits(Buffer.from(parameters, "hex"));
  if (bits === undefined) return { kind: "unsupported", name: "RSA-PSS whose salt or mask does not match SHA-2" };
  return { kind: "supported", keyType: "rsa", hash: `sha${bits}`, saltBytes: bits / 8 };
}

/**
 * Returns the hash size in RSA-PSS parameters (RFC 4055, 3.1), or undefined if Go does not support them. Go requires
 * the mask to use the same hash, and the salt to be as long as the hash.
 */
function findPssHashBits(parameters: Buffer): number | undefined {
  const readHashBits = (reader: DerReader) => {
    const { oid, parameters: rest } = readAlgorithm(reader.enter());
    return rest === "" || rest === derNull ? pssHashBits[oid] : undefined;
  };
  try {
    const reader = new DerReader(parameters).enter();
    const bits = readHashBits(reader.enter(0xa0));
    const mask = reader.enter(0xa1).enter();
    const isMatching = mask.oid() === mgf1Oid && readHashBits(mask) === bits && 8 * reader.enter(0xa2).count() === bits;
    return isMatching && (reader.isAtEnd || reader.enter(0xa3).count() === 1) ? bits : undefined;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** Returns the reason why Go would refuse to verify signatures with this key, or undefined if there is none. */
export function findSigningKeyProblem(key: KeyKind): string | undefined {
  if (key.type !== "rsa") return undefined;
  if (key.bits < rsaBitsMin) return `has an RSA key of ${key.bits} bits; expected at least ${rsaBitsMin}`;
  return key.isWellFormed ? undefined : "has an RSA key with an invalid modulus or exponent";
}

interface Signed {
  readonly signedBytes: Buffer;
  readonly signatureAlgorithm: SignatureAlgorithm;
  readonly signature: Buffer;
}

export function isSignedBy(
  { signedBytes, signatureAlgorithm: algorithm, signature }: Signed,
  { key, publicKey }: { readonly key: KeyKind; readonly publicKey: KeyObject | undefined },
): boolean {
  if (algorithm.kind !== "supported" || algorithm.keyType !== key.type || publicKey === undefined) return false;
  const { constants, verify } = process.getBuiltinModule("node:crypto");
  const { hash, saltBytes } = algorithm;
  const pss = saltBytes === undefined ? {} : { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: saltBytes };
  try {
    return verify(hash, signedBytes, { key: publicKey, ...pss }, signature);
  } catch {
    // OpenSSL throws if the key is too short for the hash.
    return false;
  }
}
