// The files for other machines, and what to do with them there.

import { readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { Ca } from "../certs/ca.ts";
import { Distributor } from "../certs/distributor.ts";
import { ensureCertificate } from "../certs/ensure-certificate.ts";
import { readHostSettings, withLoopbackHosts } from "../certs/host-settings.ts";
import { hasCaIn } from "../certs/paths.ts";
import { recordChange } from "../durable-changes.ts";
import type { NewMember } from "./add-member.ts";
import { formatPeerUrl, type JoinFile, writeJoinFile } from "./join-file.ts";
import type { JoinFileOptions, LocalOptions } from "./options.ts";
import type { Step } from "./steps.ts";

/** @param hasOwn - Whether the settings of this machine are those of a member of the cluster. */
export function filesStep(options: JoinFileOptions, files: readonly JoinFile[], hasOwn: boolean): Step {
  const paths = files.map((file) => pathOf(options, file));
  const isSecure = files.some((file) => file.isSecure);
  return {
    text: `write ${paths.join(", ")}${isSecure ? ", with the certificates" : ""}`,
    async run() {
      const issued = isSecure ? await issueForMachines(options, files, hasOwn) : undefined;
      for (const [at, file] of files.entries()) {
        const certificates = issued?.get(file.name) ?? {};
        await writeJoinFile(paths[at]!, { ...file, certificates });
      }
      if (!isSecure || issued !== undefined) return undefined;
      return "there is no CA on this machine: the files contain no certificates";
    },
  };
}

function pathOf({ outDirectory }: JoinFileOptions, { name }: Pick<JoinFile, "name">): string {
  return join(outDirectory, `${name}.join`);
}

/** Instructions for the operator. */
export function joinInstructions(options: JoinFileOptions, file: JoinFile): readonly string[] {
  return [
    `now run: scp ${pathOf(options, file)} root@${file.address}:`,
    `and on ${file.name}: etcdctl init --from ${file.name}.join`,
  ];
}

export function toNewMember(options: JoinFileOptions, file: JoinFile): NewMember {
  const { address, name } = file;
  return { name, address, peerUrl: formatPeerUrl(file), advice: joinInstructions(options, file) };
}

// Certificates for machines that get a file, if the CA is on this machine.

const validDays = 365;

type Machine = { readonly name: string; readonly address: string };
/** In base64, by the name of the file. */
type Files = Readonly<Record<string, string>>;

/**
 * @param hasOwn - Also issues a certificate for this machine's member if its addresses have changed.
 * @returns the files by the name of the member; undefined without a CA
 */
export async function issueForMachines(
  { caDirectory, settingsFile: file, now: clock }: LocalOptions,
  machines: readonly Machine[],
  hasOwn: boolean,
): Promise<ReadonlyMap<string, Files> | undefined> {
  if (!(await hasCaIn(caDirectory))) return undefined;
  const now = clock();
  const host = hasOwn ? await readHostSettings(file) : undefined;
  const ca = await Ca.open(caDirectory, { now });
  try {
    const distributor = await Distributor.begin(ca, file, host);
    const options = { ca, distributor, now };
    if (host !== undefined) {
      await ensureCertificate({ name: host.name, hosts: host.hosts, kind: "member", days: validDays }, options);
    }
    const issued = new Map<string, Files>();
    for (const { name, address } of machines) {
      const holder = { name, hosts: withLoopbackHosts([address]), kind: "member" } as const;
      await ensureCertificate({ ...holder, days: validDays }, options);
      recordChange(`${name} has a certificate for ${address}`);
      const { caBundle, pairs, revoked } = distributor.filesOf(holder);
      const paths = [...caBundle, ...revoked, ...pairs.flatMap(({ cert, key }) => [cert, key])];
      const read = async (path: string) => [basename(path), (await readFile(path)).toString("base64")];
      issued.set(name, Object.fromEntries(await Promise.all(paths.map(read))));
    }
    return issued;
  } finally {
    ca.close();
  }
}
