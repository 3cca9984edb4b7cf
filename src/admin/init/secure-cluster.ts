// Certificates for members set up by init. For a new cluster it issues them for all machines; a joining
// member must already have its own.

import { basename, join } from "node:path";
import { errorMessage } from "../../platform/base/index.ts";
import { makeDurableDirectory, pathExists, replaceFile } from "../../platform/host/index.ts";
import { Ca } from "../certs/ca.ts";
import { Distributor } from "../certs/distributor.ts";
import { checkRecipients, ensureCertificate } from "../certs/ensure-certificate.ts";
import { filesIn, type HolderFiles } from "../certs/holder-files.ts";
import { normalizeHost } from "../certs/host-names.ts";
import { certificateDirectory, describeHost, readMemberSettings } from "../certs/host-settings.ts";
import { identityFile } from "../certs/identity-files.ts";
import { describeLeftBehind } from "../certs/left-behind.ts";
import { loadMachineId } from "../certs/machine-id.ts";
import { listMachines, unknownUsage } from "../certs/machines.ts";
import { type CertPaths, describeCaPlace, locateCa } from "../certs/paths.ts";
import { defaultDays } from "../certs/signing.ts";
import { invalidArgument, ioFailure } from "../error.ts";
import type { PeerTls } from "../peer-queries.ts";
import type { MachineConfig } from "../settings/machine-config.ts";
import type { JoinPlan, Place, Plan } from "./plan.ts";

export interface TlsSetup {
  /** Variables for upstream's etcdctl, separated by spaces: `ETCDCTL_CACERT=...`. */
  readonly credentials: string;
  /** Commands that copy files to the other machines, by name. */
  readonly copyCommands: ReadonlyMap<string, string>;
  /** Where a new cluster's CA is, and what it has revoked. */
  readonly caNote: string | undefined;
}

interface NewCluster extends CertPaths {
  readonly now: Date;
  /** Settings files to copy along with the certificates, by name. */
  readonly otherConfs: ReadonlyMap<string, string>;
}

/** @throws {AdminError} */
export async function secureNewCluster(config: MachineConfig, options: NewCluster): Promise<TlsSetup> {
  const { settingsFile: file, now, otherConfs } = options;
  const host = describeHost(await readMemberSettings(config), certificateDirectory(file));
  const holders = host.members.map(
    ({ name, hosts }) => ({ name, hosts: hosts.map(normalizeHost), kind: "member" }) as const,
  );
  await checkRecipients(holders, { ...options, host });
  const ca = await Ca.open(await locateCa(options), { now, ifMissing: "create" });
  try {
    const traces = [host.files.caBundle[0]!, host.files.pairs[0]!.cert, join(host.settings.dataDir, "member")];
    const isBlank = !(await Promise.all(traces.map(pathExists))).includes(true);
    const revoked = isBlank ? await revokeFormerCluster(ca) : [];
    const distributor = await Distributor.begin(ca, options, host);
    const copyCommands = new Map<string, string>();
    for (const holder of holders) {
      const { name } = holder;
      await ensureCertificate({ ...holder, days: defaultDays }, { ca, distributor, now });
      if (distributor.isLocal(holder)) continue;
      const conf = otherConfs.get(name);
      if (conf !== undefined) {
        await writeConf(join(distributor.directoryOf(holder), basename(file)), conf);
      }
      const names = conf === undefined ? ["pki"] : ["pki", basename(file)];
      copyCommands.set(name, distributor.copyCommand(holder, names));
    }
    const [admin] = distributor.identitiesOf({ name: host.name, kind: "member" });
    const credentials = formatCredentials({ caBundle: host.files.caBundle, pairs: [admin!.files] });
    const caNote = [`The CA is in ${ca.path}: ${describeCaPlace(ca.place)}`, ...revoked].join("\n");
    return { credentials, copyCommands, caNote };
  } finally {
    ca.close();
  }
}

/**
 * A shared CA with which members have run, on a machine without certificates and data, comes from the backup of a lost
 * cluster. If any of those members still run, they keep working: the new ones refuse all connections with them, and so
 * never send them the revocation.
 * @returns lines for the operator
 */
async function revokeFormerCluster(ca: Ca): Promise<string[]> {
  const members = listMachines(ca.state, unknownUsage).filter(({ kind }) => kind === "member");
  if (!ca.place.isShared || !members.some(({ isConfirmed }) => isConfirmed)) return [];
  const lines: string[] = [];
  for (const { id } of members.filter(({ state }) => state !== "revoked")) {
    lines.push(`Revoked all certificates of the former machine ${id}`, ...describeLeftBehind(ca.state, id));
    await ca.revoke(id);
  }
  return lines;
}

async function writeConf(path: string, text: string): Promise<void> {
  try {
    await makeDurableDirectory(join(path, ".."), { mode: 0o700 });
    await replaceFile(path, text, { mode: 0o640 });
  } catch (error) {
    throw ioFailure(`cannot write ${path}: ${errorMessage(error)}`);
  }
}

/**
 * Finds the certificate of a joining member, and the identity with which it connects to the cluster.
 * @returns undefined without TLS
 * @throws {AdminError} if there is none yet
 */
export async function secureJoining({
  name,
  address,
  certificates,
}: Pick<JoinPlan, "name" | "address" | "certificates">): Promise<(TlsSetup & { readonly tls: PeerTls }) | undefined> {
  if (certificates === undefined) return undefined;
  const files = filesIn(certificates, name);
  const { cert, key } = files.pairs[0]!;
  if (!(await pathExists(cert))) {
    const command = `etcdctl certs issue member ${name}=${address}`;
    throw invalidArgument(
      `there is no ${cert} yet: run "${command}" on a machine with the CA, such as any member's, then the command that it prints`,
    );
  }
  const caFile = files.caBundle[0]!;
  const admin = identityFile("admin", { name, trustedCaFile: caFile });
  const own = (await pathExists(admin)) ? { cert: admin, key: admin } : { cert, key };
  return {
    credentials: formatCredentials({ ...files, pairs: [own] }),
    copyCommands: new Map(),
    caNote: undefined,
    tls: { caFile, certFile: own.cert, keyFile: own.key },
  };
}

/** Sets `renews` in the plan. It is true with a shared CA or, for a joining member, a certificate from such a CA. */
export async function withRenewal<One extends Plan>(plan: One, paths: CertPaths): Promise<One> {
  if (plan.certificates === undefined) return plan;
  if (plan.kind !== "join") return { ...plan, renews: (await locateCa(paths)).isShared };
  return { ...plan, renews: (await readMachineId(plan)) !== undefined };
}

/** Undefined unless the joining member has a certificate of a shared CA. */
export async function readMachineId({ certificates, name }: Place): Promise<string | undefined> {
  return certificates === undefined ? undefined : loadMachineId(filesIn(certificates, name).pairs[0]!.cert);
}

function formatCredentials({ caBundle, pairs }: Pick<HolderFiles, "caBundle" | "pairs">): string {
  const { cert, key } = pairs[0]!;
  return `ETCDCTL_CACERT=${caBundle[0]!} ETCDCTL_CERT=${cert} ETCDCTL_KEY=${key}`;
}

export function isSecure({ certificates }: Pick<Plan, "certificates">): boolean {
  return certificates !== undefined;
}
