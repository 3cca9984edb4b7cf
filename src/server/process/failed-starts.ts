// Records a failed start for the next start and the service manager. The unit keeps RuntimeDirectory= between automatic
// restarts; without it, nothing is remembered.
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Clock, sleep } from "../../platform/base/index.ts";
import { ConfigError, type Settings } from "../../platform/config/index.ts";
import { exitWithSignal, keepAlive, Log, onStopSignals, RealClock, SystemdNotify } from "../../platform/host/index.ts";
import { formatStartFailure } from "./start-failure.ts";
import { openLog } from "./start-log.ts";

/** EX_CONFIG of sysexits(3). The unit does not restart on this code, since a retry cannot fix wrong settings. */
export const configErrorExitCode = 78;

/**
 * Backoff before the next start, indexed by the number of failures, in addition to RestartSec=. Short at first, for an
 * address that comes up late. Then long, so that a disk that stays full for days does not flood the log.
 */
const backoffMs = [0, 0, 5_000, 10_000, 20_000, 40_000, 60_000] as const;

type Environment = Readonly<Record<string, string | undefined>>;

interface Start {
  readonly settings: Settings;
  readonly env: Environment;
  /** The source file that the log names. */
  readonly caller: string;
}

/**
 * Starts a server, and keeps the process alive until it exits explicitly: no socket is open during the backoff, while
 * waiting for a lock or for discovery, and late in a shutdown. If `serve` fails, one line of the log says why, and the
 * process exits with code 1.
 * @throws {ConfigError} for settings that contradict the disk or the network
 */
export async function startServer<Outcome>(
  { settings, env, caller }: Start,
  serve: (deps: { readonly clock: Clock; readonly log: Log }) => Promise<Outcome>,
): Promise<Outcome> {
  const allowExit = keepAlive();
  const clock = new RealClock();
  const failedStarts = new FailedStarts({ clock, env });
  await failedStarts.pause();
  let log: Log | undefined;
  try {
    log = openLog(settings, clock);
    const outcome = await serve({ clock, log });
    failedStarts.forget();
    return outcome;
  } catch (error) {
    if (error instanceof ConfigError) {
      failedStarts.add(error.message);
      allowExit();
      throw error;
    }
    const reason = formatStartFailure(error);
    log ??= new Log({ clock, format: settings.logFormat, journalStream: env.JOURNAL_STREAM });
    log.logger(caller).fatal("cannot start", { error: reason });
    log.flushNow();
    failedStarts.add(reason);
    process.exit(1);
  }
}

export class FailedStarts {
  readonly #notify: SystemdNotify;
  readonly #clock: Clock;
  readonly #path: string | undefined;

  constructor({ clock, env }: { readonly clock: Clock; readonly env: Environment }) {
    this.#clock = clock;
    this.#notify = new SystemdNotify({ clock, log: { warn() {} }, env });
    const directory = env.RUNTIME_DIRECTORY;
    this.#path = directory === undefined ? undefined : join(directory, "failed-starts");
  }

  /** Backs off according to the number of failed starts. A stop signal ends the wait and resets the backoff. */
  async pause(): Promise<void> {
    const reasons = this.#reasons();
    const pauseMs = backoffMs[Math.min(reasons.length, backoffMs.length - 1)]!;
    if (pauseMs === 0) return;
    const again = `trying again in ${pauseMs / 1000} s`;
    this.#notify.status(`${again}, as the last start failed: ${reasons.at(-1)}`);
    const stop = onStopSignals({
      graceful: (signal) => {
        this.forget();
        exitWithSignal(signal);
      },
      forced: () => undefined,
    });
    await sleep(this.#clock, pauseMs);
    stop();
  }

  /** Records a failed start. It must be called before the process exits. */
  add(reason: string): void {
    const line = reason.replaceAll("\n", " ").replace(/^Cannot start: /, "");
    this.#notify.status(`cannot start: ${line}`);
    if (this.#path === undefined) return;
    const reasons = [...this.#reasons(), line].slice(-backoffMs.length);
    writeFileSync(this.#path, reasons.map((text) => `${text}\n`).join(""));
  }

  /** Resets the backoff, such as after a successful start. */
  forget(): void {
    if (this.#path !== undefined) rmSync(this.#path, { force: true });
  }

  #reasons(): string[] {
    if (this.#path === undefined || !existsSync(this.#path)) return [];
    return readFileSync(this.#path, "utf8").split("\n").filter(Boolean);
  }
}
