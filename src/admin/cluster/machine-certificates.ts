// Certificates that go to other machines in join files.

import { rm } from "node:fs/promises";
import { basename, join } from "node:path";
import { readTrusted } from "../../platform/host/index.ts";
import { findMachineId } from "../../platform/tls/index.ts";
import { Ca } from "../certs/ca.ts";
import { CaFile } from "../certs/ca-file.ts";
import { Distributor, type Recipient } from "../certs/distributor.ts";
import { checkRecipients, ensureCertificate } from "../certs/ensure-certificate.ts";
import { FileWriter } from "../certs/file-writer.ts";
import { areAmong, listPaths, loadCertificates, parseCertificates } from "../certs/holder-files.ts";
import { normalizeHost } from "../certs/host-names.ts";
import { readHostSettings, withLoopbackHosts } from "../certs/host-settings.ts";
import { type CertPaths, hasCaIn, locateCa } from "../certs/paths.ts";
import { defaultDays } from "../certs/signing.ts";
import { areUsedInPlace, locateStagedFiles } from "../certs/staged-files.ts";
import { recordChange } from "../durable-changes.ts";
import type { EmbeddedFiles } from "./join-file.ts";
import type { TaskOptions } from "./options.ts";

export interface Machine extends Recipient {
  /** Whether the certificate keeps its previous SANs. A machine that moves may still connect from its old address. */
  readonly keepsHosts: boolean;
}

interface MachineFiles {
  readonly certificates: EmbeddedFiles;
  readonly identities: EmbeddedFiles;
}

/**
 * @param own - If given, this machine's member gets a certificate too, unless it has one for its settings and for these
 *   further addresses.
 * @returns the files by the name of the machine; undefined if the CA is not on this machine
 * @throws {AdminError}
 */
export async function issueForMachines(
  options: CertPaths & Pick<TaskOptions, "now">,
  machines: readonly Machine[],
  own?: readonly string[],
): Promise<ReadonlyMap<string, MachineFiles> | undefined> {
  const place = await locateCa(options);
  if (!(await hasCaIn(place.directory))) return undefined;
  const now = options.now();
  const host = own && (await readHostSettings(options.settingsFile));
  const ca = await Ca.open(place, { now });
  try {
    const distributor = await Distributor.begin(ca, options, host);
    const ensure = (machine: Machine) =>
      ensureCertificate({ ...machine, hosts: listHosts(machine, ca), days: defaultDays }, { ca, distributor, now });
    if (host !== undefined)
      await ensure({ name: host.name, kind: "member", hosts: [...own!, ...host.hosts], keepsHosts: true });
    const issued = new Map<string, MachineFiles>();
    const issueAll = async (): Promise<void> => {
      for (const machine of machines) {
        await ensure(machine);
        recordChange(`${machine.name} has a certificate for ${machine.hosts.join(", ")}`);
        const { caBundle, pairs, revoked } = distributor.filesOf(machine);
        issued.set(machine.name, {
          certificates: await embed([...caBundle, ...revoked, ...listPaths(pairs)]),
          identities: await embed(listPaths(distributor.identitiesOf(machine).map(({ files }) => files))),
        });
      }
    };
    // There may be thousands of proxies, and their files leave this machine only in the join files.
    await (machines.every(({ kind }) => kind === "proxy") ? ca.batch(issueAll) : issueAll());
    return issued;
  } finally {
    ca.close();
  }
}

/**
 * Deletes this machine's copies of the certificates and private keys that a member has received in its join file. Call
 * it once the member runs with them: until then, a repeated command needs the copies to write the same file again.
 * @param keyFile - The join file itself, in case the operator has left it here.
 */
export async function deleteCopies(
  { caDirectory }: CertPaths,
  {
    kind,
    name,
    keyFile,
  }: { readonly kind?: Machine["kind"]; readonly name: string; readonly keyFile?: string | undefined },
): Promise<void> {
  if (keyFile !== undefined) await rm(keyFile, { force: true });
  const staged = locateStagedFiles(caDirectory, { name, kind: kind === "proxy" ? "proxy" : "member" });
  if (!(await areUsedInPlace(staged))) await rm(staged.keyDirectory, { recursive: true, force: true });
}

