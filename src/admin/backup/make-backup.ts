// Makes one backup: the snapshot, its test restore, the removal of old ones, and the metrics.

import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { actAs, asOwnerOfName, tryLock } from "../../platform/host/index.ts";
import type { TestRestore } from "../../store/datadir/index.ts";
import { AdminError } from "../error.ts";
import type { Reporter } from "../reporter.ts";
import {
  type Backup,
  type BackupDirectory,
  BackupRunningError,
  createBackupEntry,
  newestFirst,
  openBackupDirectory,
  type Pruning,
  planPruning,
} from "./backup-directory.ts";
import { downloadSnapshot } from "./download-snapshot.ts";
import { type BackupTarget, describeBreak } from "./find-sources.ts";
import { retryMs } from "./limits.ts";
import { formatBackupMetrics, recorderMetricsPath, writeMetricsFile } from "./metrics.ts";
import { isOperationalError, type OperationClock, type StoreLog } from "./operation.ts";
import type { BackupSettings } from "./settings.ts";
import {
  readRecorderState,
  recallCluster,
  recorderLockName,
  recorderStateName,
  writeClusterState,
} from "./state-files.ts";

export interface BackupOptions {
  readonly settings: BackupSettings;
  /** Called before each attempt, as the member's settings may change while the recorder runs. */
  findTarget(): Promise<BackupTarget>;
  readonly clock: OperationClock;
  readonly reporter: Reporter;
  /** For the test restore. */
  readonly storeLog: StoreLog;
  readonly signal: AbortSignal;
  /** Set if the cluster is known not to continue what was recorded. */
  readonly isNewHistory?: boolean;
}

/** @throws {AdminError} in which case all earlier backups still exist */
export function createBackup(options: BackupOptions): Promise<BackupResult> {
  return saveAfterRecorder(options).catch(rethrowAsFailedBackup);
}

/** The recorder makes backups at times that nobody chooses, so those are waited for. */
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
  const { settings, clock, signal } = options;
  const begunMs = clock.nowMs();
  const directory = await openBackupDirectory(settings.directory);
  const { copies } = settings;
  const work = async (): Promise<BackupResult> => {
    const target = await options.findTarget();
    const made = await makeBackup(directory, { ...options, target });
    if (!settings.isContinuous) await forgetRecorder(directory, settings);
    if (copies === undefined) return made;
    const { Copier } = await import("./copier.ts");
    try {
      const copier = new Copier({
        copies,
        directory: directory.path,
        owner: directory.owner,
        staged: directory.staged,
      });
      return { ...made, copied: await unlessAborted(copier.copy(target), signal) };
    } catch (error) {
      const text = `${made.backup.name} is saved, but not copied: ${(error as Error).message}`;
      throw new Error(text, { cause: error });
    }
  };
  return withMetrics(work, { ...options, directory, begunMs });
}

/** After continuous backup was turned off, its recorder must not be reported as lagging for ever. */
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
async function withMetrics(work: () => Promise<BackupResult>, backup: Run): Promise<BackupResult> {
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
  const backups = newestFirst(await directory.list());
  const [newest] = backups;
  const text = formatBackupMetrics({
    directory: directory.path,
    kept: backups.length,
    newest: newest && (await directory.describe(newest)),
    run: { isSuccess, endedAt: clock.date(), durationMs: clock.nowMs() - begunMs },
  });
  await writeMetricsFile(settings.metricsFile, text);
}

export interface BackupResult {
  readonly backup: Backup;
  readonly endpoint: string;
  readonly sizeBytes: number;
  readonly verified: TestRestore;
  readonly pruning: Pruning;
  /** Names of files copied elsewhere. */
  readonly copied: readonly string[];
}

/**
 * Saves, verifies and names the snapshot, and only then removes old ones.
 * @throws {Error} in which case all earlier backups still exist
 */
