// Issues certificates where they are missing, outdated or about to expire.

import { X509Certificate } from "node:crypto";
import { pathExists } from "../../platform/host/index.ts";
import { invalidArgument } from "../error.ts";
import { Ca, type HolderRecord } from "./ca.ts";
import { Distributor, type Recipient } from "./distributor.ts";
import { checkNotExpired } from "./expired-ca.ts";
import { listPaths, loadCertificates } from "./holder-files.ts";
import type { HostSettings } from "./host-settings.ts";
import { findInitMachine } from "./left-behind.ts";
import { createMachineId, parseMachineName } from "./machine-id.ts";
import { type CertPaths, locateCa } from "./paths.ts";
import { dayMs, findDueMs, type Holder } from "./signing.ts";

export interface HolderRequest extends Recipient {
  readonly days: number;
}

export interface Outcome {
  /** A one-line summary for the operator. */
  readonly text: string;
  readonly written: readonly string[];
}

interface IssueOptions {
  readonly ca: Ca;
  readonly distributor: Distributor;
  readonly now: Date;
  /** Replaces valid certificates, too. */
  readonly isForced?: boolean;
}

/** Keeps a certificate that is in place, has the right SANs and is not due for renewal. @throws {AdminError} */
export async function ensureCertificate(request: HolderRequest, options: IssueOptions): Promise<Outcome> {
  const { ca, distributor, now, isForced = false } = options;
  checkNotExpired(ca, now);
  const holder = ca.issued.find(({ name, revokedAt }) => name === request.name && revokedAt === undefined);
  checkKind(request, holder?.kind);
  const isKept =
    !isForced &&
    holder !== undefined &&
    holder.isPending !== true &&
    holder.issuer === ca.certificate.serialNumber &&
    (holder.machineId !== undefined) === hasMachineId(request, ca) &&
    // If another machine already uses these files, the request may be for its replacement, which needs its own key.
    (holder.confirmedStep === undefined || distributor.isLocal(holder)) &&
    holder.hosts.join() === request.hosts.join() &&
    !isDue(holder, now) &&
    (await isInPlace(holder, distributor));
  await distributor.check(request);
  const written = await distributor.writeTrust(request);
  const made = isKept ? undefined : await issueAll(request, options);
  const end = made?.end ?? new Date(holder!.to);
  const action = made === undefined ? "Kept the" : "Issued a";
  const names = request.hosts.length === 0 ? "" : ` (${request.hosts.join(", ")})`;
  const text = `${action} certificate for ${request.name}, valid until ${end.toISOString().slice(0, 10)}${names}`;
  return { text, written: [...written, ...(made?.written ?? [])] };
}

/** Changes nothing, and needs no CA yet. @throws {AdminError} if `ensureCertificate` would refuse any recipient */
export async function checkRecipients(
  recipients: readonly Recipient[],
  options: CertPaths & { readonly now: Date; readonly host: HostSettings | undefined },
): Promise<void> {
  const paths = { ...options, writeLog: { isDryRun: true, paths: new Set<string>() } };
  const ca = await Ca.open(await locateCa(paths), { now: options.now, ifMissing: "create" });
  checkNotExpired(ca, options.now);
  const distributor = await Distributor.begin(ca, paths, options.host);
  const kinds = new Map(ca.holders.map(({ name, kind }) => [name, kind]));
  for (const recipient of recipients) {
    checkKind(recipient, kinds.get(recipient.name));
    kinds.set(recipient.name, recipient.kind);
    await distributor.check(recipient);
  }
}

function checkKind({ name, kind }: Recipient, existing: Recipient["kind"] | undefined): void {
  if (existing === undefined && name === "root" && kind !== "client") {
    throw invalidArgument("root is the name of the root user's certificate: choose another name");
  }
  if ((existing ?? kind) !== kind) throw invalidArgument(`${name} is already a ${existing}: choose another name`);
}

/** Issues and writes the holder's certificate, and the identities of a member's machine. */
async function issueAll(
  request: HolderRequest,
  options: IssueOptions,
): Promise<{ readonly end: Date; readonly written: readonly string[] }> {
  const { ca, distributor } = options;
  const { name, kind, hosts, days } = request;
  const machine = hasMachineId(request, ca) ? { machineId: await chooseMachineId(request, options) } : {};
  const written: string[] = [];
  for (const identity of distributor.identitiesOf(request)) {
    const made = await ca.issue({ name, kind: identity.kind, hosts: [], ...machine }, days * dayMs);
    written.push(...(await distributor.writePairs(request, [identity.files], made)));
  }
  const made = await ca.issue(
    { name, kind, hosts, ...machine, ...(await describeOrigin(request, options)) },
    days * dayMs,
  );
  written.unshift(...(await distributor.writePairs(request, distributor.filesOf(request).pairs, made)));
  await ca.markWritten(name);
  return { end: new X509Certificate(made.certificate).validToDate, written };
}

/** A client's key stays on this machine until the operator deletes it, so the machine's removal has to report it. */
async function describeOrigin(
  { name, kind }: Recipient,
  { ca, distributor, isForced = false }: IssueOptions,
): Promise<Pick<Holder, "issuedOn" | "isFromInit">> {
  if (kind !== "client") return {};
  const issuedOn = await distributor.loadOwnMachineId();
  const renewed = isForced ? ca.holders.find((one) => one.name === name) : undefined;
  const isFromInit = renewed !== undefined && findInitMachine(ca.state, renewed) !== undefined;
  return { isFromInit, ...(issuedOn !== undefined && { issuedOn }) };
}

/**
 * This machine keeps its ID unless the ID is revoked. Files for another machine always get a new ID, because they may
 * be meant for a replacement with the same name.
 */
async function chooseMachineId(recipient: Recipient, { ca, distributor }: IssueOptions): Promise<string> {
  const { name } = recipient;
  const isLocal = distributor.isLocal(recipient);
  const own = isLocal ? await distributor.loadOwnMachineId() : undefined;
  const isKept = own !== undefined && parseMachineName(own) === name && ca.state.revokedMachines?.[own] === undefined;
  return isKept ? own : createMachineId(name);
}

function hasMachineId({ kind }: Recipient, ca: Ca): boolean {
  return ca.place.isShared && kind !== "client";
}

export function isDue({ from, to }: Pick<HolderRecord, "from" | "to">, now: Date): boolean {
  return now.getTime() > findDueMs(new Date(from), new Date(to));
}

async function isInPlace(holder: HolderRecord, distributor: Distributor): Promise<boolean> {
  const { pairs } = distributor.filesOf(holder);
  for (const { cert } of pairs) {
    if ((await loadCertificates(cert))[0]?.serialNumber !== holder.serialNumber) return false;
  }
  const identities = distributor.identitiesOf(holder).map(({ files }) => files);
  return (await Promise.all(listPaths([...pairs, ...identities]).map(pathExists))).every(Boolean);
}
