// Records everything that is written to the cluster after the newest backup, from whichever member has a quorum, until
// it is aborted. A watch does not report users, roles or alarms: those come from the backup (see interim-backups.ts).

import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { Client } from "../../client/core/index.ts";
import { ClientError, formatUpstreamError } from "../../client/light/index.ts";
import { errorMessage } from "../../platform/base/index.ts";
import { becomeAccount, nameProcess } from "../../platform/host/index.ts";
import { tryLock } from "../../store/datadir/layout/index.ts";
import type { Reporter } from "../reporter.ts";
import { mayQueryAuth, queryAuth } from "./auth-state.ts";
import { type Backup, describeBackup, newestBackup, prepareBackupDirectory } from "./backup-directory.ts";
import { Copier } from "./copier.ts";
import { requireSpace } from "./disk-space.ts";
import { describeBreak, findSources, ignoreClientError, queryView } from "./find-sources.ts";
import { InterimBackups } from "./interim-backups.ts";
import { backupRetryMsMax, changeFileBytesMax, copyChangesEveryMs, retryMs } from "./limits.ts";
import { type BackupOptions, rethrowAsFailedBackup, saveBackup } from "./make-backup.ts";
import { RecorderStatus } from "./recorder-status.ts";
import { findResumePosition } from "./resume-position.ts";
import { type SelectedSource, SourceSelector } from "./source-selector.ts";
import { readClusterState, recallCluster, recorderLockName } from "./state-files.ts";
import { ForkError, GapError, WatchSession } from "./watch-session.ts";

const stagedName = ".etcd-backup-changes-copy";

export interface FollowReporter extends Reporter {
  /** Reports that changes were lost, so that some revisions cannot be restored. */
  error(line: string): void;
}

interface FollowOptions extends BackupOptions {
  readonly reporter: FollowReporter;
}

/**
 * Runs until the signal aborts. Failures of the cluster are reported and retried.
 * @throws {AdminError} if the directory cannot be used, or another process is recording to it
 */
export function followChanges(options: FollowOptions): Promise<void> {
  return follow({ ...options, settings: { ...options.settings, isContinuous: true } }).catch(rethrowAsFailedBackup);
}

async function follow(options: FollowOptions): Promise<void> {
  const { directory, copies } = options.settings;
  await nameProcess("etcdctl");
  const owner = await prepareBackupDirectory(directory);
  if (owner !== undefined) {
    // The process switches to the account permanently, because recording, copying and backups overlap. The modules are
    // loaded first, since the account may be unable to read this program's files.
    await import("../../store/datadir/index.ts");
    if (copies?.recipients?.length) await import("age-encryption");
    becomeAccount(owner);
  }
  const lock = tryLock(join(directory, recorderLockName));
  if (lock === undefined) throw new Error(`another process is already recording changes to ${directory}`);
  try {
    await new Recorder(options, await RecorderStatus.open(options)).run();
  } finally {
    lock.release();
  }
}

/**
 * Runs one `WatchSession` after another, and retries failures with exponential backoff. Changes can be restored only if
 * they follow a backup without a gap, so the recorder makes a backup itself if there is none, and after every gap.
 */
class Recorder {
  readonly #options: FollowOptions;
  readonly #status: RecorderStatus;
  readonly #interim: InterimBackups;
  readonly #sources = new SourceSelector();
  #waitMs: number = retryMs.first;
  /** The last failure, which is remembered so that its repetitions are not reported. */
  #failure: string | undefined;
  /** Whether the recording has made no progress since the last gap. */
  #isAfterGap = false;
  #copier: Copier | undefined;
  #isCopying = false;
  #isCopyDue = false;

  constructor(options: FollowOptions, status: RecorderStatus) {
    this.#options = options;
    this.#status = status;
    this.#interim = new InterimBackups(options, () => this.#save({ isInterim: true }));
  }

  async run(): Promise<void> {
    const { signal } = this.#options;
    const copying = this.#copyRegularly();
    try {
      while (!signal.aborted) {
        const waitMsMax = await this.#attempt();
        if (waitMsMax === 0) continue;
        await pause(Math.min(this.#waitMs, waitMsMax), undefined, { signal }).catch(() => undefined);
        this.#waitMs = Math.min(2 * this.#waitMs, waitMsMax);
      }
    } finally {
      clearInterval(copying);
      this.#sources.reset();
      await this.#interim.waitUntilIdle();
      await this.#status.update({ isStopped: true });
    }
  }

  /** @returns the longest pause before the next attempt */
  async #attempt(): Promise<number> {
    const { settings, reporter, signal } = this.#options;
    try {
      const source = await this.#chooseSource();
      const backup = await newestBackup(settings.directory);
      if (backup === undefined) return await this.#backUp({ isAfterGap: false });
      await this.#record(source, backup);
      this.#sources.reset();
      return 0;
    } catch (error) {
      if (signal.aborted) return 0;
      if (error instanceof GapError) {
        reporter.error(`${error.message}; taking a new backup and recording from there`);
        const isRepeated = this.#isAfterGap;
        this.#isAfterGap = true;
        this.#sources.reset();
        const waitMsMax = await this.#backUp({ isAfterGap: true, isFork: error instanceof ForkError });
        // Back off if gaps repeat, because backups in a tight loop would burden the cluster.
        return isRepeated ? backupRetryMsMax : waitMsMax;
      }
      await this.#fail("cannot record changes", error);
      return retryMs.most;
    }
  }

  /** @returns the longest pause before the next attempt */
  async #backUp(kind: Pick<BackupOptions, "isAfterGap" | "isFork">): Promise<number> {
    const { signal } = this.#options;
    try {
      await this.#interim.waitUntilIdle();
      await this.#save(kind);
      return 0;
    } catch (error) {
      if (!signal.aborted) await this.#fail("backup failed", error);
      return backupRetryMsMax;
    }
  }

