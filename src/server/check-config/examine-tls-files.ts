// Certificates and keys in the settings: readable, matching, valid now, and for the advertised names.
import type { X509Certificate } from "node:crypto";
import { readFile, stat } from "node:fs/promises";
import { errorMessage, examineCertificateExpiry, type Finding } from "../../platform/base/index.ts";
import { type EtcdUrl, type RunResolution, type Settings, tlsPairs } from "../../platform/config/index.ts";
import { type Account, findAccessError } from "../../platform/host/index.ts";
import {
  matchesHost,
  protocolOptions,
  readCertificates,
  readKey,
  readRevocationList,
  type TlsFile,
  TlsFileError,
} from "../../platform/tls/index.ts";
import { previewRejections } from "../process/index.ts";
import { finding } from "./catalog.ts";

interface Environment {
  readonly account: Account;
  readonly now: Date;
  /** The member has no data yet, and finds its cluster by v3 discovery. */
  readonly usesDiscovery?: boolean;
  readonly isProxy?: boolean;
}

/** A file and its contents. */
interface ReadFile {
  readonly file: TlsFile;
  readonly bytes: Buffer;
}

export async function examineTlsFiles(
  { settings, provenance }: RunResolution,
  environment: Environment,
): Promise<Finding[]> {
  const findings = examineProtocol(settings);
  const read = async (name: keyof typeof provenance & keyof Settings) => {
    const file = { setting: `--${provenance[name].flag}`, path: String(settings[name]) };
    return readOne(file, environment, findings);
  };
  for (const { cert, key } of tlsPairs) {
    const pair = { cert: await read(cert), key: await read(key) };
    if (pair.key !== undefined) findings.push(...(await examineKeyMode(pair.key.file)));
    const advertised = advertisedWith(settings, cert);
    findings.push(...examinePair({ ...pair, advertised }, environment.now));
  }
  if (environment.usesDiscovery) {
    const pair = { cert: await read("discoveryCert"), key: await read("discoveryKey") };
    findings.push(...examinePair({ ...pair, advertised: [] }, environment.now));
  }
  const discoveryCa = environment.usesDiscovery ? (["discoveryCacert"] as const) : [];
  for (const name of ["trustedCaFile", "peerTrustedCaFile", ...discoveryCa] as const) {
    const caBundle = await read(name);
    const all = caBundle && parseOrReport(findings, caBundle, certificatesIn);
    for (const certificate of all ?? []) {
      findings.push(...examineValidity(caBundle!.file.setting, certificate, environment.now));
    }
  }
  for (const name of ["clientCrlFile", "peerCrlFile"] as const) {
    const list = await read(name);
    if (list === undefined) continue;
    try {
      await readRevocationList(list.file, list.bytes, async () => {});
    } catch (error) {
      findings.push(unusable(list, error));
    }
  }
  const rejections = environment.isProxy ? [] : await previewRejections({ settings, provenance }, environment.now);
  for (const rejection of rejections) {
    // `examinePair` has reported that, and named the host.
    if (rejection.reason !== "host") findings.push(finding("certificate-rejected", rejection.setting, rejection));
  }
  return findings;
}

function examineProtocol({ tlsMinVersion, tlsMaxVersion, cipherSuites }: Settings): Finding[] {
  try {
    protocolOptions({ minVersion: tlsMinVersion, maxVersion: tlsMaxVersion, cipherSuites });
    return [];
  } catch (error) {
    return [finding("tls-suites-unavailable", "--cipher-suites", { reason: errorMessage(error) })];
  }
}

/** Listeners' certificates must be for the advertised names. */
function advertisedWith(settings: Settings, cert: string): readonly EtcdUrl[] {
  const urls =
    cert === "certFile"
      ? settings.advertiseClientUrls
      : cert === "peerCertFile"
        ? settings.initialAdvertisePeerUrls
        : [];
  return urls.filter(({ scheme }) => scheme === "https");
}

async function readOne(file: TlsFile, { account }: Environment, findings: Finding[]): Promise<ReadFile | undefined> {
  if (file.path === "") return undefined;
  const rejection = await findAccessError(account, file.path, ["read"]);
  try {
    if (rejection === undefined) return { file, bytes: await readFile(file.path) };
    findings.push(unreadable(file.setting, rejection));
  } catch (error) {
    findings.push(unreadable(file.setting, errorMessage(error)));
  }
  return undefined;
}

async function examineKeyMode({ path, setting }: TlsFile): Promise<Finding[]> {
  const { mode } = await stat(path);
  if ((mode & 0o007) === 0) return [];
  return [finding("key-world-readable", setting, { path, mode: (mode & 0o777).toString(8) })];
}

function unreadable(about: string, reason: string): Finding {
  return finding("tls-file-unreadable", about, { reason });
}

interface PemPair {
  /** undefined if not given or unreadable */
  readonly cert: ReadFile | undefined;
  readonly key: ReadFile | undefined;
  readonly advertised: readonly EtcdUrl[];
}

/** Checks that a certificate is valid at `now`, and that it matches its key and the advertised hosts. */
export function examinePair({ cert, key, advertised }: PemPair, now: Date): Finding[] {
  const findings: Finding[] = [];
  const certificates = cert && parseOrReport(findings, cert, certificatesIn);
  const privateKey = key && parseOrReport(findings, key, ({ file, bytes }) => readKey(file, bytes));
  if (cert === undefined || certificates === undefined) return findings;
  const own = privateKey && certificates.find((one) => one.checkPrivateKey(privateKey));
  const certificate = own ?? certificates[0]!;
  findings.push(...examineValidity(cert.file.setting, certificate, now));
  for (const { host, href } of advertised.flatMap((url) => (url.kind === "tcp" ? [url] : []))) {
    if (matchesHost(certificate, host)) continue;
    findings.push(finding("certificate-host-mismatch", cert.file.setting, { host, url: href }));
  }
  if (key !== undefined && privateKey !== undefined && own === undefined) {
    findings.push(finding("key-mismatch", key.file.setting, { certificateSetting: cert.file.setting }));
  }
  return findings;
}

function certificatesIn({ file, bytes }: ReadFile): X509Certificate[] {
  return readCertificates(file, bytes);
}

function examineValidity(about: string, certificate: X509Certificate, now: Date): Finding[] {
  const { validFromDate: from, validToDate: end } = certificate;
  if (from <= now) return [examineCertificateExpiry(about, { end, now })];
  return [finding("certificate-not-yet-valid", about, { validFrom: from.toISOString() })];
}

function parseOrReport<T>(findings: Finding[], read: ReadFile, parse: (read: ReadFile) => T): T | undefined {
  try {
    return parse(read);
  } catch (error) {
    findings.push(unusable(read, error));
    return undefined;
  }
}

function unusable({ file }: ReadFile, error: unknown): Finding {
  if (!(error instanceof TlsFileError)) throw error;
  return finding("tls-file-invalid", file.setting, { path: file.path, reason: error.reason });
}
