// Creates certificate revocation lists (RFC 5280, 5.1) as DER, since upstream etcd 3.6 does not read PEM. See
// revocation-list.ts for the structure.
import { type KeyObject, sign, verify, type X509Certificate } from "node:crypto";
import { pemBlocks } from "../pem/index.ts";
import { derTag, derValueAt, derValuesIn, encodeDer } from "../x509/index.ts";
import { keyIdentifier } from "./issue-certificate.ts";

interface Ca {
  readonly certificate: X509Certificate;
  /** An elliptic curve key. */
  readonly privateKey: KeyObject;
}

interface RevocationListRequest {
  readonly revoked: readonly {
    /** In hexadecimal, like that of an X509Certificate. */
    readonly serialNumber: string;
    readonly at: Date;
  }[];
  /** The CRL number, which must be higher than that of all earlier CRLs. */
  readonly number: number;
  readonly from: Date;
  /** When the next list will be published at the latest. */
  readonly nextUpdate: Date;
}

const { sequence, integer, objectIdentifier, octetString } = derTag;
const explicit = 0xa0;
const identifiers = { ecdsaWithSha256: "2a8648ce3d040302", authorityKeyIdentifier: "551d23", listNumber: "551d14" };

export function issueRevocationList(
  { certificate, privateKey }: Ca,
  { revoked, number, from, nextUpdate }: RevocationListRequest,
): Buffer {
  const algorithm = encodeDer(sequence, identifier(identifiers.ecdsaWithSha256));
  const entries = revoked.map(({ serialNumber, at }) => encodeDer(sequence, positive(serialNumber), time(at)));
  const keyId = Buffer.from(keyIdentifier(certificate.publicKey), "latin1");
  const extensions = [
    extension(identifiers.authorityKeyIdentifier, encodeDer(sequence, encodeDer(0x80, keyId))),
    extension(identifiers.listNumber, positive(number.toString(16))),
  ];
  const list = encodeDer(
    sequence,
    encodeDer(integer, Buffer.from([1])),
    algorithm,
    readSubject(certificate),
    time(from),
    time(nextUpdate),
    // An empty list must be left out.
    ...(entries.length === 0 ? [] : [encodeDer(sequence, ...entries)]),
    encodeDer(explicit, encodeDer(sequence, ...extensions)),
  );
  const signature = encodeDer(derTag.bitString, Buffer.from([0]), sign("sha256", list, privateKey));
  return encodeDer(sequence, list, algorithm, signature);
}

/** Whether one of these CAs has signed the CRL, which may be PEM. */
export function isRevocationListOf(caBundle: readonly X509Certificate[], bytes: Buffer): boolean {
  try {
    const [list, , signature] = [...derValuesIn(derValueAt(pemBlocks(bytes)[0]!.der, 0).content)];
    const signed = encodeDer(list!.tag, list!.content);
    const proof = signature!.content.subarray(1);
    return caBundle.some(({ publicKey }) => verify("sha256", signed, publicKey, proof));
  } catch {
    return false;
  }
}

/** Returns the subject exactly as the certificate encodes it. It is the sixth field of the TBSCertificate. */
function readSubject({ raw }: X509Certificate): Buffer {
  const { content } = derValueAt(derValueAt(raw, 0).content, 0);
  const { tag, content: name } = [...derValuesIn(content)][5]!;
  return encodeDer(tag, name);
}

function identifier(hex: string): Buffer {
  return encodeDer(objectIdentifier, Buffer.from(hex, "hex"));
}

function extension(id: string, value: Buffer): Buffer {
  return encodeDer(sequence, identifier(id), encodeDer(octetString, value));
}

/** Encodes a positive INTEGER. A zero byte is prepended if the top bit is set, because that bit is the sign. */
function positive(hex: string): Buffer {
  const bytes = Buffer.from(hex.padStart(hex.length + (hex.length % 2), "0"), "hex");
  return encodeDer(integer, ...(bytes[0]! >= 0x80 ? [Buffer.from([0])] : []), bytes);
}

/** UTCTime until 2049, GeneralizedTime from 2050, as required by RFC 5280. */
function time(date: Date): Buffer {
  const text = date.toISOString().replace(/[-:T]|\.\d+/g, "");
  return date.getUTCFullYear() < 2050
    ? encodeDer(derTag.utcTime, Buffer.from(text.slice(2)))
    : encodeDer(derTag.generalizedTime, Buffer.from(text));
}
