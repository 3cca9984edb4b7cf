// Finds a restore point in this machine's backups. The backup service's settings file is next to the member's.

import { readFile } from "node:fs/promises";
import {
  findLeftoverSyntax,
  ignoredLineWarnings,
  readServiceFile,
  scanAssignments,
} from "../../platform/config/index.ts";
import { describeBackup, isVerified, prepareBackupDirectory } from "../backup/backup-directory.ts";
import { findBackupConf, findDefaultDirectory } from "../backup/backup-service.ts";
import { type CopySettings, openCopyStore } from "../backup/copies.ts";
import { openDecryption } from "../backup/encryption.ts";
import { fetchForRestore, listForRestore } from "../backup/fetch-copies.ts";
import { type ChosenPoint, choosePoint, type RestoreTarget, SeveralHistoriesError } from "../backup/recorded.ts";
import {
  backupVariable,
  backupVariablePrefix,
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
  /** The path of the age private key that decrypts the copies. */
  readonly identityFile: string | undefined;
  /** Whether the remote copies are ignored. */
  readonly isLocal: boolean;
  /** Called for each file that was downloaded from the remote copies. */
  onFetched(name: string, location: string): void;
  /** Called for each line of the settings that the backup service ignores, and for copies that cannot be used. */
  onWarning(text: string): void;
}

interface BackupLocation {
  readonly directory: string;
  readonly copies: CopySettings | undefined;
  /** The path of the backup service's settings file. */
  readonly settingsFile: string;
}

/** @throws {AdminError} */
export async function locateBackups(lookup: BackupLookup): Promise<BackupLocation> {
  const { memberFile, directory, env } = lookup;
  const settingsFile = findBackupConf(memberFile);
  const service = await serviceSettings(settingsFile, lookup);
  const variable = (name: string): string | undefined => env[name] || service.get(name);
  const defaults: Environment = copyDefaults;
  const setting = (name: string): string => variable(backupVariable(name)) || defaults[name] || "";
  return {
    directory: directory ?? (setting("directory") || findDefaultDirectory(memberFile)),
    settingsFile,
    copies: lookup.isLocal
      ? undefined
      : parseCopySettings(setting, {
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
  const fetched = copies === undefined ? undefined : await fetchCopies(target, { lookup, copies, directory });
  const point =
    typeof fetched === "object"
      ? fetched
      : await choosePoint(directory, target).catch((error: Error) => {
          throw fetched === undefined ? error : new Error(`${error.message}; ${fetched}`);
        });
  if (typeof fetched === "string")
    lookup.onWarning(`only this machine's backups are used, which may be older: ${fetched}`);
  if (!isVerified(point.backup))
    lookup.onWarning(`${point.backup.name} is not verified: no majority of the members confirmed its hash`);
  return { ...point, backup: await describeBackup(directory, point.backup), directory };
}

/**
 * @returns the point, or why the copies cannot be used
 * @throws {Error} if a download fails, as the point might otherwise silently be an earlier one
 */
async function fetchCopies(
  target: RestoreTarget,
  { lookup, copies: settings, directory }: { lookup: BackupLookup; copies: CopySettings; directory: string },
): Promise<ChosenPoint | string> {
  const decryption = lookup.identityFile === undefined ? undefined : await openDecryption(lookup.identityFile);
  const owner = await prepareBackupDirectory(directory);
  const listed = await openCopyStore(settings, owner)
    .then(async (store) => ({ store, copies: await listForRestore(target, { store, directory }) }))
    .catch((error: Error) => `the copies cannot be listed: ${error.message}`);
  if (typeof listed === "string") return listed;
  const { names, skipped, disconnected, chosen } = await fetchForRestore(target, {
    ...listed,
    directory,
    decryption,
  }).catch((error: Error) => {
    throw new Error(`${error.message}; --local uses only this machine's backups`, { cause: error });
  });
  for (const name of names) lookup.onFetched(name, listed.store.place);
  for (const name of disconnected) {
    lookup.onWarning(`the changes from ${name} on cannot be used: the piece before it is missing in ${settings.to}`);
  }
  if (chosen instanceof SeveralHistoriesError && skipped.length === 0) throw chosen;
  if (skipped.length > 0)
    return `${skipped.at(-1)} in ${listed.store.place} is encrypted: pass the private key with --identity FILE`;
  if (chosen instanceof Error)
    throw new Error(`${chosen.message}; no suitable copy was found in ${settings.to} either`);
  return chosen;
}

async function serviceSettings(name: string, { onWarning }: BackupLookup): Promise<ReadonlyMap<string, string>> {
  const file = await readServiceFile(name, readFile);
  for (const { message, fields } of ignoredLineWarnings([file])) onWarning(`${fields.file}: ${message}`);
  const assignments = scanAssignments(file.systemdText ?? file.text);
  for (const { name: variable, value } of assignments) {
    const leftover = variable.startsWith(backupVariablePrefix) ? findLeftoverSyntax(value) : undefined;
    if (leftover !== undefined) onWarning(`${name}: ${variable}: ${leftover}`);
  }
  return new Map(assignments.map((assignment) => [assignment.name, assignment.value]));
}