/**
 * Call this before the settings get a new address. Otherwise an interruption would leave a member that starts there
 * without a certificate for it.
 * @throws {AdminError}
 */
export async function certifyOwnAddress(options: CertPaths & Pick<TaskOptions, "now">, address: string): Promise<void> {
  await issueForMachines(options, [], [address]);
}

/** Changes nothing. @throws {AdminError} if `issueForMachines` would refuse any of the machines */
export async function checkMachines(
  options: CertPaths & Pick<TaskOptions, "now">,
  machines: readonly Machine[],
): Promise<void> {
  if (!(await hasCaIn((await locateCa(options)).directory))) return;
  await checkRecipients(machines, { ...options, now: options.now(), host: undefined });
}

function listHosts({ name, kind, hosts, keepsHosts }: Machine, ca: Ca): readonly string[] {
  const former = keepsHosts ? (ca.holders.find((holder) => holder.name === name)?.hosts ?? []) : [];
  const all = [...hosts.map(normalizeHost), ...former];
  return kind === "member" ? withLoopbackHosts(all) : all;
}

async function embed(paths: readonly string[]): Promise<EmbeddedFiles> {
  const read = async (path: string) => [basename(path), (await readTrusted(path)).toString("base64")];
  return Object.fromEntries(await Promise.all(paths.map(read)));
}

/**
 * Whether the directory has the files of a join file, or newer files with the same machine ID. A machine renews its
 * certificates and follows revocations and rotations, and installing the older files again would undo that.
 */
export async function areCertificatesInstalled(directory: string, files: EmbeddedFiles): Promise<boolean> {
  const read = (name: string): Promise<Buffer> => readTrusted(join(directory, name)).catch(() => Buffer.alloc(0));
  const findId = (bytes: Buffer): string | undefined => parseCertificates(bytes).map(findMachineId)[0];
  const all = await Promise.all(
    Object.entries(files).map(async ([name, base64]) => {
      const [given, present] = [Buffer.from(base64, "base64"), await read(name)];
      return { given, present, id: findId(given) };
    }),
  );
  if (all.every(({ given, present }) => given.equals(present))) return true;
  // The last file that `installCertificates` writes has the ID, so an interrupted installation does not count.
  const isOwn = ({ id, present }: (typeof all)[number]): boolean => present.length > 0 && findId(present) === id;
  return all.at(-1)!.id !== undefined && all.every(isOwn);
}

/** Whether the directory trusts a CA, but none of those in a join file. */
export async function trustsOtherCa(directory: string, files: EmbeddedFiles): Promise<boolean> {
  const present = await loadCertificates(join(directory, "ca.crt"));
  const given = parseCertificates(Buffer.from(files["ca.crt"] ?? "", "base64"));
  return present.length > 0 && given.length > 0 && !given.some((one) => areAmong(present, [one]));
}

/**
 * Writes the files of a join file for the service, which may replace them. Files of another CA are kept as copies.
 * @throws {AdminError}
 */
export async function installCertificates(directory: string, files: EmbeddedFiles): Promise<undefined> {
  const writer = await FileWriter.forService();
  await writer.makeDirectory(directory, { isHandedOver: true });
  // A running member renews its files under this lock. Without the lock, it could read a new certificate with the old
  // key and consider the pair damaged.
  const caFile = new CaFile({ directory, isShared: true, writer });
  if (await hasCaIn(directory)) await caFile.lock();
  try {
    for (const name of (await trustsOtherCa(directory, files)) ? Object.keys(files) : []) {
      const old = await readTrusted(join(directory, name)).catch(() => undefined);
      if (old !== undefined) await writer.write(join(directory, `${name}.replaced-${Date.now()}`), old, 0o600);
    }
    for (const [name, base64] of Object.entries(files)) {
      const mode = /\.(key|pem)$/.test(name) ? 0o600 : 0o644;
      await writer.write(join(directory, name), Buffer.from(base64, "base64"), mode);
    }
  } finally {
    caFile.unlock();
  }
  recordChange(`the files in ${directory} are written`);
}
