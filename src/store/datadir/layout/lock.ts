// This lock ensures that only one process uses a data directory. Node has no flock, so its built-in SQLite opens an
// exclusive transaction, which takes fcntl record locks on a file that stays empty. The kernel releases them however
// the process exits, and they work between containers that share a volume. See docs/internals/decisions/0007.
import { lstatSync, rmSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { type Clock, errorMessage, type Logger } from "../../../platform/base/index.ts";

export const dataDirLockName = ".lock";
/** Interval at which a held lock is tried again, in milliseconds. */
const retryMs = 200;
/** Interval of the warnings while waiting, in milliseconds (etcd: 10 s). */
const warnMs = 10_000;
/** SQLITE_BUSY, in the low byte of an extended code: another process holds the lock. */
const busyCode = 5;

export interface DataDirLock {
  release(): void;
}

export interface DataDirLockOptions {
  readonly clock: Clock;
  readonly log: Logger;
  /** Aborts the wait when the process is shutting down. */
  readonly signal?: AbortSignal;
}

/**
 * Takes the lock, or returns undefined if this or another process already holds it.
 * @param path - The lock file, which is created if it is missing. A symbolic link at this path is removed first.
 */
export function tryLock(path: string): DataDirLock | undefined {
  // SQLite resolves links itself, which bypasses even the kernel's protection of directories such as /tmp.
  if (lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()) rmSync(path, { force: true });
  const file = new DatabaseSync(path, { timeout: 0 });
  try {
    file.exec("PRAGMA journal_mode=MEMORY; BEGIN EXCLUSIVE");
    return { release: () => file.close() };
  } catch (error) {
    file.close();
    const code = (error as { errcode?: number }).errcode;
    if (code !== undefined && (code & 0xff) === busyCode) return undefined;
    throw error;
  }
}

/**
 * Waits for exclusive use of a data directory, with a warning every ten seconds, as in etcd: so a restart that overlaps
 * the stop of its predecessor succeeds.
 * @throws {Error} If the lock file cannot be created, or with the signal's reason when it aborts the wait.
 */
export async function lockDataDir(dataDir: string, options: DataDirLockOptions): Promise<DataDirLock> {
  const { clock, log, signal } = options;
  const path = join(dataDir, dataDirLockName);
  let warnAtMs = clock.monotonicMs();
  for (;;) {
    signal?.throwIfAborted();
    let lock: DataDirLock | undefined;
    try {
      lock = tryLock(path);
    } catch (error) {
      throw new Error(
        `Cannot lock data directory ${dataDir} (--data-dir): ${errorMessage(error)}; expected a writable directory`,
      );
    }
    if (lock !== undefined) return lock;
    if (clock.monotonicMs() >= warnAtMs) {
      log.warn("another etcd process is using the same data directory; waiting for it to exit", { path: dataDir });
      warnAtMs += warnMs;
    }
    await new Promise<void>((resolve) => {
      const timer = clock.after(retryMs, settle);
      function settle(): void {
        timer.cancel();
        signal?.removeEventListener("abort", settle);
        resolve();
      }
      signal?.addEventListener("abort", settle);
    });
  }
}
