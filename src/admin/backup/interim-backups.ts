// A watch does not report users and permissions, so the recorder takes an interim backup when they differ from those in
// the newest snapshot. It runs beside the recording, which would otherwise lose the times of changes.
import { join } from "node:path";
import { errorMessage } from "../../platform/base/index.ts";
import type { AuthState } from "../../store/datadir/index.ts";
import { isSameAuth, readBackupAuth } from "./auth-state.ts";
import { type Backup, BackupRunningError, describeBackup, isInOrder, listBackups } from "./backup-directory.ts";
import { backupRetryMsMax, progressEveryMs } from "./limits.ts";
import type { BackupOptions } from "./make-backup.ts";
import { mayTakeInterim } from "./retention.ts";

export class InterimBackups {
  readonly #options: BackupOptions;
  readonly #save: () => Promise<void>;
  #running: Promise<void> | undefined;
  /** The last snapshot that was read. */
  #saved: { readonly name: string; readonly auth: AuthState | undefined } | undefined;
  #failures = 0;
  #retryAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: BackupOptions, save: () => Promise<void>) {
    this.#options = options;
    this.#save = save;
  }

  /** Starts a backup if one is due. @param current - the cluster's state, queried after `followed` was taken */
  check(current: AuthState, followed: Backup): void {
    const { clock, reporter, signal } = this.#options;
    if (clock.nowMs() < this.#retryAtMs) return;
    this.#running ??= this.#backUpIfDue(current, followed)
      .catch((error: unknown) => {
        if (signal.aborted || error instanceof BackupRunningError) return;
        this.#retryAtMs = clock.nowMs() + Math.min(progressEveryMs * 2 ** ++this.#failures, backupRetryMsMax);
        reporter.warn(`cannot back up the changed users and permissions: ${errorMessage(error)}`);
      })
      .finally(() => {
        this.#running = undefined;
      });
  }

  async waitUntilIdle(): Promise<void> {
    await this.#running;
  }

  async #backUpIfDue(current: AuthState, { name }: Backup): Promise<void> {
    const { settings, clock, reporter } = this.#options;
    const { directory } = settings;
    if (this.#saved?.name !== name) this.#saved = { name, auth: await readBackupAuth(join(directory, name)) };
    if (isSameAuth(current, this.#saved.auth)) return;
    const backups = await listBackups(directory);
    // A later backup is checked once the recorder follows it.
    if (backups.find(isInOrder)?.name !== name) return;
    const interim = backups.filter(({ isInterim }) => isInterim).map((backup) => describeBackup(directory, backup));
    if (!mayTakeInterim(await Promise.all(interim), clock.date().getTime())) return;
    await this.#save();
    this.#failures = 0;
    reporter.info("took an interim backup, because users or permissions have changed");
  }
}
