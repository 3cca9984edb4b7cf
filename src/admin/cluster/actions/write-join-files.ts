import { readPortableBackups } from "../../backup/cluster-backups.ts";
import { resolveMemberSettings } from "../../certs/host-settings.ts";
import { listPortableSettings } from "../../init/operator-settings.ts";
import type { JoinFile } from "../join-file.ts";
import { checkMachines, issueForMachines, type Machine } from "../machine-certificates.ts";
import type { Step } from "../steps.ts";
import type { Context } from "./context.ts";

export interface WriteJoinFiles {
  readonly kind: "write-join-files";
  readonly files: readonly JoinFile[];
  /** Whether the settings of this machine are those of a member of the cluster. */
  readonly hasOwn: boolean;
}

/** With SSH, each machine is checked now, since a plan changes nothing before it is confirmed. */
export async function writeJoinFilesStep(
  { files, hasOwn }: Omit<WriteJoinFiles, "kind">,
  { machines, options }: Pick<Context, "machines" | "options">,
): Promise<Step> {
  const isSecure = files.some((file) => file.isSecure);
  if (isSecure) await checkMachines(options, files.map(toMachine));
  await checkNewMachines({ files, hasOwn }, { machines, options });
  const text = machines.hasSsh
    ? `create the join files of ${files.map(({ name }) => name).join(", ")}`
    : `write ${files.map((file) => machines.pathOf(file)).join(", ")}`;
  return {
    text: `${text}${isSecure ? ", with the certificates" : ""}`,
    async run(reporter) {
      const issued = isSecure
        ? await issueForMachines(options, files.map(toMachine), hasOwn ? [] : undefined)
        : undefined;
      const inherited = await readInherited(hasOwn, options.settingsFile);
      const variables = Object.keys({ ...inherited.settings, ...inherited.backups?.variables });
      if (variables.length > 0) reporter.info(`they carry these settings of this machine: ${variables.join(", ")}`);
      for (const file of files) await machines.store({ ...file, ...inherited, ...issued?.get(file.name) });
      if (!isSecure || issued !== undefined) return undefined;
      return "there is no CA on this machine: the files contain no certificates";
    },
  };
}

/** Does nothing without SSH. @throws {AdminError} unless each machine could use its file */
export async function checkNewMachines(
  { files, hasOwn }: Omit<WriteJoinFiles, "kind">,
  { machines, options }: Pick<Context, "machines" | "options">,
): Promise<void> {
  if (!machines.hasSsh) return;
  const inherited = await readInherited(hasOwn, options.settingsFile);
  for (const file of files) await machines.checkFile(file, { ...file, ...inherited });
}

async function readInherited(hasOwn: boolean, settingsFile: string): Promise<Pick<JoinFile, "settings" | "backups">> {
  if (!hasOwn) return { settings: {} };
  const backups = await readPortableBackups(settingsFile);
  return { settings: listPortableSettings(await resolveMemberSettings(settingsFile)), ...(backups && { backups }) };
}

function toMachine({ name, address, movedCluster }: JoinFile): Machine {
  return { name, kind: "member", hosts: [address], keepsHosts: movedCluster !== undefined };
}
