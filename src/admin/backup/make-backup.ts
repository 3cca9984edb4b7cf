// Makes one backup: the snapshot, its test restore, the removal of old ones, and the metrics.

import { readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { errorMessage } from "../../platform/base/index.ts";
import { actAs, asOwnerOfName } from "../../platform/host/index.ts";
import type { TestRestore } from "../../store/datadir/index.ts";
import { tryLock } from "../../store/datadir/layout/index.ts";
import { AdminError } from "../error.ts";
import type { Reporter } from "../reporter.ts";
import {
  type Backup,
  type BackupDirectory,
  BackupRunningError,
  createBackupEntry,
  describeBackup,
  fetchedPrefix,
  isInOrder,
  isVerified,
  nameStepMs,
  newestBackup,
  newestFirst,
  openBackupDirectory,
  parseBackups,
  parseStem,
} from "./backup-directory.ts";
import { backupStem } from "./change-file.ts";
import { groupPieces } from "./change-pieces.ts";
import type { Copier } from "./copier.ts";
import { downloadSnapshot } from "./download-snapshot.ts";
import { withoutEncryptedSuffix } from "./encryption.ts";
import { type BackupTarget, describeBreak } from "./find-sources.ts";
import { findDivergence } from "./histories.ts";
import {
  clockErrorMsMax,
  copyRetryAgeMsMax,
  dailyPauseMsMax,
  gapBackupsMax,
  namingWaitMsMax,
  retryMs,
} from "./limits.ts";
import { listCopies, toStem } from "./list-copies.ts";
import { formatBackupMetrics, recorderMetricsPath, writeMetricsFile } from "./metrics.ts";
import { isOperationalError, type OperationClock, type StoreLog, unlessAborted } from "./operation.ts";
import { listChangeFiles } from "./recorded.ts";
import { isReachedByChanges } from "./resume-position.ts";
import { type Pruning, planPruning, selectSurplusInterim } from "./retention.ts";
import type { BackupSettings } from "./settings.ts";
import {
  type CopyFailure,
  describeUncopied,
  readCopyFailure,
  readRecorderState,
  recallCluster,
  recorderLockName,
  recorderStateName,
  writeClusterState,
  writeCopyFailure,
} from "./state-files.ts";

export interface BackupOptions {
  readonly settings: BackupSettings;
  /** Called before each attempt, as the member's settings may change while the recorder runs. */
  findTarget(): Promise<BackupTarget>;
  readonly clock: OperationClock;
  readonly reporter: Reporter;
  /** Receives the log of the test restore. */
  readonly storeLog: StoreLog;
  readonly signal: AbortSignal;
  /** Set if the cluster's history is known not to continue the recorded changes. */
  readonly isAfterGap?: boolean;
  /** Set if the cluster has other data than what was recorded at the same revision. */
  readonly isFork?: boolean;
  /** See `Backup`. The first backup of a history is always a regular one. */
  readonly isInterim?: boolean;
  /** Set if the caller copies the backup. */
  readonly skipsCopy?: boolean;
}

/** @throws {AdminError} in which case all earlier backups still exist, unless only the copy has failed */
export function createBackup(options: BackupOptions): Promise<BackupResult> {
  return saveAfterRecorder(options).catch(rethrowAsFailedBackup);
}

/** Waits if the recorder is making a backup. The operator cannot foresee those, so they must not cause a failure. */
async function saveAfterRecorder(options: BackupOptions): Promise<BackupResult> {
  const { settings, reporter, signal } = options;
  const isRecorderBusy = async () => (await readRecorderState(settings.directory))?.isBackingUp === true;
  for (let isFirst = true; ; isFirst = false) {
    const wasRecorderBusy = await isRecorderBusy();
    try {
      return await saveBackup(options);
    } catch (error) {
      if (!(error instanceof BackupRunningError && (wasRecorderBusy || (await isRecorderBusy())))) throw error;
    }
    if (isFirst) reporter.info("waiting for the backup that the recorder is making");
    await unlessAborted(pause(retryMs.first), signal);
  }
}

/** Converts a failure to a one-line `AdminError`. Bugs propagate unchanged. */
export function rethrowAsFailedBackup(error: unknown): never {
  throw isOperationalError(error) ? new AdminError(`backup failed: ${error.message}`, { cause: error }) : error;
}

/** Like `createBackup`, for callers that describe the failure themselves. @throws {Error} */
export async function saveBackup(options: BackupOptions): Promise<BackupResult> {
  const { settings, clock } = options;
  const begunMs = clock.nowMs();
  const directory = await openBackupDirectory(settings.directory);
  const work = async (): Promise<BackupResult> => {
    const target = await options.findTarget();
    const made = await makeBackup(directory, { ...options, target });
    if (!settings.isContinuous) await forgetRecorder(directory, settings);
    const copying = options.skipsCopy ? [] : copyBackups(directory, { ...options, target, saved: made.backup });
    // Old backups get a last chance to be copied. They are then removed in any case, or an outage would fill the disk.
    await Promise.allSettled([copying]);
    if (options.signal.aborted) await copying;
    const pruning = await prune(directory, made.backup, settings);
    await removeFetched(directory, clock).catch((error: Error) => options.reporter.warn(`warning: ${error.message}`));
    return { ...made, pruning, copied: await copying };
  };
  return withMetrics(work, { ...options, directory, begunMs });
}

/**
 * Repeats only the copy if a recent backup was saved but not copied. This saves the work of an interim backup.
 * @returns whether the copy was repeated
 * @throws {AdminError}
 */
export async function retryCopy(options: BackupOptions): Promise<boolean> {
  const { settings, clock } = options;
  const begunMs = clock.nowMs();
  try {
    const saved = (await readCopyFailure(settings.directory)) && (await newestBackup(settings.directory));
    if (!saved) return false;
    const { takenAtMs } = await describeBackup(settings.directory, saved);
    if (Math.abs(clock.date().getTime() - takenAtMs) > copyRetryAgeMsMax) return false;
    const directory = await openBackupDirectory(settings.directory);
    const work = async (): Promise<string[]> =>
      copyBackups(directory, { ...options, target: await options.findTarget(), saved });
    await withMetrics(work, { ...options, directory, begunMs });
    return true;
  } catch (error) {
    return rethrowAsFailedBackup(error);
  }
}

/** Copies the backups to the copy store, and records the outcome for `etcdctl doctor` and the metrics. */
async function copyBackups(
  { path, owner, staged, list }: BackupDirectory,
  { settings: { copies }, target, signal, saved, reporter }: Attempt & { readonly saved: Backup },
): Promise<string[]> {
  const { uncopied = [] } = (await readCopyFailure(path)) ?? {};
  let failure: CopyFailure | undefined;
  let copier: Copier | undefined;
  try {
    if (copies === undefined) return [];
    copier = new (await import("./copier.ts")).Copier({ copies, directory: path, owner, staged });
    const copied = await unlessAborted(copier.copy(target), signal);
    const kept = await list();
    const missed = describeUncopied(
      uncopied.filter((name) => !kept.some((backup) => backup.name === name) && !copier!.has(name)),
      kept,
    );
    if (missed !== undefined) reporter.warn(`warning: ${missed}`);
    return copied;
  } catch (error) {
    const names = new Set(saved.isInterim ? uncopied : [...uncopied, saved.name]);
    failure = { reason: errorMessage(error), uncopied: [...names].filter((name) => !copier?.has(name)) };
    throw new Error(`${saved.name} is saved, but not copied: ${failure.reason}`, { cause: error });
  } finally {
    await actAs(owner, () => writeCopyFailure(path, failure));
  }
}

/** Removes the copies that a restore has downloaded, once it is long over. */
async function removeFetched({ path, owner }: BackupDirectory, clock: OperationClock): Promise<void> {
  for (const name of (await readdir(path)).filter((one) => one.startsWith(fetchedPrefix))) {
    const isOld = clock.date().getTime() - (await stat(join(path, name))).mtimeMs > dailyPauseMsMax;
    if (isOld) await actAs(owner, () => rm(join(path, name), { recursive: true }));
  }
}

/** Removes the recorder's state and metrics once continuous backup is off, so that no lag is reported forever. */
async function forgetRecorder({ path, owner }: BackupDirectory, { metricsFile }: BackupSettings): Promise<void> {
  if ((await readRecorderState(path)) === undefined) return;
  const lock = await actAs(owner, async () => tryLock(join(path, recorderLockName)));
  if (lock === undefined) return;
  await actAs(owner, () => rm(join(path, recorderStateName), { force: true })).finally(() => lock.release());
  if (metricsFile === undefined) return;
  await asOwnerOfName(metricsFile, () => rm(recorderMetricsPath(metricsFile), { force: true }));
}

interface Run extends BackupOptions {
  readonly directory: BackupDirectory;
  readonly begunMs: number;
}

/** Writes the metrics and cleans up the directory, whether or not the backup succeeds. */
async function withMetrics<T>(work: () => Promise<T>, backup: Run): Promise<T> {
  try {
    const made = await work().catch(async (error: unknown) => {
      // A failure to write the metrics must not hide the backup's error.
      await writeRunMetrics(false, backup).catch((other: Error) => {
        backup.reporter.warn(other.message);
      });
      throw error;
    });
    await writeRunMetrics(true, backup);
    return made;
  } finally {
    await backup.directory.close();
  }
}

async function writeRunMetrics(isSuccess: boolean, { directory, settings, clock, begunMs }: Run) {
  if (settings.metricsFile === undefined) return;
  const backups = await directory.list();
  const newest = backups.find(isVerified);
  const text = formatBackupMetrics({
    directory: directory.path,
    kept: backups.filter(isVerified).length,
    isLastVerified: backups[0] === newest,
    isCopied: (await readCopyFailure(directory.path)) === undefined,
    newest: newest && (await describeBackup(directory.path, newest)),
    run: { isSuccess, endedAt: clock.date(), durationMs: clock.nowMs() - begunMs },
  });
  await writeMetricsFile(settings.metricsFile, text);
}

export interface BackupResult {
  readonly backup: Backup;
  readonly endpoint: string;
  readonly sizeBytes: number;
  readonly restored: TestRestore;
  /** Why the backup is not verified; undefined if it is. */
  readonly doubt: string | undefined;
  readonly pruning: Pruning;
  /** Names of files copied elsewhere. */
  readonly copied: readonly string[];
}

/**
 * Saves, verifies and names the snapshot.
 * @throws {Error}
 */
async function makeBackup(
  directory: BackupDirectory,
  options: Attempt,
): Promise<Omit<BackupResult, "pruning" | "copied">> {
  const { settings, clock, reporter, target } = options;
  const earlier = await directory.list();
  const copied = await listCopiedBackups(directory, { ...options, earlier });
  const [last] = newestFirst([...earlier, ...copied.stems]);
  const known = newestFirst([...earlier, ...copied.backups]);
  const recorder = await readRecorderState(directory.path);
  const recorded = Math.max(
    copied.recorded,
    recorder?.backup === known.find(isInOrder)?.name ? (recorder?.revision ?? 0) : 0,
  );
  const isInterim = options.isInterim || (await isRepetition(directory, { ...options, earlier }));
  const takenAt = clock.date();
  const { source, sizeBytes, restored, comparison } = await downloadSnapshot(directory, options);
  const { revision } = restored.store;
  const previous = earlier.find(isInOrder);
  const state = await recallCluster(directory.path);
  const isReplaced = describeBreak(state?.view, source.view) !== undefined;
  const isBreak = options.isAfterGap === true || isReplaced;
  const isStale = source.failure !== undefined && previous !== undefined && !isBreak;
  const entry = createBackupEntry(chooseTime(takenAt, { last, reporter }), revision);
  const [before, now] = [state?.view?.clusterId, source.view?.clusterId];
  const isOtherCluster = options.isFork || (before !== undefined && now !== undefined && before !== now);
  const divergedAt = isStale ? undefined : findDivergence(entry, { earlier: known, recorded, isOtherCluster });
  const hasDiverged = divergedAt !== undefined && divergedAt !== previous?.divergedAt;
  // A real gap leaves the recording behind the snapshot. Otherwise the cluster has lost what was recorded.
  const isSetBack = options.isAfterGap === true && (await isReachedByChanges(directory.path, entry));
  const isNewHistory = isReplaced || hasDiverged || isSetBack || revision < (previous?.revision ?? 0);
  const isNewRecording = isBreak || isNewHistory;
  const doubt = comparison.kind === "verified" ? undefined : comparison.reason;
  const backup: Backup = {
    ...entry,
    ...(divergedAt && { divergedAt }),
    ...(doubt === undefined ? {} : { marker: isStale ? "stale" : "unverified" }),
    ...(isInterim && (isStale || !isNewHistory) && { isInterim: true }),
  };
  if (!isStale) {
    // The state is written first, so that the recorder never mistakes the new backup for part of the old history.
    await actAs(directory.owner, () =>
      writeClusterState(directory.path, {
        view: source.view ?? (isNewRecording ? undefined : state?.view),
        configured: target.connect.clientOptions.endpoints,
        backup: backup.name,
        historySinceMs: isNewRecording ? backup.takenAtMs : (state?.historySinceMs ?? 0),
        isContinuous: settings.isContinuous,
      }),
    );
  }
  await directory.accept(backup, { takenAt, doubt });
  if (doubt !== undefined) reporter.warn(`warning: ${backup.name} is kept, but not verified: ${doubt}`);
  return { backup, endpoint: source.endpoint, sizeBytes, restored, doubt };
}

/**
 * Whether the day has its regular backup, and this one is only due to a gap or to a failed copy. Before version 252,
 * systemd does not say that a run is a retry.
 */
async function isRepetition(
  { path }: BackupDirectory,
  { earlier, clock, settings, skipsCopy, isAfterGap }: Attempt & { readonly earlier: readonly Backup[] },
): Promise<boolean> {
  const regular = earlier.find(({ isInterim }) => !isInterim);
  const isExtra = isAfterGap || (!skipsCopy && settings.copies && (await readCopyFailure(path)));
  if (!isExtra || regular === undefined) return false;
  return Math.abs(clock.date().getTime() - (await describeBackup(path, regular)).takenAtMs) <= copyRetryAgeMsMax;
}

async function prune(directory: BackupDirectory, backup: Backup, settings: BackupSettings): Promise<Pruning> {
  const dated = await Promise.all((await directory.list()).map((kept) => describeBackup(directory.path, kept)));
  const others = dated.filter(({ name }) => name !== backup.name);
  const pruning = planPruning(await describeBackup(directory.path, backup), others, settings.retention);
  if (pruning.kind === "remove") {
    for (const old of pruning.surplus) await removeOldBackup(directory, old, backup);
  }
  if (backup.isInterim) await limitInterimBackups(directory);
  return pruning;
}

/**
 * Changes that follow a gap cannot be restored without their snapshot, so such snapshots have a limit of their own.
 * Beyond it, they are removed with their changes: keeping them would either fill the disk or displace whole days.
 */
async function limitInterimBackups(directory: BackupDirectory): Promise<void> {
  const backups = await directory.list();
  const files = await listChangeFiles(directory.path);
  let afterGaps = 0;
  for (const backup of selectSurplusInterim(backups)) {
    const hasBase = backups.some((base) => isInOrder(base) && base.name < backup.name);
    const hasChanges = files.some((file) => file.backup === backupStem(backup.name));
    if (!hasBase) await directory.promote(backup);
    else if (await isReachedByChanges(directory.path, backup)) await directory.dropSnapshot(backup);
    else if (!hasChanges || ++afterGaps > gapBackupsMax) await directory.remove(backup);
  }
}

interface Attempt extends BackupOptions {
  readonly target: BackupTarget;
}

interface CopiedBackups {
  /** The backups that any copy is named after. */
  readonly stems: readonly Backup[];
  readonly backups: readonly Backup[];
  /** The last revision in the copied changes of the newest backup, if another machine has made it; otherwise 0. */
  readonly recorded: number;
}

/**
 * Lists the newest backups in this machine's series, which a former machine with another clock may have begun. Errors
 * are ignored: an unreachable bucket must not prevent the backup, and the later attempt to copy reports it.
 */
async function listCopiedBackups(
  { owner, path: directory }: BackupDirectory,
  { settings: { copies }, signal, earlier, target }: Attempt & { readonly earlier: readonly Backup[] },
): Promise<CopiedBackups> {
  const none: CopiedBackups = { stems: [], backups: [], recorded: 0 };
  if (copies === undefined) return none;
  const { openCopyStore } = await import("./copies.ts");
  const { findOwnSeries } = await import("./series.ts");
  const parse = (names: readonly string[]): Backup[] => parseBackups(names.map(withoutEncryptedSuffix));
  const list = async (): Promise<CopiedBackups> => {
    const { series: store } = await findOwnSeries(await openCopyStore(copies, owner), { ...target, directory });
    const names = (await listCopies(store, { isEnough: (found) => parse(found).some(isInOrder) })).map(
      ({ name }) => name,
    );
    const stems = [...new Set(names.map(toStem))].flatMap((stem) => parseStem(stem) ?? []);
    const backups = parse(names);
    const newest = backups.find(isInOrder);
    if (newest === undefined || earlier.some(({ name }) => name >= newest.name)) return { stems, backups, recorded: 0 };
    const stem = backupStem(newest.name);
    const ofNewest = (await listCopies(store, { stems: new Set([stem]) })).flatMap(({ name }) =>
      toStem(name) === stem ? name : [],
    );
    const pieces = [...groupPieces(ofNewest).values()].flat();
    return { stems, backups, recorded: pieces.reduce((last, { revision }) => Math.max(last, revision), 0) };
  };
  const late = pause(namingWaitMsMax, none, { ref: false });
  return unlessAborted(Promise.race([list().catch(() => none), late]), signal);
}

/** The time in the name is a logical clock: it is after that of every known backup. */
function chooseTime(takenAt: Date, { last, reporter }: { last: Backup | undefined; reporter: Reporter }): Date {
  if (last === undefined) return takenAt;
  if (last.takenAtMs - takenAt.getTime() > clockErrorMsMax) {
    reporter.warn(`warning: ${last.name} is ahead of this machine's clock, so the new backup is named just after it`);
  }
  return new Date(Math.max(takenAt.getTime(), last.takenAtMs + nameStepMs));
}

async function removeOldBackup(directory: BackupDirectory, old: Backup, made: Backup): Promise<void> {
  try {
    await directory.remove(old);
  } catch (error) {
    const { message } = error as Error;
    throw new Error(`${made.name} is saved, but ${old.name} cannot be removed: ${message}`, { cause: error });
  }
}
