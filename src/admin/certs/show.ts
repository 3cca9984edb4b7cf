// Lists certificates, how long they are valid, and what would fail.
import { X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { prepare } from "../../bin/etcdctl/connection.ts";
import { examineEnd, type Finding, findingText, found, worstFirst } from "../../platform/base/index.ts";
import {
  badArguments,
  CliError,
  type CliInvocation,
  exitCodes,
  QuietExit,
  unsupported,
} from "../../platform/cli/index.ts";
import { serviceFiles } from "../../platform/config/index.ts";
import { isThere } from "../../platform/host/index.ts";
import { namesOf } from "../../platform/tls/index.ts";
import { checkConf } from "../check-conf.ts";
import { Ca, type Issued, memberMark } from "./ca.ts";
import { caDirectory } from "./certs.ts";
import { type HostSettings, readHostSettings } from "./host-settings.ts";

interface Shown {
  readonly name: string;
  readonly kind: Issued["kind"] | "authority";
  readonly hosts: readonly string[];
  readonly end: Date;
  readonly isRevoked: boolean;
}

export async function show(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  if (args.length > 0) throw badArguments("certs show command accepts no arguments");
  const { format, text } = prepare(invocation);
  if (format !== "simple" && format !== "json") throw unsupported(format);
  const now = io.date();
  const host = await readHostSettings(flags.text("file"));
  const directory = caDirectory(invocation);
  const hasCa = await hasCaIn(directory);
  const shown = hasCa ? await allIssued(directory, now) : await ownAlone(host);
  const findings = worstFirst([
    ...shown.flatMap((one) => examine(one, now)),
    ...(host === undefined ? [] : await examineHost(invocation, host)),
  ]).filter(({ severity }) => severity !== "fine");
  if (format === "json") {
    const certificates = shown.map((one) => ({ ...one, daysLeft: daysLeft(one, now) }));
    text.line(JSON.stringify({ certificates, findings }));
  } else {
    if (!hasCa) {
      const rest = shown.length === 0 ? "and no certificate" : "only the certificate";
      text.line(`Found no authority in ${directory}, ${rest} of this machine's member`);
    }
    const names = Math.max(0, ...shown.map(({ name }) => name.length));
    for (const one of shown) text.line(`${one.name.padEnd(names)}  ${factsOf(one, now)}`);
    for (const finding of findings) text.line(findingText(finding));
  }
  text.flush();
  if (findings.some(({ severity }) => severity === "problem")) throw new QuietExit(exitCodes.error);
}

function hasCaIn(directory: string): Promise<boolean> {
  return isThere(join(directory, "authority.json"));
}

/** The certificates issued by this machine's authority or, without an authority, the certificate of its member. */
export async function certificatesHere(invocation: CliInvocation): Promise<Shown[]> {
  const directory = caDirectory(invocation);
  if (await hasCaIn(directory)) return allIssued(directory, invocation.io.date());
  return ownAlone(await readHostSettings(invocation.flags.text("file")));
}

function factsOf(one: Shown, now: Date): string {
  const { kind, hosts, end, isRevoked } = one;
  const state = isRevoked ? "revoked" : `${daysLeft(one, now)} days left`;
  const names = hosts.length === 0 ? "" : `, for ${hosts.join(", ")}`;
  return `${kind.padEnd("authority".length)}  until ${end.toISOString().slice(0, 10)}, ${state}${names}`;
}

function daysLeft({ end }: Shown, now: Date): number {
  return Math.floor((end.getTime() - now.getTime()) / (24 * 3_600_000));
}

/** The authority, the newest certificate of each holder, and holders whose certificates are all revoked. */
async function allIssued(directory: string, now: Date): Promise<Shown[]> {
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
async function ownAlone(host: HostSettings | undefined): Promise<Shown[]> {
  const path = host?.files.pairs[0]?.cert;
  const bytes = path === undefined ? undefined : await readFile(path).catch(() => undefined);
  if (bytes === undefined) return [];
  const certificate = new X509Certificate(bytes);
  const { dns, ip } = namesOf(certificate);
  const hosts = [...ip, ...dns].filter((name) => name !== memberMark);
  const end = certificate.validToDate;
  return [{ name: host!.name, kind: "member", hosts, end, isRevoked: false }];
}

function examine({ name, kind, end, isRevoked }: Shown, now: Date): Finding[] {
  if (isRevoked) return [];
  const finding = examineEnd(name, { what: "the certificate", end, now });
  if (finding.severity === "fine") return [];
  return [{ ...finding, remedy: `etcdctl certs ${kind === "authority" ? "rotate-ca" : `renew ${name}`}` }];
}

/** Settings of certificates, keys and lists. */
const tlsFlag = /^--(peer-|client-)*(cert|key|trusted-ca|crl)-file$/;

/** Problems with the certificates of this machine's member. */
async function examineHost({ flags, io }: CliInvocation, { name, isSecure }: HostSettings): Promise<Finding[]> {
  const file = flags.text("file");
  if (!isSecure) {
    const text = `${file} names no certificate: connections are in plain text`;
    const remedy = "etcdctl init for a new cluster, tls.md for a running one";
    return [found("note", name, { text, remedy })];
  }
  const args = file === serviceFiles[0] ? [] : ["--config-file", file];
  try {
    const { findings } = await checkConf(args, io);
    return findings.filter(({ about }) => tlsFlag.test(about));
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    const remedy = "run this where the appliance's etcd is installed";
    return [found("note", name, { text: "its files were not checked", remedy })];
  }
}