  async #save(kind: Pick<BackupOptions, "isAfterGap" | "isFork" | "isInterim">): Promise<void> {
    // The backup is copied in the background, so that an unreachable bucket does not delay the recording.
    const options = { ...this.#options, ...kind, skipsCopy: true };
    await this.#status.update({ isBackingUp: true });
    await saveBackup(options).finally(() => this.#status.update({ isBackingUp: false }));
    void this.#copy();
  }

  async #fail(what: string, error: unknown): Promise<void> {
    const failure = `${what}: ${error instanceof ClientError ? formatUpstreamError(error) : errorMessage(error)}`;
    if (failure === this.#failure) return;
    this.#failure = failure;
    this.#options.reporter.warn(failure);
    await this.#status.update({ failure });
  }

  /**
   * Returns a member that has just served a linearizable read, and thus has all earlier commits.
   * @throws {Error} with the reason for every endpoint
   */
  async #chooseSource(): Promise<SelectedSource> {
    const { settings, signal, findTarget } = this.#options;
    const failures: string[] = [];
    const target = await findTarget();
    for await (const source of findSources(target, { directory: settings.directory, signal })) {
      if (source.failure === undefined)
        return this.#sources.select(source, target.connect.clientOptions.endpoints, signal);
      failures.push(`${source.endpoint}: ${source.failure}`);
    }
    throw new Error(failures.join("; "));
  }

  /** Returns when a later backup takes over, or the signal aborts. @throws {GapError | Error} */
  async #record({ connect, endpoint, view: firstView, monitor, avoid }: SelectedSource, backup: Backup): Promise<void> {
    const { settings, clock, reporter, signal } = this.#options;
    const { directory } = settings;
    const { view: before, historySinceMs = 0 } = (await recallCluster(directory)) ?? {};
    const reason = describeBreak(before, firstView);
    if (reason !== undefined) throw new GapError(reason);
    if (backup.takenAtMs < historySinceMs) throw new GapError("there is no backup of the cluster's current history");
    const { dataDir } = await this.#options.findTarget();
    const { sizeBytes: databaseBytes } = await describeBackup(directory, backup);
    const checkSpace = () =>
      requireSpace(directory, { dataDir, databaseBytes, bytes: changeFileBytesMax, what: "the changes" });
    await checkSpace();
    const position = await findResumePosition(directory, { backup, historySinceMs });
    const client = new Client(connect.clientOptions);
    let view = firstView;
    let hasAuthStatus = false;
    const onRecording = (last: number): void => {
      reporter.info(`recording changes after revision ${last}, with ${backup.name}, from ${endpoint}`);
    };
    const onProgress = async (revision: number, currentAtMs: number | undefined): Promise<boolean> => {
      await checkSpace();
      const seen = await queryView(client, { ...connect.options, signal }).catch(ignoreClientError);
      // The client may have reconnected to a restored cluster. End the session, so that the next one checks for a gap.
      if (describeBreak(view, seen) !== undefined) return true;
      view = seen ?? view;
      [this.#waitMs, this.#failure] = [retryMs.first, undefined];
      this.#isAfterGap = false;
      hasAuthStatus ||= await mayQueryAuth(connect.clientOptions);
      const auth = hasAuthStatus ? await queryAuth(client, { ...connect.options, signal }) : undefined;
      if (auth !== undefined) this.#interim.check(auth, backup);
      if (currentAtMs !== undefined) {
        await this.#status.confirm({ currentAtMs, revision, backup: backup.name, view, auth });
      }
      return isSuperseded(directory, { backup, revision });
    };
    let stall: ClientError | undefined;
    const stopMonitoring = monitor((reason) => {
      stall = reason;
      client.close();
    });
    try {
      await new WatchSession({ client, directory, backup, position, clock, signal, onRecording, onProgress }).run();
    } catch (error) {
      avoid();
      throw error instanceof ClientError ? (stall ?? error) : error;
    } finally {
      stopMonitoring();
      client.close();
    }
  }

  /** Copies the recorded changes periodically, so that they survive the loss of this machine. */
  #copyRegularly(): NodeJS.Timeout | undefined {
    const { copies, directory } = this.#options.settings;
    if (copies === undefined) return undefined;
    this.#copier = new Copier({
      copies,
      directory,
      owner: undefined,
      staged: join(directory, stagedName),
      isRecorder: true,
    });
    void this.#copy();
    return setInterval(() => void this.#copy(), copyChangesEveryMs);
  }

  /** Runs a round of copying, or schedules another round if one is running. Never rejects. */
  async #copy(): Promise<void> {
    const { findTarget, reporter, signal } = this.#options;
    if (this.#copier === undefined) return;
    this.#isCopyDue = true;
    if (this.#isCopying) return;
    this.#isCopying = true;
    while (this.#isCopyDue && !signal.aborted) {
      this.#isCopyDue = false;
      let copyFailure: string | undefined;
      try {
        await this.#copier.copy(await findTarget());
      } catch (error) {
        copyFailure = errorMessage(error);
        reporter.warn(`cannot copy changes: ${copyFailure}`);
      }
      if (!signal.aborted) await this.#status.update({ copyFailure });
    }
    this.#isCopying = false;
  }
}

/** Whether a later backup exists that the recording has reached, or that starts another history. */
async function isSuperseded(directory: string, { backup, revision }: { backup: Backup; revision: number }) {
  const newest = await newestBackup(directory);
  if (newest?.name === backup.name) return false;
  if (newest === undefined || newest.revision <= revision) return true;
  return backup.takenAtMs < ((await readClusterState(directory))?.historySinceMs ?? 0);
}
