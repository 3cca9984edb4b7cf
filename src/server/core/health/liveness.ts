import type { Clock, Logger, MonotonicMs } from "../../../platform/base/index.ts";
import { applyStallMaxMs, walWriteMaxMs } from "../options/limits.ts";

/** The progress of a member. */
export interface WorkInProgress {
  readonly committedIndex: number;
  readonly appliedIndex: number;
  /** Increases while a long entry is applied. That counts as progress, as a restart would only repeat the entry. */
  readonly appliedSteps: number;
  /** When the WAL write in progress began; undefined if there is none. */
  readonly writingSinceMs: MonotonicMs | undefined;
}

/**
 * Detects a member that is stuck although its event loop runs: committed entries are not applied, or a WAL write never
 * completes. A full disk does not count: the member waits for free space, and serves reads meanwhile.
 */
export class Liveness {
  readonly #work: WorkInProgress;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #progress = 0;
  /** When an entry was last applied, or none was waiting. */
  #progressAtMs: MonotonicMs;

  constructor(work: WorkInProgress, { clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#work = work;
    this.#clock = clock;
    this.#logger = logger;
    this.#progressAtMs = clock.monotonicMs();
  }

  get writingSinceMs(): MonotonicMs | undefined {
    return this.#work.writingSinceMs;
  }

  /** Call this every few seconds, as the watchdog does: progress is any change since the last call. */
  isAlive(): boolean {
    const nowMs = this.#clock.monotonicMs();
    const { committedIndex, appliedIndex, appliedSteps, writingSinceMs } = this.#work;
    const progress = appliedIndex + appliedSteps;
    if (appliedIndex >= committedIndex || progress !== this.#progress) {
      this.#progress = progress;
      this.#progressAtMs = nowMs;
    }
    const applyStallMs = nowMs - this.#progressAtMs;
    const walWriteMs = writingSinceMs === undefined ? 0 : nowMs - writingSinceMs;
    if (applyStallMs <= applyStallMaxMs && walWriteMs <= walWriteMaxMs) return true;
    this.#logger.error("the member is stalled", {
      "committed-index": committedIndex,
      "applied-index": appliedIndex,
      "apply-stall-ms": Math.round(applyStallMs),
      "wal-write-ms": Math.round(walWriteMs),
    });
    return false;
  }
}
