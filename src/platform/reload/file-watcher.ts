import { afterAbout, type Clock, type Timer } from "../base/index.ts";
import { readFingerprint } from "./fingerprint.ts";

/** The longest delay between the poll that finds a change and the poll that confirms it. */
export const settleMsMax = 300;

interface FileWatcherOptions {
  readonly clock: Pick<Clock, "after">;
  readonly pollIntervalMs: number;
}

interface FileListener {
  /** Reads the files again; must not reject. "retry" repeats the call at the next poll, even without another change. */
  onChange(): Promise<"retry" | undefined>;
  /** Called after every poll. */
  onPoll?(): void;
}

/**
 * Polls files for changes. A change is reported once two polls in a row find the same state, so that files that are
 * being written, or replaced one after another, are not read too early. Polling also sees replaced links and mounts,
 * which inotify misses.
 */
export class FileWatcher {
  readonly #paths: readonly string[];
  readonly #options: FileWatcherOptions;
  /** Fingerprints of the files when they were last read, and at the last poll. */
  #read: string | undefined;
  #polled: string | undefined;
  #timer: Timer | undefined;
  #isSettling = false;
  #isStopped = false;

  /** Call this before the first read of the files, so that no change is missed. */
  static async open(paths: readonly string[], options: FileWatcherOptions): Promise<FileWatcher> {
    const watcher = new FileWatcher(paths, options);
    await watcher.markRead();
    return watcher;
  }

  private constructor(paths: readonly string[], options: FileWatcherOptions) {
    this.#paths = [...new Set(paths)];
    this.#options = options;
  }

  /** Does nothing if there are no paths. */
  start(listener: FileListener): void {
    if (this.#isStopped || this.#paths.length === 0) return;
    const { clock, pollIntervalMs } = this.#options;
    this.#timer = afterAbout(clock, this.#isSettling ? Math.min(pollIntervalMs, settleMsMax) : pollIntervalMs, () => {
      void this.#poll(listener).finally(() => this.start(listener));
    });
  }

  /** Call this before reading the files for any reason other than a change. */
  async markRead(): Promise<void> {
    this.#read = await this.#fingerprint();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #poll(listener: FileListener): Promise<void> {
    const current = await this.#fingerprint();
    const isStable = current === this.#polled;
    this.#polled = current;
    this.#isSettling = !isStable && current !== this.#read;
    if (isStable && current !== this.#read) {
      // A change during the read is found by the next poll.
      this.#read = current;
      if ((await listener.onChange()) === "retry") this.#read = undefined;
    }
    listener.onPoll?.();
  }

  async #fingerprint(): Promise<string> {
    return (await Promise.all(this.#paths.map(readFingerprint))).join(" ");
  }
}
