import type { X509Certificate } from "node:crypto";
import type { Clock, Logger, Timer } from "../base/index.ts";
import { hasWeakKey, type Identity, type TlsFile } from "../pem/index.ts";
import { findParseError, formatSubject } from "../x509/index.ts";
import type { CertReloader } from "./cert-reloader.ts";
import { lacksUsage } from "./certificate-names.ts";
import type { TlsFiles } from "./credentials.ts";
import { expiryWarningDays } from "./limits.ts";

const dayMs = 24 * 3_600_000;

/** A certificate or CRL with its validity period. */
interface ValidityPeriod {
  readonly file: TlsFile;
  /** A description for log messages, such as `the certificate (CN=m1)`. */
  readonly what: string;
  readonly from?: Date;
  readonly end: Date;
}

interface ValidityOptions {
  /** A member also connects to other members, so its certificate for outgoing connections must allow clientAuth. */
  readonly isMember: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Receives the expiry time of a setting's file, in Unix seconds. */
  readonly report: (setting: string, endSeconds: number) => void;
}

/**
 * Reports certificates and CRLs that are invalid or about to expire, as a metric and in the log: at startup, whenever
 * the files change, and once a day.
 */
export function watchValidity(
  files: TlsFiles,
  reloader: CertReloader,
  { isMember, clock, logger, report }: ValidityOptions,
): Timer {
  let timer: Timer;
  const check = (): void => {
    for (const period of listValidityPeriods(files, reloader)) {
      report(period.file.setting, period.end.getTime() / 1_000);
      logValidity(period, clock.wallMs(), logger);
    }
    for (const { file, text } of findUsageErrors(files, reloader, isMember)) {
      logger.error(text, { path: file.path, setting: file.setting });
    }
    const { identity, clientIdentity } = reloader.current;
    if (files.cert && identity) logUnfitCertificates(identity, { file: files.cert, logger });
    if (files.clientCert && clientIdentity) logUnfitCertificates(clientIdentity, { file: files.clientCert, logger });
  };
  const checkDaily = (): void => {
    check();
    timer = clock.after(dayMs, checkDaily);
  };
  checkDaily();
  reloader.onChange(check);
  return { cancel: () => timer.cancel() };
}

/** One phrase for each certificate in use that is outside its validity period. */
export function listInvalidCertificates({ current }: CertReloader, nowMs: number): string[] {
  const used = [
    soonest(current.identity?.chain),
    soonest(current.clientIdentity?.chain),
    byEnd(current.caBundle).at(-1),
  ];
  return used.flatMap((certificate) => {
    if (certificate === undefined) return [];
    const { validFromDate: from, validToDate: end } = certificate;
    const what = `the certificate (${formatSubject(certificate.subject)})`;
    if (end.getTime() < nowMs) return [`EXPIRED: ${what} ended at ${end.toISOString()}`];
    return from.getTime() > nowMs ? [`NOT VALID YET: ${what} starts at ${from.toISOString()}`] : [];
  });
}

function listValidityPeriods(
  { cert, clientCert, caBundle, revoked }: TlsFiles,
  { current }: CertReloader,
): ValidityPeriod[] {
  const all: ValidityPeriod[] = [];
  const add = (file: TlsFile | undefined, certificate: X509Certificate | undefined): void => {
    if (file === undefined || certificate === undefined) return;
    const { validFromDate: from, validToDate: end } = certificate;
    all.push({ file, what: `the certificate (${formatSubject(certificate.subject)})`, from, end });
  };
  add(cert, soonest(current.identity?.chain));
  if (clientCert !== undefined) add(clientCert, soonest(current.clientIdentity?.chain));
  // Old roots are kept beside new ones, so the last one to expire counts.
  add(caBundle, byEnd(current.caBundle).at(-1));
  const next = current.revoked?.nextUpdate;
  if (revoked !== undefined && next !== undefined) {
    all.push({ file: revoked, what: "the CRL", end: next });
  }
  return all;
}

function soonest(certificates: readonly X509Certificate[] | undefined) {
  return byEnd(certificates)[0];
}

function byEnd(certificates: readonly X509Certificate[] = []): X509Certificate[] {
  return certificates.toSorted((a, b) => a.validToDate.getTime() - b.validToDate.getTime());
}

function logValidity({ file, what, from, end }: ValidityPeriod, nowMs: number, logger: Logger): void {
  const fields = { path: file.path, setting: file.setting };
  if (from !== undefined && from.getTime() > nowMs) {
    const times = { from: from.toISOString(), "clock-says": new Date(nowMs).toISOString() };
    logger.error(`${what} is not valid yet and will be rejected`, { ...fields, ...times });
    return;
  }
  const daysLeft = Math.floor((end.getTime() - nowMs) / dayMs);
  if (daysLeft >= expiryWarningDays) return;
  const times = { end: end.toISOString(), "days-left": daysLeft };
  if (end.getTime() > nowMs) logger.warn(`${what} expires soon`, { ...fields, ...times });
  else if (what === "the CRL") logger.error("the CRL has expired, but is still applied", { ...fields, ...times });
  else logger.error(`${what} has expired and will be rejected`, { ...fields, ...times });
}

function logUnfitCertificates(
  { chain }: Identity,
  { file, logger }: { readonly file: TlsFile; readonly logger: Logger },
): void {
  for (const certificate of chain) {
    const what = `the certificate (${formatSubject(certificate.subject)})`;
    const error = findParseError(certificate);
    if (error !== undefined) logger.error(`${what} is malformed and will be rejected`, { ...file, error });
    else if (hasWeakKey(certificate)) logger.warn(`${what} has an RSA key of less than 2048 bits`, { ...file });
  }
}

function findUsageErrors(
  { cert, clientCert }: TlsFiles,
  { current }: CertReloader,
  isMember: boolean,
): { readonly file: TlsFile; readonly text: string }[] {
  const checkUsage = (
    file: TlsFile | undefined,
    identity: Identity | undefined,
    usage: "serverAuth" | "clientAuth",
  ) => {
    if (file === undefined || identity === undefined || !lacksUsage(identity.leaf, usage)) return [];
    const who = usage === "serverAuth" ? "connecting clients will reject" : "other members will reject";
    const subject = formatSubject(identity.leaf.subject);
    const text = `the certificate (${subject}) lacks ${usage} in its extended key usage: ${who} it`;
    return [{ file, text }];
  };
  return [
    ...checkUsage(cert, current.identity, "serverAuth"),
    ...(isMember ? checkUsage(clientCert ?? cert, current.clientIdentity, "clientAuth") : []),
  ];
}
