// Keys, certificates and CRLs as the cluster's CA makes them.

import { createPrivateKey, generateKeyPairSync, type KeyObject, randomBytes, X509Certificate } from "node:crypto";
import {
  type CertificateRequest,
  deriveMachineSerial,
  issueCertificate,
  issueRevocationList,
  type SubjectParts,
} from "../../platform/tls/index.ts";
import { type CaState, type Issued, type KeyPair, listRecords } from "./ca-state.ts";

/**
 * A SAN in all member certificates and in no other certificate. The peer port accepts only certificates that have it.
 */
export const memberSan = "etcd-member";

export const dayMs: number = 24 * 3_600_000;
export const defaultDays = 365;
/** Certificates are backdated by this much, so that machines whose clock is behind accept them. */
export const backdatedMs = 3_600_000;
const caDays = 3_650;

export function generateKey(): { readonly publicKey: KeyObject; readonly pem: string } {
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  return { publicKey, pem: privateKey.export({ type: "pkcs8", format: "pem" }).toString() };
}

/** Each CA has its own name, so that the issuer of a certificate is unambiguous. */
export async function createSigner(now: Date): Promise<KeyPair> {
  const name = `etcd CA ${now.toISOString().slice(0, 10)} ${randomBytes(3).toString("hex")}`;
  const subject: SubjectParts = [["CN", name]];
  const { publicKey, pem } = generateKey();
  const [from, to] = [new Date(now.getTime() - backdatedMs), new Date(now.getTime() + caDays * dayMs)];
  const certificate = await issueCertificate(
    { subject, publicKey, isCa: true, from, to },
    { subject, privateKey: createPrivateKey(pem) },
  );
  return { certificate: certificate.toString(), key: pem };
}

export type Holder = Pick<Issued, "name" | "kind" | "hosts" | "machineId" | "issuedOn" | "isFromInit">;

interface SigningRequest {
  readonly holder: Holder;
  readonly publicKey: KeyObject;
  readonly now: Date;
  /** The lifetime is shortened if the certificate would otherwise outlive its CA. */
  readonly lifetimeMs: number;
}

export function sign(
  signer: KeyPair,
  { holder, publicKey, now, lifetimeMs }: SigningRequest,
): Promise<X509Certificate> {
  const ca = new X509Certificate(signer.certificate);
  const from = new Date(now.getTime() - backdatedMs);
  const to = new Date(Math.min(now.getTime() + lifetimeMs, ca.validToDate.getTime()));
  return issueCertificate(
    { ...describeHolder(holder), from, to, publicKey },
    { subject: [["CN", ca.subject.slice("CN=".length)]], privateKey: createPrivateKey(signer.key) },
  );
}

/** With authentication, the CN is the user name. A proxy has none, as it acts only for its clients. */
function describeHolder({
  name,
  kind,
  hosts,
  machineId,
}: Holder): Pick<CertificateRequest, "subject" | "hosts" | "usages"> {
  const unit = machineId ?? (kind === "member" || kind === "client" ? undefined : name);
  const user = { member: name, client: name, admin: "root", backup: "root", proxy: undefined }[kind];
  const subject: SubjectParts = [
    ["O", kind === "member" || kind === "client" ? "etcd" : `etcd ${kind}`],
    ...(unit === undefined ? [] : [["OU", unit] as const]),
    ...(user === undefined ? [] : [["CN", user] as const]),
  ];
  const sans = kind === "member" ? [...hosts, memberSan] : hosts;
  return { subject, hosts: sans, usages: sans.length > 0 ? ["serverAuth", "clientAuth"] : ["clientAuth"] };
}

export function isProxyCertificate({ subject }: X509Certificate): boolean {
  return /^O=etcd proxy$/m.test(subject ?? "");
}

/**
 * Returns the state with a new CRL. Besides each revoked machine, the CRL lists its known certificates, for members
 * that check only serial numbers. A CRL has to stay valid until it is replaced, so it expires with the CA.
 */
export function withNewList(state: CaState, now: Date): CaState {
  const { signing, revokedMachines = {}, list } = state;
  const certificate = new X509Certificate(signing.certificate);
  const revoked = listRecords(state).flatMap(({ serialNumber, revokedAt }) =>
    revokedAt === undefined ? [] : [{ serialNumber, at: new Date(revokedAt) }],
  );
  const machines = Object.entries(revokedMachines).map(([id, at]) => ({
    serialNumber: deriveMachineSerial(id),
    at: new Date(at),
  }));
  const number = list.number + 1;
  const der = issueRevocationList(
    { certificate, privateKey: createPrivateKey(signing.key) },
    { revoked: [...revoked, ...machines], number, from: now, nextUpdate: certificate.validToDate },
  );
  return { ...state, list: { number, der: der.toString("base64"), machines: machines.length } };
}

/** A certificate is due for renewal after two thirds of its lifetime. */
export function findDueMs(from: Date, to: Date): number {
  return from.getTime() + ((to.getTime() - from.getTime()) * 2) / 3;
}