async function makeBackup(directory: BackupDirectory, options: Attempt): Promise<BackupResult> {
  const { settings, clock, storeLog, signal, target } = options;
  const takenAt = clock.date();
  const earlier = await directory.list();
  const { source, bytes: sizeBytes } = await downloadSnapshot(directory, options);
  const verified = await unlessAborted(verify(directory, storeLog), signal);
  const { revision } = verified.store;
  const [previous] = newestFirst(earlier);
  const state = await recallCluster(directory.path);
  const isNewHistory =
    options.isNewHistory === true ||
    describeBreak(state?.view, source.view) !== undefined ||
    revision < (previous?.revision ?? 0);
  const backup = createBackupEntry(chooseTime(takenAt, { ...options, previous, isNewHistory }), revision);
  // First, so that the recorder never takes the new backup for a part of the old history.
  await actAs(directory.owner, () =>
    writeClusterState(directory.path, {
      view: source.view ?? (isNewHistory ? undefined : state?.view),
      configured: target.connect.clientOptions.endpoints,
      backup: backup.name,
      historySinceMs: isNewHistory ? backup.takenAtMs : (state?.historySinceMs ?? 0),
      isContinuous: settings.isContinuous,
    }),
  );
  await directory.accept(backup, takenAt);
  const others = earlier.filter(({ name }) => name !== backup.name);
  const pruning = planPruning(backup, others, settings.retention);
  if (pruning.kind === "remove") {
    for (const old of pruning.surplus) await removeOldBackup(directory, old, backup);
  }
  return { backup, endpoint: source.endpoint, sizeBytes, verified, pruning, copied: [] };
}

interface Attempt extends BackupOptions {
  readonly target: BackupTarget;
}

const secondMs = 1_000;
/** Backups in quick succession are ahead of the clock by less. */
const aheadMsMax = 60_000;

/** The time in the name. Names decide which backup is the newest, so they ascend even if the clock was set back. */
function chooseTime(
  takenAt: Date,
  { previous, isNewHistory, reporter }: { previous: Backup | undefined; isNewHistory: boolean; reporter: Reporter },
): Date {
  if (previous === undefined) return takenAt;
  const aheadMs = previous.takenAtMs - takenAt.getTime();
  if (aheadMs <= (isNewHistory ? -secondMs : 0)) return takenAt;
  if (aheadMs > aheadMsMax) {
    reporter.warn(
      `warning: ${previous.name} is ahead of this machine's clock, so the new backup is dated just after it. If the clock is right, move the backups from the future elsewhere`,
    );
  }
  return new Date(previous.takenAtMs + secondMs);
}

async function removeOldBackup(directory: BackupDirectory, old: Backup, made: Backup): Promise<void> {
  try {
    await directory.remove(old);
  } catch (error) {
    const { message } = error as Error;
    throw new Error(`${made.name} is saved, but ${old.name} cannot be removed: ${message}`, { cause: error });
  }
}

async function verify({ owner, unverified, restored }: BackupDirectory, storeLog: StoreLog): Promise<TestRestore> {
  const { memberTools, testRestore } = await import("../../store/datadir/index.ts");
  try {
    return await actAs(owner, () => testRestore(unverified, restored, memberTools({ stderr: storeLog })));
  } catch (error) {
    const text = `the test restore failed, so the snapshot is not kept: ${formatCauses(error as Error)}`;
    throw new Error(text, { cause: error });
  }
}

/** An error with its cause: only the database's cause says that a disk is full. */
function formatCauses({ message, cause }: Error): string {
  return cause instanceof Error ? `${message}: ${formatCauses(cause)}` : message;
}

/** A restore cannot be interrupted: the process exits, and the next run removes the leftover files. */
function unlessAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  const { promise: aborted, reject: abort } = Promise.withResolvers<never>();
  const onAbort = (): void => abort(new Error("interrupted"));
  signal.addEventListener("abort", onAbort, { once: true });
  if (signal.aborted) onAbort();
  return Promise.race([work, aborted]).finally(() => signal.removeEventListener("abort", onAbort));
}
