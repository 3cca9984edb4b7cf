// SANs and key usages of a certificate, parsed from the strings of node:crypto.
import type { X509Certificate } from "node:crypto";
import { parseIp } from "../address/index.ts";
import { allowsUsage, matchesHostName, readSanText, type Usage } from "../x509/index.ts";

interface CertificateNames {
  readonly dns: readonly string[];
  readonly ip: readonly string[];
}

/** `DNS:a.test, IP Address:10.0.0.1, URI:"with, comma"`: unusual values are quoted, as in JSON. */
const alternativeName = /([A-Za-z ]+):("(?:[^"\\]|\\.)*"|[^,]*)(?:, |$)/g;

export function parseSans(certificate: X509Certificate): CertificateNames {
  const names = [...readSanText(certificate).matchAll(alternativeName)].map(([, kind, value]) => ({
    kind,
    value: value!.startsWith('"') ? String(JSON.parse(value!)) : value!,
  }));
  const ofKind = (wanted: string) => names.filter(({ kind }) => kind === wanted).map(({ value }) => value);
  return { dns: ofKind("DNS"), ip: ofKind("IP Address") };
}

/** Whether the certificate is valid for a DNS name or an IP address. The CN is ignored, as in Go. */
export function matchesHost(certificate: X509Certificate, host: string): boolean {
  const { dns, ip } = parseSans(certificate);
  return matchesHostName({ dnsNames: dns, ipAddresses: ip.flatMap((text) => parseIp(text) ?? []) }, host);
}

export function lacksUsage(certificate: X509Certificate, usage: Usage): boolean {
  return !allowsUsage(certificate.keyUsage, usage);
}
