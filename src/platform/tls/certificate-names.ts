// SANs, subject and key usages of a certificate, parsed from the strings of node:crypto.
import type { X509Certificate } from "node:crypto";
import { isIP } from "node:net";

interface CertificateNames {
  readonly dns: readonly string[];
  readonly ip: readonly string[];
}

/** `DNS:a.test, IP Address:10.0.0.1, URI:"with, comma"`: unusual values are quoted, as in JSON. */
const alternativeName = /([A-Za-z ]+):("(?:[^"\\]|\\.)*"|[^,]*)(?:, |$)/g;

export function parseSans({ subjectAltName = "" }: X509Certificate): CertificateNames {
  const names = [...subjectAltName.matchAll(alternativeName)].map(([, kind, value]) => ({
    kind,
    value: value!.startsWith('"') ? String(JSON.parse(value!)) : value!,
  }));
  const ofKind = (wanted: string) => names.filter(({ kind }) => kind === wanted).map(({ value }) => value);
  return { dns: ofKind("DNS"), ip: ofKind("IP Address") };
}

/** Whether the certificate is valid for a DNS name or an IP address. The CN is ignored, as in Go. */
export function matchesHost(certificate: X509Certificate, host: string): boolean {
  const bare = host.replace(/^\[|\]$/g, "");
  if (isIP(bare) !== 0) return certificate.checkIP(bare) !== undefined;
  const wanted = bare.toLowerCase().replace(/\.$/, "");
  return parseSans(certificate).dns.some((name) => covers(name.toLowerCase(), wanted));
}

/** A wildcard matches one label. Go accepts `*.test`, which OpenSSL rejects. */
function covers(name: string, host: string): boolean {
  if (!name.startsWith("*.")) return name === host;
  const dot = host.indexOf(".");
  return dot > 0 && host.slice(dot) === name.slice(1);
}

const usageIds = { serverAuth: "1.3.6.1.5.5.7.3.1", clientAuth: "1.3.6.1.5.5.7.3.2" } as const;

/** A certificate without an extended key usage is valid for all usages. */
export function lacksUsage(certificate: X509Certificate, usage: "serverAuth" | "clientAuth"): boolean {
  const usages: readonly string[] | undefined = certificate.keyUsage;
  return usages !== undefined && usages.length > 0 && !usages.includes(usageIds[usage]);
}

/** One line: `CN=etcd-1, O=example`. */
export function formatSubject(distinguishedName: string | undefined): string {
  return (distinguishedName ?? "").split("\n").filter(Boolean).join(", ") || "empty name";
}

/**
 * The CN in the subject of an X509Certificate, which has one line for each part, `CN=alice`, escaped as in RFC
 * 2253. The last of several applies, as in Go. undefined if there is none.
 */
export function parseCommonName(subject: string | undefined): string | undefined {
  const parts = (subject ?? "").split("\n").flatMap((line) => line.split(" + "));
  const name = parts.findLast((part) => part.startsWith("CN="));
  return name === undefined ? undefined : unescaped(name.slice("CN=".length));
}

/** A backslash precedes a special character or the two hexadecimal digits of a byte. */
function unescaped(text: string): string {
  return text.replace(/\\([0-9A-F]{2})|\\(.)/g, (_, hex: string | undefined, plain: string) =>
    hex === undefined ? plain : String.fromCharCode(Number.parseInt(hex, 16)),
  );
}
