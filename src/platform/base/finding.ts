// Results of checking a running cluster (`etcdctl doctor`) or settings before a start (`etcd --check-config`).

import { escapeControls } from "./go-quote.ts";
import { shellQuote } from "./shell-quote.ts";

/**
 * "fine" means that the check passed. "note" is informational, or means that the check could not run. "warning" is
 * something that will become a problem, and "problem" is something that is already wrong.
 */
export type Severity = "fine" | "note" | "warning" | "problem";

export interface Finding {
  readonly severity: Severity;
  /** The subject of the finding: an endpoint, a setting as `--name`, or a word such as "cluster" or "backups". */
  readonly about: string;
  /** The name of the member at the endpoint in `about`, if it is known. */
  readonly member?: string;
  readonly text: string;
  /** What to do; absent if there is nothing to do. */
  readonly remedy?: string;
  /** Identifies the kind of finding. Unlike the wording, codes and the names of their parameters are stable. */
  readonly code?: string;
  /** The values that were inserted into `text` and `remedy`. They are present whenever `code` is. */
  readonly params?: FindingParams;
}

type FindingParams = Readonly<Record<string, unknown>>;

type FindingMessage =
  | { readonly severity: "fine"; readonly text: string }
  | { readonly severity: Exclude<Severity, "fine">; readonly text: string; readonly remedy: string };

/** Maps each finding code to a function that returns the finding's severity and English text. */
export type FindingCatalog = Readonly<Record<string, (params: never) => FindingMessage>>;

/** The parameters of each code in a catalog. */
export type CatalogParams<C extends FindingCatalog> = {
  readonly [Code in keyof C]: Parameters<C[Code]> extends [infer Params] ? Params : Record<string, never>;
};

/** Returns a function that creates the findings of a catalog, and type-checks their parameters. */
export function findingFactory<C extends FindingCatalog>(catalog: C) {
  return <Code extends keyof C & string>(code: Code, about: string, ...args: Parameters<C[Code]>): Finding => {
    const params: FindingParams = args[0] ?? {};
    const { severity, ...message } = catalog[code]!(params as never);
    return { severity, about, ...message, code, params };
  };
}

/** Creates a finding without a code. */
export function createFinding(
  severity: Exclude<Severity, "fine">,
  about: string,
  { text, remedy }: { readonly text: string; readonly remedy: string },
): Finding {
  return { severity, about, text, remedy };
}

const severities: readonly Severity[] = ["problem", "warning", "note", "fine"];

export function sortBySeverity<T extends Finding>(findings: readonly T[]): T[] {
  return findings.toSorted((a, b) => severities.indexOf(a.severity) - severities.indexOf(b.severity));
}

/** Formats a finding as one line, followed by a second line if it has a remedy. There is no trailing newline. */
export function formatFinding({ severity, about, member, text, remedy }: Finding): string {
  const line = `${severity.padEnd(7)}  ${member === undefined ? "" : `${member} at `}${about}: ${text}`;
  return [line, ...(remedy === undefined ? [] : [`         -> ${remedy}`])].map(escapeControls).join("\n");
}

const dayMs = 24 * 3_600 * 1_000;
const daysLeftMin = 30;
/** A new CA has to reach every client, and a proxy that is down may miss it for months. */
const caDaysLeftMin = 180;

type Expiry = {
  /** The day of expiry, as YYYY-MM-DD. */
  readonly date: string;
  /** Negative after expiry. */
  readonly daysLeft: number;
  /** Absent if `about` identifies the certificate. */
  readonly file?: string;
  /** If a member reports the certificate, `setting` is the flag that names its file, and `holder` is that member. */
  readonly setting?: string;
  readonly holder?: string;
  readonly isCa?: true;
};

function subject({ file, setting = "--cert-file" }: Expiry): string {
  if (file !== undefined) return `the certificate ${file}`;
  return setting === "--cert-file" ? "the certificate" : `the certificate in ${setting}`;
}

/** On several machines, the command would create several CAs. */
export const expiredCaRemedy =
  "if the clock is right, run etcdctl certs rotate-ca --force on only one machine that has the CA, and copy the files as it prints";

function adviseRenewal({ setting, holder, isCa, daysLeft }: Expiry): string {
  if (isCa && daysLeft < 0) return `${expiredCaRemedy}; or replace the file if the CA is elsewhere`;
  if (holder === undefined && isCa)
    return "renew it: run etcdctl certs rotate-ca on a member, or replace the file if the CA is elsewhere";
  if (holder === undefined)
    return "renew it: run etcdctl certs renew NAME on a machine that has the CA, with the name of its member, proxy or client; or replace the file if the CA is elsewhere";
  const command = setting?.endsWith("-ca-file") ? "rotate-ca" : `renew ${shellQuote(holder)}`;
  return `renew it: run etcdctl certs ${command} on its machine, or replace the file if the CA is elsewhere`;
}

/** The findings about certificate expiry, which several catalogs share. */
export const certificateExpiryCatalog = {
  "certificate-valid": (expiry: Expiry) => ({
    severity: "fine",
    text: `${subject(expiry)} is valid until ${expiry.date}`,
  }),
  "certificate-expiring": (expiry: Expiry) => ({
    severity: "warning",
    text: `${subject(expiry)} expires in ${expiry.daysLeft} days, on ${expiry.date}`,
    remedy: adviseRenewal(expiry),
  }),
  "certificate-expired": (expiry: Expiry) => ({
    severity: "problem",
    text: `${subject(expiry)} expired on ${expiry.date}`,
    remedy: adviseRenewal(expiry),
  }),
} satisfies FindingCatalog;

/** Reports how long a certificate remains valid. */
export function examineCertificateExpiry(
  about: string,
  {
    end,
    now,
    isCa = false,
    ...names
  }: { readonly end: Date; readonly now: Date; readonly isCa?: boolean } & Pick<Expiry, "file" | "setting" | "holder">,
): Finding {
  const daysLeft = Math.floor((end.getTime() - now.getTime()) / dayMs);
  const warningDays = isCa ? caDaysLeftMin : daysLeftMin;
  const code =
    daysLeft < 0 ? "certificate-expired" : daysLeft < warningDays ? "certificate-expiring" : "certificate-valid";
  const params = { date: end.toISOString().slice(0, 10), daysLeft, ...names, ...(isCa && { isCa }) };
  return findingFactory(certificateExpiryCatalog)(code, about, params);
}
