import { generateKeyPairSync, type KeyObject, X509Certificate } from "node:crypto";
import { basicConstraints, type CertificateFields, commonName, writeCertificate } from "./write-certificate.ts";

export interface TestEntity {
  readonly name: string;
  readonly x509: X509Certificate;
  readonly privateKey: KeyObject;
}

export interface EntityOptions extends Partial<Omit<CertificateFields, "issuer">> {
  /** @default the entity itself */
  readonly issuer?: TestEntity;
  /** @default a new P-256 key */
  readonly keys?: { readonly publicKey: KeyObject; readonly privateKey: KeyObject };
}

/** A key and its certificate. */
export function createEntity(name: string, { issuer, keys, ...fields }: EntityOptions = {}): TestEntity {
  const { publicKey, privateKey } = keys ?? generateKeyPairSync("ec", { namedCurve: "P-256" });
  const der = writeCertificate({
    subject: commonName(name),
    issuer: commonName(issuer?.name ?? name),
    publicKeyInfo: publicKey.export({ type: "spki", format: "der" }),
    signingKey: issuer?.privateKey ?? privateKey,
    ...fields,
  });
  return { name, x509: new X509Certificate(der), privateKey };
}

export function createCa(name: string, options: EntityOptions = {}): TestEntity {
  return createEntity(name, { ...options, extensions: [basicConstraints(true), ...(options.extensions ?? [])] });
}
