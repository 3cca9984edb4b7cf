// Brings a member's files up to date with its copy of the CA: trusted CAs, CRL, certificate and identities.

import { X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { Ca } from "../../admin/certs/ca.ts";
import {
  checkFiles,
  findIssuer,
  type HolderFiles,
  listIdentities,
  loadCertificates,
  type PairFiles,
  writePairs,
  writeTrust,
} from "../../admin/certs/holder-files.ts";
import { normalizeHost } from "../../admin/certs/host-names.ts";
import { type HostSettings, withLoopbackHosts } from "../../admin/certs/host-settings.ts";
import { createMachineId, parseMachineName } from "../../admin/certs/machine-id.ts";
import { type Holder, memberSan } from "../../admin/certs/signing.ts";
import { errorMessage } from "../../platform/base/index.ts";
import { findMachineId, parseSans, readKey } from "../../platform/tls/index.ts";
import { chooseLifetimeMs, findRenewalMs, isValidAt } from "./lifetime.ts";
import { provisionalLifetimeMs } from "./limits.ts";

interface RenewalOptions {
  readonly host: Pick<HostSettings, "name" | "hosts" | "files">;
  readonly nowMs: number;
  /** Having a leader shows that the other members accept this member, so it is not revoked. */
  readonly hasLeader: boolean;
}

export interface RenewalResult {
  readonly written: readonly string[];
  /** The member's new certificate. */
  readonly renewed: X509Certificate | undefined;
  /** What the operator has to correct. */
  readonly problems: readonly string[];
  /** Why the member's own certificate is not renewed at all. */
  readonly obstacle?: "other-ca" | "revoked";
  /** Whether another renewal is due at this time, assuming that no file has changed. */
  isDue(nowMs: number, hasLeader: boolean): boolean;
}

/** A certificate of the machine, and where it is. */
interface Slot {
  readonly holder: Holder;
  readonly pairs: readonly PairFiles[];
  /** Undefined if a file is missing or damaged, or has a key that does not match. */
  certificate: X509Certificate | undefined;
}

/** @throws {Error} if a file cannot be written */
export async function renewMember(ca: Ca, { host, nowMs, hasLeader }: RenewalOptions): Promise<RenewalResult> {
  const { files } = host;
  const [own] = await loadCertificates(files.pairs[0]!.cert);
  const issuer = findIssuer(ca.known, own);
  if (own === undefined || issuer === undefined)
    return idle("other-ca", `${files.pairs[0]!.cert} was not issued by ${ca.path}`);
  const problems: string[] = [];
  const replaceable = await selectReplaceable(files, ca, problems);
  const written = await writeTrust(ca.place.writer, replaceable, ca);
  if (ca.isRevoked(own, findMachineId(own)))
    return { ...idle("revoked", "this machine's certificate is revoked"), written };
  const signing = ca.certificate;
  const slots = await loadSlots({ ...host, files: { ...files, pairs: replaceable.pairs } }, own);
  const isDue = ({ certificate, holder }: Slot, atMs: number, mayRenew: boolean) => {
    // A clock that is far off would only replace a valid certificate by an invalid one.
    if (!isValidAt(signing, atMs)) return false;
    if (certificate === undefined || !isValidAt(certificate, atMs)) return true;
    // A certificate that was issued while the CA was kept offline has no machine ID.
    const isOutdated = findMachineId(certificate) === undefined || atMs >= findRenewalMs(certificate, signing);
    return mayRenew && isOutdated && !ca.isRenewalLimited(holder, atMs);
  };
  const lifetimeMs = hasLeader ? chooseLifetimeMs(own, issuer) : provisionalLifetimeMs;
  const due = slots.filter((slot) => isDue(slot, nowMs, hasLeader));
  for (const slot of due) {
    const made = await ca.issue(slot.holder, lifetimeMs);
    written.push(...(await writePairs(ca.place.writer, slot.pairs, made)));
    slot.certificate = new X509Certificate(made.certificate);
  }
  const member = slots.at(-1)!;
  if (due.length > 0) await ca.markWritten(member.holder.name);
  if (member.certificate?.verify(signing.publicKey) && problems.length === 0) {
    await ca.confirm(member.certificate, member.holder);
  }
  return {
    written,
    renewed: due.includes(member) ? member.certificate : undefined,
    problems,
    isDue: (atMs, mayRenew) => slots.some((slot) => isDue(slot, atMs, mayRenew)),
  };
}

function idle(obstacle: "other-ca" | "revoked", problem: string): RenewalResult {
  return { written: [], renewed: undefined, problems: [problem], obstacle, isDue: () => false };
}

/** Leaves out files that belong to another CA and adds them to `problems`, so that the rest can still be renewed. */
async function selectReplaceable(files: HolderFiles, ca: Ca, problems: string[]): Promise<HolderFiles> {
  const select = async <Role extends keyof HolderFiles>(role: Role): Promise<HolderFiles[Role][number][]> => {
    const kept = [];
    for (const one of files[role]) {
      try {
        await checkFiles({ pairs: [], caBundle: [], revoked: [], [role]: [one] }, ca.known);
        kept.push(one);
      } catch (error) {
        problems.push(errorMessage(error));
      }
    }
    return kept;
  };
  return { pairs: await select("pairs"), caBundle: await select("caBundle"), revoked: await select("revoked") };
}

/**
 * The member's own certificate comes last. Once it is from a new CA, a rotation assumes that the machine's other
 * identities have been renewed too.
 */
async function loadSlots(host: RenewalOptions["host"], own: X509Certificate): Promise<readonly Slot[]> {
  const machineId = findMachineId(own) ?? createMachineId(host.name);
  const name = parseMachineName(machineId);
  const { dns, ip } = parseSans(own);
  const hosts = withLoopbackHosts([...host.hosts, ...ip, ...dns].filter((one) => one !== memberSan).map(normalizeHost));
  const wanted = [
    ...listIdentities(host.name, host.files).map(({ kind, files }) => ({ kind, hosts: [], pairs: [files] })),
    { kind: "member" as const, hosts, pairs: host.files.pairs },
  ];
  return Promise.all(
    wanted.map(async ({ pairs, ...holder }) => {
      const found = await Promise.all(pairs.map(loadMatching));
      return {
        holder: { ...holder, name, machineId },
        pairs,
        certificate: found.every(Boolean) ? found[0] : undefined,
      };
    }),
  );
}

async function loadMatching({ cert, key }: PairFiles): Promise<X509Certificate | undefined> {
  try {
    const [certificate] = await loadCertificates(cert);
    return certificate?.checkPrivateKey(readKey({ path: key, setting: "key" }, await readFile(key)))
      ? certificate
      : undefined;
  } catch {
    return undefined;
  }
}
