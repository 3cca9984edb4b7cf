// Finds a restore point in this machine's backups. The backup service's settings file is next to the member's.

import { readFile } from "node:fs/promises";
import {
  findLeftoverSyntax,
  ignoredLineWarnings,
  readServiceFile,
  scanAssignments,
} from "../../platform/config/index.ts";
import { describeBackup, isVerified, listBackups, prepareBackupDirectory } from "../backup/backup-directory.ts";
import { findBackupConf, findDefaultDirectory } from "../backup/backup-service.ts";
import { type CopySettings, openCopyStore } from "../backup/copies.ts";
import { openDecryption } from "../backup/encryption.ts";
import { fetchForRestore, listForRestore } from "../backup/fetch-copies.ts";
import { type ChosenPoint, choosePoint, type RestoreTarget, SeveralHistoriesError } from "../backup/recorded.ts";
import { isClaimedBy, listClaims, type Series } from "../backup/series.ts";
import {
  backupVariable,
  backupVariablePrefix,
  copyDefaults,
  type Environment,
  parseCopySettings,
} from "../backup/settings.ts";
import { readClusterState } from "../backup/state-files.ts";
import { describeSource, findNewest, listCopiedSources, type PointSource, selectLatest } from "./point-sources.ts";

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
  /** Whether this machine's backups are ignored. */
  readonly isRemote?: boolean;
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

type FoundPoint = ChosenPoint & { readonly directory: string };

/**
 * Finds the restore point in the local backups, or else fetches it from the remote copies of any member.
 * @throws {Error} that says which points are available instead
 */
export async function findPoint(lookup: BackupLookup, target: RestoreTarget): Promise<FoundPoint> {
  const { copies, directory } = await locateBackups(lookup);
  const point =
    copies === undefined
      ? { ...(await choosePoint(directory, target)), directory }
      : await new PointSearch({ lookup, target, copies, directory }).run();
  if (!isVerified(point.backup))
    lookup.onWarning(`${point.backup.name} is not verified: no majority of the members confirmed its hash`);
  return { ...point, backup: await describeBackup(point.directory, point.backup) };
}

interface SearchOptions {
  readonly lookup: BackupLookup;
  readonly target: RestoreTarget;
  readonly copies: CopySettings;
  readonly directory: string;
}

/** The copies cannot be read at all, so the operator has to decide whether this machine's backups suffice. */
class UnusableCopiesError extends Error {
  override readonly name = "UnusableCopiesError";
}

class PointSearch {
  readonly #options: SearchOptions;

  constructor(options: SearchOptions) {
    this.#options = options;
  }

  async run(): Promise<FoundPoint> {
    const { lookup, target } = this.#options;
    try {
      return await (target.kind === "latest" ? this.#findLatest() : this.#findEarlier());
    } catch (error) {
      if (!(error instanceof UnusableCopiesError) || lookup.isRemote) throw error;
      const local = await this.#chooseLocal();
      if (local instanceof Error) throw new Error(`${local.message}; ${error.message}`);
      throw new Error(
        `${error.message}; --local restores this machine's revision ${local.revision}, which may be older`,
        { cause: error },
      );
    }
  }

  async #findLatest(): Promise<FoundPoint> {
    const { directory, lookup } = this.#options;
    const { copied, claims } = await this.#listCopies();
    // The recorder keeps running, so its files are read last. They are then not behind its own copies.
    const own = await this.#chooseLocal();
    if (own instanceof SeveralHistoriesError) throw own;
    const local =
      own instanceof Error
        ? undefined
        : { directory, series: undefined, backups: await listBackups(directory), lastRevision: own.revision };
    const clusterId = (await readClusterState(directory))?.view?.clusterId;
    const isForeign = clusterId !== undefined && claims.length > 0 && !isClaimedBy(claims, clusterId);
    const sources = selectLatest({ local, copied, isForeign, nowMs: Date.now() });
    const isLocalBest = local !== undefined && sources.includes(local);
    const found = isLocalBest ? (own as FoundPoint) : await this.#fetchFirst(sources, own);
    const advice = `--revision ${found.revision} restores the last state`;
    const ahead = copied.find((one) => one.listedRevision > Math.max(one.lastRevision, found.revision));
    if (ahead !== undefined) {
      throw new Error(
        `${describeSource(ahead)} has changes up to revision ${ahead.listedRevision}, but a piece before them is missing; restore on the machine that recorded them, or else ${advice} before the gap`,
      );
    }
    if (own instanceof Error && !lookup.isRemote && (await listBackups(directory)).length > 0) {
      throw new Error(`this machine's backups may be newer than the copies: ${own.message}; ${advice} of the copies`);
    }
    return found;
  }

