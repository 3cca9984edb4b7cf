// Lists certificates, how long they are valid, and what would fail.

import { X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createFinding, examineCertificateExpiry, type Finding, sortBySeverity } from "../../platform/base/index.ts";
import { serviceFiles } from "../../platform/config/index.ts";
import { parseSans } from "../../platform/tls/index.ts";
import { checkConf } from "../check-conf.ts";
import { AdminError } from "../error.ts";
import type { Environment } from "../run-child.ts";
import { Ca, type Issued, memberSan } from "./ca.ts";
import { type HostSettings, readHostSettings } from "./host-settings.ts";
import { type CertPaths, hasCaIn } from "./paths.ts";

export interface CertificateInfo {
  readonly name: string;
  readonly kind: Issued["kind"] | "authority";
  readonly hosts: readonly string[];
  readonly end: Date;
  readonly isRevoked: boolean;
}

interface ListOptions extends CertPaths {
  readonly now: Date;
}

interface CertificateReport {
  readonly hasCa: boolean;
  readonly certificates: readonly CertificateInfo[];
  /** Sorted by severity, without those that are "fine". */
  readonly findings: readonly Finding[];
}

/** @throws {AdminError} */
export async function inspectCertificates(
  options: ListOptions & { readonly env: Environment },
): Promise<CertificateReport> {
  const { caDirectory, now, settingsFile } = options;
  const host = await readHostSettings(settingsFile);
  const hasCa = await hasCaIn(caDirectory);
  const certificates = hasCa ? await listIssued(caDirectory, now) : await readLocalCertificate(host);
  const findings = sortBySeverity([
    ...certificates.flatMap((one) => examine(one, now)),
    ...(host === undefined ? [] : await examineHost(host, options)),
  ]).filter(({ severity }) => severity !== "fine");
  return { hasCa, certificates, findings };
}

/** The certificates issued by this machine's CA or, without a CA, its member's certificate. @throws {AdminError} */
export async function listCertificates({ caDirectory, now, settingsFile }: ListOptions): Promise<CertificateInfo[]> {
  if (await hasCaIn(caDirectory)) return listIssued(caDirectory, now);
  return readLocalCertificate(await readHostSettings(settingsFile));
}

/** The CA, the newest certificate of each holder, and holders whose certificates are all revoked. */
async function listIssued(directory: string, now: Date): Promise<CertificateInfo[]> {
  const ca = await Ca.open(directory, { now });
  try {
    const { certificate, holders, issued } = ca;
    const isOut = ({ name }: Issued) => !holders.some((holder) => holder.name === name);
    const out = new Map(issued.filter(isOut).map((one) => [one.name, one]));
    const end = certificate.validToDate;
    const name = certificate.subject.slice("CN=".length);
    return [
      { name, kind: "authority", hosts: [], end, isRevoked: false },
      ...[...holders, ...out.values()].map(({ to, revokedAt, ...one }) => ({
        name: one.name,
        kind: one.kind,
        hosts: one.hosts,
        end: new Date(to),
        isRevoked: revokedAt !== undefined,
      })),
    ];
  } finally {
    ca.close();
  }
}

/** The certificate of this machine's member. `etcd --check-config` reports unusable files. */
async function readLocalCertificate(host: HostSettings | undefined): Promise<CertificateInfo[]> {
  const path = host?.files.pairs[0]?.cert;
  const bytes = path === undefined ? undefined : await readFile(path).catch(() => undefined);
  if (bytes === undefined) return [];
  const certificate = new X509Certificate(bytes);
  const { dns, ip } = parseSans(certificate);
  const hosts = [...ip, ...dns].filter((name) => name !== memberSan);
  const end = certificate.validToDate;
  return [{ name: host!.name, kind: "member", hosts, end, isRevoked: false }];
}

function examine({ name, kind, end, isRevoked }: CertificateInfo, now: Date): Finding[] {
  if (isRevoked) return [];
  const finding = examineCertificateExpiry(name, { end, now });
  if (finding.severity === "fine") return [];
  return [{ ...finding, remedy: `etcdctl certs ${kind === "authority" ? "rotate-ca" : `renew ${name}`}` }];
}

/** Flags for certificates, keys and CRLs. */
const tlsFlag = /^--(peer-|client-)*(cert|key|trusted-ca|crl)-file$/;

/** Problems with the certificates of this machine's member. */
async function examineHost(
  { name, isSecure }: HostSettings,
  { settingsFile: file, env }: { readonly settingsFile: string; readonly env: Environment },
): Promise<Finding[]> {
  if (!isSecure) {
    const text = `${file} configures no certificate: connections are not encrypted`;
    const remedy = "use etcdctl init for a new cluster, or see tls.md for a running one";
    return [createFinding("note", name, { text, remedy })];
  }
  const args = file === serviceFiles[0] ? [] : ["--config-file", file];
  try {
    const { findings } = await checkConf(args, env);
    return findings.filter(({ about }) => tlsFlag.test(about));
  } catch (error) {
    if (!(error instanceof AdminError)) throw error;
    const remedy = "run this where the appliance's etcd is installed";
    return [createFinding("note", name, { text: "its files were not checked", remedy })];
  }
}
