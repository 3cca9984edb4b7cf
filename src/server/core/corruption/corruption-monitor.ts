import { type Clock, errorMessage, type Logger, type Timer } from "../../../platform/base/index.ts";
import { CompactionCheck, type CompactionCheckDeps } from "./compaction-check.ts";
import { checkPeriodically, type PeriodicCheckDeps } from "./periodic-check.ts";

interface CorruptionOptions {
  /** The interval of `--experimental-corrupt-check-time`. 0 disables the check. */
  readonly corruptCheckMs: number;
  /** The interval of `--experimental-compact-hash-check-time`. 0 disables the check. */
  readonly compactHashCheckMs: number;
}

interface MonitorDeps extends PeriodicCheckDeps, CompactionCheckDeps {
  readonly raft: { readonly isLeader: boolean };
  readonly clock: Clock;
  readonly logger: Logger;
  /** Some member has different data; it is unknown which one is right. */
  raiseAlarm(): Promise<void>;
}

/** Makes the leader compare the members' data regularly. Two checks never run at the same time. */
export class CorruptionMonitor {
  readonly #deps: MonitorDeps;
  readonly #timers = new Set<Timer>();
  #last: Promise<void> = Promise.resolve();
  #stopped = false;

  constructor(deps: MonitorDeps, options: CorruptionOptions) {
    this.#deps = deps;
    const compactions = new CompactionCheck(deps);
    this.#repeat(options.corruptCheckMs, () => checkPeriodically(deps));
    this.#repeat(options.compactHashCheckMs, () => compactions.run());
  }

  stop(): void {
    this.#stopped = true;
    for (const timer of this.#timers) timer.cancel();
  }

  #repeat(intervalMs: number, check: () => Promise<boolean>): void {
    if (intervalMs <= 0 || this.#stopped) return;
    const timer = this.#deps.clock.after(intervalMs, () => {
      this.#timers.delete(timer);
      this.#last = this.#last.then(() => this.#run(check));
      void this.#last.then(() => this.#repeat(intervalMs, check));
    });
    this.#timers.add(timer);
  }

  async #run(check: () => Promise<boolean>): Promise<void> {
    const { raft, logger, raiseAlarm } = this.#deps;
    if (this.#stopped || !raft.isLeader) return;
    try {
      if (await check()) await raiseAlarm();
    } catch (error) {
      const reason = errorMessage(error);
      logger.warn("failed to check hash KV", { error: reason });
    }
  }
}
