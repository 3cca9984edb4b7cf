// Finds a restore point in this machine's backups. The backup service's settings file is next to the member's.
import { readFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { ignoredLineWarnings, readServiceFile, scanAssignments, serviceFiles } from "../../platform/config/index.ts";
import { prepareBackupDirectory } from "../backup/backup-directory.ts";
import { type CopySettings, fetchForRestore, openCopyStore } from "../backup/copies.ts";
import { type ChosenPoint, choosePoint, type RestoreTarget } from "../backup/recorded.ts";
import {
  backupDirectoryDefault,
  backupVariable,
  copyDefaults,
  type Environment,
  parseCopySettings,
} from "../backup/settings.ts";

/** Where to look for backups. */
export interface BackupLookup {
  /** The member's settings file. */
  readonly memberFile: string;
  /** Takes precedence over the environment and the settings of the backup service. */
  readonly directory: string | undefined;
  /** Takes precedence over the settings of the backup service. */
  readonly env: Environment;
  /** Called for each file that was downloaded from the remote copies. */
  onFetched(name: string, location: string): void;
  /** Called for each line of the settings that the backup service ignores. */
  onWarning(text: string): void;
}

interface BackupLocation {
  readonly directory: string;
  readonly copies: CopySettings | undefined;
}

/** @throws {AdminError} */
async function locateBackups(lookup: BackupLookup): Promise<BackupLocation> {
  const { memberFile, directory, env } = lookup;
  const service = await serviceSettings(lookup);
  const variable = (name: string): string | undefined => env[name] || service.get(name);
  const defaults: Environment = copyDefaults;
  const setting = (name: string): string => variable(backupVariable(name)) || defaults[name] || "";
  return {
    directory: directory ?? (setting("directory") || defaultFor(memberFile)),
    copies: parseCopySettings(setting, {
      ...Object.fromEntries(service),
      ...env,
      AWS_PROFILE: variable("AWS_PROFILE"),
    }),
  };
}

/**
 * Finds the restore point in the local backups, fetching missing files from the remote copies.
 * @throws {Error} that says which points are available instead
 */
export async function findPoint(
  lookup: BackupLookup,
  target: RestoreTarget,
): Promise<ChosenPoint & { readonly directory: string }> {
  const { copies, directory } = await locateBackups(lookup);
  if (copies !== undefined) {
    const owner = await prepareBackupDirectory(directory);
    const store = await openCopyStore(copies, owner);
    for (const name of await fetchForRestore(target, directory, store)) lookup.onFetched(name, store.place);
  }
  const point = await choosePoint(directory, target).catch((error: Error) => {
    if (copies === undefined) throw error;
    throw new Error(`${error.message}; no suitable copy was found in ${copies.to} either`);
  });
  return { ...point, directory };
}

/** `/etc/etcd/backup.conf`, or `/etc/etcd/NAME-backup.conf` for etcd@NAME. */
async function serviceSettings({ memberFile, onWarning }: BackupLookup): Promise<ReadonlyMap<string, string>> {
  const name = serviceFiles.includes(memberFile)
    ? join(dirname(serviceFiles[0]!), "backup.conf")
    : memberFile.replace(/\.conf$/, "-backup.conf");
  const file = await readServiceFile(name, readFile);
  for (const { message, fields } of ignoredLineWarnings([file])) onWarning(`${fields.file}: ${message}`);
  const assignments = scanAssignments(file.systemdText ?? file.text);
  return new Map(assignments.map((assignment) => [assignment.name, assignment.value]));
}

function defaultFor(memberFile: string): string {
  if (serviceFiles.includes(memberFile)) return backupDirectoryDefault;
  return join(dirname(backupDirectoryDefault), basename(memberFile, ".conf"));
}