  async #findEarlier(): Promise<FoundPoint> {
    const own = await this.#chooseLocal();
    if (own instanceof SeveralHistoriesError) throw own;
    if (!(own instanceof Error)) return own;
    // The newest history that has the revision applies.
    const { copied } = await this.#listCopies();
    return this.#fetchFirst(
      copied.toSorted((a, b) => findNewest(b).takenAtMs - findNewest(a).takenAtMs),
      own,
    );
  }

  async #chooseLocal(): Promise<FoundPoint | Error> {
    const { lookup, directory, target } = this.#options;
    if (lookup.isRemote) return new Error("there is no backup");
    return choosePoint(directory, target).then(
      (point) => ({ ...point, directory }),
      (error: Error) => error,
    );
  }

  async #listCopies() {
    const { copies, directory } = this.#options;
    const owner = await prepareBackupDirectory(directory);
    try {
      const store = await openCopyStore(copies, owner);
      const claims = await listClaims(store);
      return { claims, copied: await listCopiedSources(store, { claims, directory }) };
    } catch (cause) {
      throw new UnusableCopiesError(`the copies cannot be listed: ${(cause as Error).message}`, { cause });
    }
  }

  /** @param own - the result from this machine's backups, which did not suffice */
  async #fetchFirst(sources: readonly PointSource[], own: FoundPoint | Error): Promise<FoundPoint> {
    const errors: Error[] = [];
    const reasons = own instanceof Error ? [own.message] : [];
    for (const { series, directory } of sources) {
      try {
        const found = await this.#fetch(series!, directory);
        if (!(found instanceof Error)) return found;
        reasons.push(found.message);
      } catch (error) {
        if (error instanceof SeveralHistoriesError) throw error;
        errors.push(error as Error);
      }
    }
    const reason = reasons[1] ?? reasons[0];
    throw errors[0] ?? new Error(`${reason}; no suitable copy was found in ${this.#options.copies.to} either`);
  }

  /**
   * @returns the point, or why the series does not have it
   * @throws {Error} if a download fails, as the point might otherwise silently be an earlier one
   */
  async #fetch(store: Series, directory: string): Promise<FoundPoint | Error> {
    const { lookup, target } = this.#options;
    const decryption = lookup.identityFile === undefined ? undefined : await openDecryption(lookup.identityFile);
    const copies = await listForRestore(target, { store, directory });
    const { names, skipped, disconnected, chosen } = await fetchForRestore(target, {
      store,
      copies,
      directory,
      decryption,
    }).catch((error: Error) => {
      const advice = lookup.isRemote ? "" : "; --local uses only this machine's backups";
      throw new Error(error.message + advice, { cause: error });
    });
    for (const name of names) lookup.onFetched(name, store.place);
    // For the latest state, a missing piece is an error unless another series has its changes.
    for (const name of target.kind === "latest" ? [] : disconnected) {
      lookup.onWarning(`the changes from ${name} on cannot be used: the piece before it is missing in ${store.place}`);
    }
    if (skipped.length > 0) {
      throw new UnusableCopiesError(
        `${skipped.at(-1)} in ${store.place} is encrypted: pass the private key with --identity FILE`,
      );
    }
    if (chosen instanceof SeveralHistoriesError) throw chosen;
    return chosen instanceof Error ? chosen : { ...chosen, directory };
  }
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
