import { resolveMemberSettings } from "../../certs/host-settings.ts";
import { listPortableSettings } from "../../init/operator-settings.ts";
import { type JoinFile, writeJoinFile } from "../join-file.ts";
import { checkMachines, issueForMachines, type Machine } from "../machine-certificates.ts";
import { pathOf } from "../machine-files.ts";
import type { Step } from "../steps.ts";
import type { Context } from "./context.ts";

export interface WriteJoinFiles {
  readonly kind: "write-join-files";
  readonly files: readonly JoinFile[];
  readonly outDirectory: string;
  /** Whether the settings of this machine are those of a member of the cluster. */
  readonly hasOwn: boolean;
}

export async function writeJoinFilesStep(
  { files, hasOwn, outDirectory }: Omit<WriteJoinFiles, "kind">,
  { options }: Pick<Context, "options">,
): Promise<Step> {
  const paths = files.map((file) => pathOf({ outDirectory }, file));
  const isSecure = files.some((file) => file.isSecure);
  if (isSecure) await checkMachines(options, files.map(toMachine));
  return {
    text: `write ${paths.join(", ")}${isSecure ? ", with the certificates" : ""}`,
    async run(reporter) {
      const issued = isSecure
        ? await issueForMachines(options, files.map(toMachine), hasOwn ? [] : undefined)
        : undefined;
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
