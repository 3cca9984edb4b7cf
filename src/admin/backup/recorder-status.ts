// Publishes how current the recorder is: in its state file for doctor, and as metrics.
import { uptime } from "node:os";
import type { Reporter } from "../reporter.ts";
import { formatRecorderMetrics, recorderMetricsPath, writeMetricsFile } from "./metrics.ts";
import type { OperationClock } from "./operation.ts";
import type { BackupSettings } from "./settings.ts";
import { type RecorderState, readRecorderState, writeRecorderState } from "./state-files.ts";

interface StatusOptions {
  readonly settings: BackupSettings;
  readonly clock: OperationClock;
  readonly reporter: Reporter;
}

export class RecorderStatus {
  readonly #options: StatusOptions;
  #state: RecorderState;
  #writing: Promise<void> = Promise.resolve();
  /** The last error of each file, which is reported once. */
  readonly #failures = new Map<"state" | "metrics", string>();

  private constructor(options: StatusOptions, state: RecorderState) {
    this.#options = options;
    this.#state = state;
  }

  /** Continues the state of the last run, so that a recorder that keeps restarting does not look current. */
  static async open(options: StatusOptions): Promise<RecorderStatus> {
    const first = { currentAtMs: options.clock.date().getTime(), currentAtUptimeMs: uptimeMs(), revision: 0 };
    const earlier = await readRecorderState(options.settings.directory);
    const status = new RecorderStatus(options, { ...first, ...earlier, isStopped: false, isBackingUp: false });
    await status.update({ failure: undefined, copyFailure: undefined });
    return status;
  }

  /** Publishes that all writes up to `currentAtMs` are recorded. That time must be only a moment ago. */
  confirm(progress: Pick<RecorderState, "currentAtMs" | "revision" | "backup" | "view" | "auth">): Promise<void> {
    return this.update({ ...progress, currentAtUptimeMs: uptimeMs(), failure: undefined });
  }

  /** Writes the state and metrics files. Never rejects, because recording can continue without them. */
  update(change: Partial<RecorderState>): Promise<void> {
    this.#state = { ...this.#state, ...change };
    this.#writing = this.#writing.then(async () => {
      const { directory, metricsFile } = this.#options.settings;
      if (metricsFile !== undefined) {
        const text = formatRecorderMetrics(directory, this.#state);
        await this.#report("metrics", writeMetricsFile(recorderMetricsPath(metricsFile), text));
      }
      await this.#report("state", writeRecorderState(directory, this.#state));
    });
    return this.#writing;
  }

  async #report(file: "state" | "metrics", writing: Promise<void>): Promise<void> {
    try {
      await writing;
      this.#failures.delete(file);
    } catch (error) {
      const { message } = error as Error;
      if (this.#failures.get(file) !== message) this.#options.reporter.warn(`cannot save the ${file}: ${message}`);
      this.#failures.set(file, message);
    }
  }
}

export function uptimeMs(): number {
  return Math.round(uptime() * 1_000);
}
