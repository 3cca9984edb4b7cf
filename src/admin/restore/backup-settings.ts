// Where the backup service of this machine keeps its backups: its settings file is beside that of the member.
import { readFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { CliInvocation } from "../../platform/cli/index.ts";
import { decodeFileText, scanAssignments, serviceFiles } from "../../platform/config/index.ts";
import { prepareBackupDirectory } from "../backup/backup-directory.ts";
import { type CopySettings, fetchFor, openCopyStore } from "../backup/copies.ts";
import { type ChosenPoint, choosePoint, type Wanted } from "../backup/recorded.ts";
import { backupDirectoryDefault, backupFlags, backupVariable, copySettings } from "../backup/settings.ts";

interface BackupPlace {
  readonly directory: string;
  readonly copies: CopySettings | undefined;
}

/** From the flag, the environment, or the settings of the service. @throws {CliError} */
async function backupPlaceOf({ flags, io: { env } }: CliInvocation, memberFile: string): Promise<BackupPlace> {
  const ofService = await serviceSettings(memberFile);
  const settingOf = (name: string): string => {
    const variable = backupVariable(name);
    const initial = backupFlags.find((flag) => flag.name === name)?.initial ?? "";
    return env[variable] || ofService.get(variable) || initial;
  };
  const variable = backupVariable("directory");
  const directory = env[variable] || ofService.get(variable) || defaultFor(memberFile);
  return {
    directory: flags.isGiven("directory") ? flags.text("directory") : directory,
    copies: copySettings(settingOf),
  };
}

/**
 * Finds the restore point in the local backups, fetching missing files from the remote copies.
 * @throws {Error} saying what can be reached instead
 */
export async function findPoint(
  invocation: CliInvocation,
  wanted: Wanted,
): Promise<ChosenPoint & { readonly directory: string }> {
  const { flags, io } = invocation;
  const { copies, directory } = await backupPlaceOf(invocation, flags.text("file"));
  if (copies !== undefined) {
    const owner = await prepareBackupDirectory(directory);
    const store = await openCopyStore(copies, io.env, owner);
    for (const name of await fetchFor(wanted, directory, store)) {
      io.stderr.write(`fetched ${name} from ${store.place}\n`);
    }
  }
  const point = await choosePoint(directory, wanted).catch((error: Error) => {
    if (copies === undefined) throw error;
    throw new Error(`${error.message}, nor are there copies that help in ${copies.to}`);
  });
  return { ...point, directory };
}

/** `/etc/etcd/backup.conf`, or `/etc/etcd/NAME-backup.conf` for etcd@NAME. */
async function serviceSettings(memberFile: string): Promise<ReadonlyMap<string, string>> {
  const name = serviceFiles.includes(memberFile)
    ? join(dirname(serviceFiles[0]!), "backup.conf")
    : memberFile.replace(/\.conf$/, "-backup.conf");
  const bytes = await readFile(name).catch(() => new Uint8Array());
  const assignments = scanAssignments(decodeFileText(bytes).text);
  return new Map(assignments.map((assignment) => [assignment.name, assignment.value]));
}

function defaultFor(memberFile: string): string {
  if (serviceFiles.includes(memberFile)) return backupDirectoryDefault;
  return join(dirname(backupDirectoryDefault), basename(memberFile, ".conf"));
}
