import type { KeyObject, X509Certificate } from "node:crypto";
import { listIgnoredBlocks, pemBlocks, type TlsFile, TlsFileError } from "./pem.ts";

/** node:crypto is loaded on first use, so that etcdctl does not pay for it at startup. */
const crypto = () => process.getBuiltinModule("node:crypto");

const certificateLabels: ReadonlySet<string | undefined> = new Set([
  undefined,
  "CERTIFICATE",
  "X509 CERTIFICATE",
  "TRUSTED CERTIFICATE",
]);

/**
 * All certificates of a file in order, without duplicates.
 * @throws {TlsFileError} If there is none.
 */
export function readCertificates(file: TlsFile, bytes: Buffer): X509Certificate[] {
  const blocks = pemBlocks(bytes).filter(({ label }) => certificateLabels.has(label));
  if (blocks.length === 0) {
    throw new TlsFileError(file, `no certificate found${describeContents(bytes)}`);
  }
  const found = new Map<string, X509Certificate>();
  for (const [index, { der }] of blocks.entries()) {
    const certificate = parseCertificate(file, der, { number: index + 1, of: blocks.length });
    found.set(certificate.fingerprint256, certificate);
  }
  return [...found.values()];
}

function parseCertificate(
  file: TlsFile,
  der: Buffer,
  { number, of }: { readonly number: number; readonly of: number },
): X509Certificate {
  const which = of === 1 ? "the certificate" : `certificate ${number} of ${of}`;
  let certificate: X509Certificate;
  try {
    certificate = new (crypto().X509Certificate)(der);
  } catch (cause) {
    throw new TlsFileError(file, `${which} is corrupt or truncated`, { cause });
  }
  if (certificate.raw.equals(der)) return certificate;
  // The extra bytes may be OpenSSL trust settings that distrust the CA, so ignoring them would be unsafe. Go does not
  // read such certificates either.
  const remedy = "remove it, or convert it if it is to be trusted (openssl x509 -in FILE -out NEWFILE)";
  throw new TlsFileError(file, `${which} is followed by trust settings or other data: ${remedy}`);
}

/**
 * The private key in a file.
 * @throws {TlsFileError} If there is none, or it cannot be used.
 */
export function readKey(file: TlsFile, bytes: Buffer): KeyObject {
  const blocks = pemBlocks(bytes);
  const block = blocks.find(({ label }) => label === undefined || /(^| )PRIVATE KEY$/.test(label));
  if (block === undefined) {
    throw new TlsFileError(file, `no private key found${describeContents(bytes)}`);
  }
  if (block.isEncrypted) {
    const remedy = "remove its passphrase (openssl pkey -in FILE -out NEWFILE)";
    throw new TlsFileError(file, `the key is encrypted: ${remedy}`);
  }
  // As in Go, the label does not determine the encoding.
  for (const type of ["pkcs8", "sec1", "pkcs1"] as const) {
    try {
      return crypto().createPrivateKey({ key: block.der, format: "der", type });
    } catch {
      // Try the next key encoding.
    }
  }
  throw new TlsFileError(file, "the private key is corrupt or of an unknown type");
}

/**
 * The public key in a file, or that of its certificate or private key.
 * @throws {TlsFileError} If there is none.
 */
export function readPublicKey(file: TlsFile, bytes: Buffer): KeyObject {
  const blocks = pemBlocks(bytes);
  const block = blocks.find(({ label }) => label?.endsWith("PUBLIC KEY"));
  if (block === undefined) {
    if (blocks.some(({ label }) => certificateLabels.has(label))) return readCertificates(file, bytes)[0]!.publicKey;
    if (blocks.length > 0) return crypto().createPublicKey(readKey(file, bytes));
    throw new TlsFileError(file, `no public key found${describeContents(bytes)}`);
  }
  try {
    const type = block.label === "RSA PUBLIC KEY" ? "pkcs1" : "spki";
    return crypto().createPublicKey({ key: block.der, format: "der", type });
  } catch (cause) {
    throw new TlsFileError(file, "the public key is corrupt or of an unknown type", { cause });
  }
}

/** Describes what a file contains, for an error message, because certificate and key files are easily mixed up. */
function describeContents(bytes: Buffer): string {
  if (bytes.length === 0) return ": the file is empty";
  const labels = new Set(pemBlocks(bytes).map(({ label }) => label ?? "DER"));
  const contents = labels.size > 0 ? [`the file contains ${[...labels].join(" and ")}`] : [];
  const ignored = listIgnoredBlocks(bytes).slice(0, 1);
  return `: ${[...contents, ...ignored.map(({ reason }) => reason)].join("; ") || "the file is not in PEM format"}`;
}

export interface Identity {
  readonly leaf: X509Certificate;
  /** The leaf, then the other certificates of its file: its issuers. */
  readonly chain: readonly X509Certificate[];
  readonly key: KeyObject;
}

export class KeyMismatchError extends TlsFileError {}

/**
 * A certificate with its key. In the file, the certificate may follow its issuers.
 * @throws {KeyMismatchError} If the key belongs to no certificate in the file.
 */
export function parseIdentity(
  cert: { readonly file: TlsFile; readonly bytes: Buffer },
  key: { readonly file: TlsFile; readonly bytes: Buffer },
): Identity {
  const certificates = readCertificates(cert.file, cert.bytes);
  const privateKey = readKey(key.file, key.bytes);
  const leaf = certificates.find((certificate) => certificate.checkPrivateKey(privateKey));
  if (leaf === undefined) {
    const { path, setting } = cert.file;
    throw new KeyMismatchError(key.file, `the key does not match the certificate in ${path} (${setting})`);
  }
  const chain = [leaf, ...certificates.filter((certificate) => certificate !== leaf)];
  return { leaf, chain, key: privateKey };
}
