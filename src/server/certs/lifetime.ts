// When a certificate is renewed, and for how long.
import type { X509Certificate } from "node:crypto";
import { backdatedMs, dayMs, defaultDays, findDueMs, isProxyCertificate } from "../../admin/certs/signing.ts";

/** A renewal keeps the lifetime that the operator chose, unless the certificate is provisional or ends with its CA. */
export function chooseLifetimeMs(certificate: X509Certificate, issuer: X509Certificate): number {
  const isChosen = !isProvisional(certificate) && certificate.validToDate < issuer.validToDate;
  return isChosen ? measureLifetimeMs(certificate) : defaultDays * dayMs;
}

/** Returns the time at which the certificate is due for renewal, or infinity if a renewal would not extend it. */
export function findRenewalMs(certificate: X509Certificate, signing: X509Certificate): number {
  if (!certificate.verify(signing.publicKey)) return 0;
  if (certificate.validToDate >= signing.validToDate) return Number.POSITIVE_INFINITY;
  return isProvisional(certificate) ? 0 : findSpreadDueMs(certificate);
}

/** A fleet gets its certificates together, so each proxy renews up to a tenth of the lifetime early. */
function findSpreadDueMs(certificate: X509Certificate): number {
  const share = isProxyCertificate(certificate) ? Number.parseInt(certificate.serialNumber.slice(-4), 16) / 2 ** 16 : 0;
  return findDueMs(certificate.validFromDate, certificate.validToDate) - (share * measureLifetimeMs(certificate)) / 10;
}

/**
 * How long a proxy keeps a certificate that it has just received, whatever its wall clock says. That is 0 unless the
 * clock is so far ahead of the member's that every new certificate is due.
 */
export function findHoldMs(certificate: X509Certificate, nowMs: number): number {
  const dueMs = findSpreadDueMs(certificate);
  return nowMs < dueMs ? 0 : Math.min(dueMs - certificate.validFromDate.getTime() - backdatedMs, dayMs);
}

export function isValidAt({ validFromDate, validToDate }: X509Certificate, nowMs: number): boolean {
  return validFromDate.getTime() <= nowMs && nowMs < validToDate.getTime();
}

/** `--days` is at least 1, so only a provisional certificate is issued for less than a day. */
function isProvisional(certificate: X509Certificate): boolean {
  return measureLifetimeMs(certificate) < dayMs;
}

function measureLifetimeMs({ validFromDate, validToDate }: X509Certificate): number {
  return validToDate.getTime() - validFromDate.getTime() - backdatedMs;
}
