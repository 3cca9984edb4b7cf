// Lists certificates, how long they are valid, and what would fail.

import {
  createFinding,
  examineCertificateExpiry,
  expiredCaRemedy,
  type Finding,
  sortBySeverity,
} from "../../platform/base/index.ts";
import { pathExists } from "../../platform/host/index.ts";
import { isMachineId, parseSans } from "../../platform/tls/index.ts";
import { checkMachine, tlsFileFlag } from "../check-conf.ts";
import { AdminError } from "../error.ts";
import type { Environment } from "../run-child.ts";
import { Ca } from "./ca.ts";
import { CaFile, type CaPlace } from "./ca-file.ts";
import type { HolderKind } from "./ca-state.ts";
import { loadCertificates } from "./holder-files.ts";
import { type HostSettings, readHostSettings, readMemberSettings } from "./host-settings.ts";
import { listMachines, type Machine, queryUsage } from "./machines.ts";
import { type CertPaths, hasCaIn, locateCa } from "./paths.ts";
import { memberSan } from "./signing.ts";

export interface CertificateInfo {
  readonly name: string;
  readonly kind: HolderKind | "authority";
  readonly hosts: readonly string[];
  readonly end: Date;
  readonly isRevoked: boolean;
  readonly renewsItself: boolean;
}

interface ListOptions extends CertPaths {
  readonly now: Date;
}

interface CertificateReport {
  readonly hasCa: boolean;
  readonly certificates: readonly CertificateInfo[];
  /** The machines that have a machine ID or are lost. */
  readonly machines: readonly Omit<Machine, "isConfirmed">[];
  /** Sorted by severity, without those that are "fine". */
  readonly findings: readonly Finding[];
}

const lostMachine = {
  text: "no member runs on this machine, but its certificates are still valid",
  remedy: "etcdctl certs revoke --lost",
};

/** @throws {AdminError} */
export async function inspectCertificates(
  options: ListOptions & { readonly env: Environment },
): Promise<CertificateReport> {
  const { now, settingsFile } = options;
  const host = await readHostSettings(settingsFile);
  const certificates = await listCertificates(options);
  const state = await new CaFile(await locateCa(options)).read();
  const machines = (state === undefined ? [] : listMachines(state, await queryUsage(state, host)))
    .filter((one) => isMachineId(one.id) || one.state === "lost")
    .map(({ isConfirmed: _, ...facts }) => facts);
  const isCaExpired = certificates.some(({ kind, end }) => kind === "authority" && end <= now);
  const findings = sortBySeverity([
    ...certificates.flatMap((one) => examine(one, now)),
    ...machines.filter((one) => one.state === "lost").map(({ id }) => createFinding("warning", id, lostMachine)),
    ...(host === undefined ? [] : await examineHost(host, options)),
  ])
    .filter(({ severity }) => severity !== "fine")
    // Nothing can be renewed with an expired CA.
    .map((one) => (isCaExpired && one.code === "certificate-expired" ? { ...one, remedy: expiredCaRemedy } : one));
  return { hasCa: state !== undefined, certificates, machines, findings };
}

/** The certificates issued by this machine's CA or, without a CA, its own certificate. @throws {AdminError} */
export async function listCertificates(options: ListOptions): Promise<CertificateInfo[]> {
  const place = await locateCa(options);
  return (await hasCaIn(place.directory)) ? listIssued(place, options.now) : readLocalCertificate(options.settingsFile);
}

/** The CA, the newest certificate of each holder, and holders whose certificates are all revoked. */
async function listIssued(place: CaPlace, now: Date): Promise<CertificateInfo[]> {
  const ca = await Ca.open(place, { now });
  try {
    const { certificate, holders, issued } = ca;
    const [valid, confirmed] = [new Set(holders.map(({ name }) => name)), ca.listConfirmedSteps()];
    const out = new Map(issued.filter(({ name }) => !valid.has(name)).map((one) => [one.name, one]));
    const end = certificate.validToDate;
    const name = certificate.subject.slice("CN=".length);
    return [
      { name, kind: "authority", hosts: [], end, isRevoked: false, renewsItself: false },
      ...[...holders, ...out.values()].map(({ to, revokedAt, ...one }) => ({
        name: one.name,
        kind: one.kind,
        hosts: one.hosts,
        end: new Date(to),
        isRevoked: revokedAt !== undefined,
        renewsItself: confirmed.has(one.name),
      })),
    ];
  } finally {
    ca.close();
  }
}

/** The certificate of this machine's member or proxy. `etcd --check-config` reports unusable files. */
async function readLocalCertificate(settingsFile: string): Promise<CertificateInfo[]> {
  if (!(await pathExists(settingsFile))) return [];
  const { name, proxy, clientCertFile, certFile, autoRenewCerts } = await readMemberSettings(settingsFile);
  const path = (await readHostSettings(settingsFile))?.files.pairs[0]?.cert ?? (clientCertFile || certFile);
  const [certificate] = await loadCertificates(path);
  if (certificate === undefined) return [];
  const { dns, ip } = parseSans(certificate);
  const hosts = [...ip, ...dns].filter((host) => host !== memberSan);
  const kind = proxy === "off" ? "member" : "proxy";
  return [{ name, kind, hosts, end: certificate.validToDate, isRevoked: false, renewsItself: autoRenewCerts }];
}

function examine({ name, kind, end, isRevoked, renewsItself }: CertificateInfo, now: Date): Finding[] {
  if (isRevoked) return [];
  const finding = examineCertificateExpiry(name, { end, now, isCa: kind === "authority" });
  if (finding.severity === "fine") return [];
  const failed = `it should have renewed itself: see its log or, if it is gone, run etcdctl certs revoke ${name}`;
  if (renewsItself) return [{ ...finding, remedy: failed }];
  return [{ ...finding, remedy: `etcdctl certs ${kind === "authority" ? "rotate-ca" : `renew ${name}`}` }];
}

/** Problems with the certificates of this machine's member. */
async function examineHost(
  { name, isSecure }: HostSettings,
  { settingsFile: file, env }: { readonly settingsFile: string; readonly env: Environment },
): Promise<Finding[]> {
  if (!isSecure) {
    const text = `${file} configures no certificate: connections are not encrypted`;
    const remedy = "use etcdctl init --tls for a new cluster, or etcdctl cluster enable-tls for a running one";
    return [createFinding("note", name, { text, remedy })];
  }
  try {
    const { findings } = await checkMachine(file, env);
    return findings.filter(({ about }) => tlsFileFlag.test(about));
  } catch (error) {
    if (!(error instanceof AdminError)) throw error;
    const remedy = "run this where the appliance's etcd is installed";
    return [createFinding("note", name, { text: "its files were not checked", remedy })];
  }
}
