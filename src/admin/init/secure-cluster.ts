// Certificates for members set up by init. For a new cluster it issues them for all machines and the operator; a
// joining member must already have its own.

import { basename, join } from "node:path";
import { makeDurableDirectory, pathExists, replaceFile } from "../../platform/host/index.ts";
import { Ca } from "../certs/ca.ts";
import { Distributor } from "../certs/distributor.ts";
import { ensureCertificate } from "../certs/ensure-certificate.ts";
import { filesIn, readHostSettings } from "../certs/host-settings.ts";
import type { CertPaths } from "../certs/paths.ts";
import { invalidArgument, ioFailure } from "../error.ts";
import type { PeerTls } from "../peer-queries.ts";
import type { StagedConf } from "./conf-file.ts";
import type { JoinPlan, Plan } from "./plan.ts";

/** With authentication, the CN is the user name. */
const operator = { name: "root", kind: "client", hosts: [] } as const;
const validDays = 365;

export interface Secured {
  /** Variables for etcdctl, separated by spaces: `ETCDCTL_CACERT=...`. */
  readonly credentials: string;
  /** Commands that copy files to the other machines, by name. */
  readonly copyCommands: ReadonlyMap<string, string>;
  readonly caPath: string | undefined;
}

interface NewCluster extends CertPaths {
  readonly now: Date;
  /** Settings files to copy along with the certificates, by name. */
  readonly otherConfs: ReadonlyMap<string, string>;
}

/** @throws {AdminError} */
export async function secureNewCluster(
  staged: StagedConf,
  { settingsFile: file, caDirectory, now, otherConfs }: NewCluster,
): Promise<Secured> {
  const host = (await readHostSettings(staged.path))!;
  const ca = await Ca.open(caDirectory, { now, mayCreate: true });
  try {
    const distributor = await Distributor.begin(ca, file, host);
    const copyCommands = new Map<string, string>();
    for (const { name, hosts } of host.members) {
      const holder = { name, hosts, kind: "member" } as const;
      await ensureCertificate({ ...holder, days: validDays }, { ca, distributor, now });
      if (distributor.isLocal(holder)) continue;
      const conf = otherConfs.get(name);
      if (conf !== undefined) {
        await writeConf(join(distributor.directoryOf(holder), basename(file)), conf);
      }
      const names = conf === undefined ? ["pki"] : ["pki", basename(file)];
      copyCommands.set(name, distributor.copyCommand(holder, names));
    }
    await ensureCertificate({ ...operator, days: validDays }, { ca, distributor, now });
    return { credentials: formatCredentials(distributor.filesOf(operator)), copyCommands, caPath: ca.path };
  } finally {
    ca.close();
  }
}

async function writeConf(path: string, text: string): Promise<void> {
  try {
    await makeDurableDirectory(join(path, ".."), { mode: 0o700 });
    await replaceFile(path, text, { mode: 0o640 });
  } catch (error) {
    throw ioFailure(`cannot write ${path}: ${(error as Error).message}`);
  }
}

/**
 * Finds the certificate of a joining member, with which it can connect to the cluster.
 * @returns undefined without TLS
 * @throws {AdminError} if there is none yet
 */
export async function secureJoining({
  name,
  address,
  certificates,
}: JoinPlan): Promise<(Secured & { readonly tls: PeerTls }) | undefined> {
  if (certificates === undefined) return undefined;
  const files = filesIn(certificates, name);
  const { cert, key } = files.pairs[0]!;
  if (!(await pathExists(cert))) {
    const command = `etcdctl certs issue member ${name}=${address}`;
    throw invalidArgument(
      `there is no ${cert} yet: run "${command}" on the machine with the CA, then the command that it prints`,
    );
  }
  const tls = { caFile: files.caBundle[0]!, certFile: cert, keyFile: key };
  return { credentials: formatCredentials(files), copyCommands: new Map(), caPath: undefined, tls };
}

function formatCredentials({ caBundle, pairs }: ReturnType<typeof filesIn>): string {
  const { cert, key } = pairs[0]!;
  return `ETCDCTL_CACERT=${caBundle[0]!} ETCDCTL_CERT=${cert} ETCDCTL_KEY=${key}`;
}

export function isSecure({ certificates }: Pick<Plan, "certificates">): boolean {
  return certificates !== undefined;
}
