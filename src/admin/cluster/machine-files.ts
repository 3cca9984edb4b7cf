// The files for other machines, and what to do with them there.

import { join } from "node:path";
import { resolveMemberSettings } from "../certs/host-settings.ts";
import { listPortableSettings } from "../init/operator-settings.ts";
import type { NewMember } from "./add-member.ts";
import { formatPeerUrl, type JoinFile, writeJoinFile } from "./join-file.ts";
import { checkMachines, issueForMachines, type Machine } from "./machine-certificates.ts";
import type { JoinFileOptions } from "./options.ts";
import type { Step } from "./steps.ts";

/** @param hasOwn - Whether the settings of this machine are those of a member of the cluster. */
export async function filesStep(options: JoinFileOptions, files: readonly JoinFile[], hasOwn: boolean): Promise<Step> {
  const paths = files.map((file) => pathOf(options, file));
  const isSecure = files.some((file) => file.isSecure);
  if (isSecure) await checkMachines(options, files.map(toMachine));
  return {
    text: `write ${paths.join(", ")}${isSecure ? ", with the certificates" : ""}`,
    async run(reporter) {
      const issued = isSecure ? await issueForMachines(options, files.map(toMachine), hasOwn) : undefined;
      const settings = hasOwn ? listPortableSettings(await resolveMemberSettings(options.settingsFile)) : {};
      const variables = Object.keys(settings);
      if (variables.length > 0) reporter.info(`they carry these settings of this machine: ${variables.join(", ")}`);
      for (const [at, file] of files.entries()) {
        await writeJoinFile(paths[at]!, { ...file, settings, ...issued?.get(file.name) });
      }
      if (!isSecure || issued !== undefined) return undefined;
      return "there is no CA on this machine: the files contain no certificates";
    },
  };
}

function toMachine({ name, address, movedCluster }: JoinFile): Machine {
  return { name, kind: "member", hosts: [address], keepsHosts: movedCluster !== undefined };
}

export function pathOf(
  { outDirectory }: Pick<JoinFileOptions, "outDirectory">,
  { name }: Pick<JoinFile, "name">,
): string {
  return join(outDirectory, `${name}.join`);
}

/** Instructions for the operator. */
export function joinInstructions(
  options: Pick<JoinFileOptions, "outDirectory">,
  file: Pick<JoinFile, "name" | "address">,
): readonly string[] {
  return [
    `now run: scp ${pathOf(options, file)} root@${file.address}:`,
    `and on ${file.name}: etcdctl init --from ${file.name}.join`,
  ];
}

export function toNewMember(options: JoinFileOptions, file: JoinFile): NewMember {
  const { address, name } = file;
  return { name, address, peerUrl: formatPeerUrl(file), advice: joinInstructions(options, file) };
}
