import type { Clock, Logger } from "../../../platform/base/index.ts";
import type { EtcdMetrics } from "../../../platform/host/index.ts";
import { clientError } from "../../../store/apply/index.ts";
import type { Store } from "../../../store/mvcc/index.ts";
import type { LiveState } from "../state-machine/live-state.ts";

interface RunnerDeps {
  readonly state: { readonly store: Pick<Store, "isCompactionPending" | "runCompaction"> };
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: EtcdMetrics;
  /** The store cannot be written. */
  failed(error: unknown): void;
}

/** Removes compacted revisions in the background, and logs it. */
export class CompactionRunner {
  readonly #deps: RunnerDeps;
  #isRunning = false;
  /** `run` was called during the current run, which may belong to a store that has been replaced since. */
  #isRequested = false;

  constructor(deps: RunnerDeps) {
    this.#deps = deps;
  }

  /**
   * Call this after each compaction. Also call it at startup and after a snapshot has replaced the store, because a
   * store may be opened in the middle of a compaction.
   */
  run(): void {
    this.#isRequested = true;
    if (!this.#isRunning) void this.#runWhileRequested();
  }

  async #runWhileRequested(): Promise<void> {
    const { state, failed } = this.#deps;
    this.#isRunning = true;
    while (this.#isRequested && state.store.isCompactionPending) {
      this.#isRequested = false;
      const { store } = state;
      try {
        await this.#runOnce(store);
      } catch (error) {
        // The compaction of a replaced store fails, but is no longer needed.
        if (state.store === store) failed(error);
      }
    }
    this.#isRunning = false;
  }

  async #runOnce(store: RunnerDeps["state"]["store"]): Promise<void> {
    const { state, clock, logger, metrics } = this.#deps;
    const startMs = clock.monotonicMs();
    const { compactRevision, removedRecords, removedBytes } = await store.runCompaction();
    if (state.store !== store) return;
    const tookMs = clock.monotonicMs() - startMs;
    metrics.etcd_debugging_mvcc_db_compaction_total_duration_milliseconds.observe(tookMs);
    metrics.etcd_debugging_mvcc_db_compaction_keys_total.inc(removedRecords);
    metrics.etcd_debugging_mvcc_db_compaction_last.set(Math.floor(clock.wallMs() / 1_000));
    logger.info("finished scheduled compaction", {
      "compact-revision": compactRevision,
      took: `${Math.round(tookMs)}ms`,
      "removed-records": removedRecords,
      "removed-bytes": removedBytes,
    });
  }
}

/** Resolves when everything compacted so far is durably removed. @throws {EtcdError} */
export async function finishCompaction(state: Pick<LiveState, "store" | "backend">): Promise<void> {
  // A snapshot from the leader may replace the store meanwhile, and its compaction may be unfinished too.
  for (;;) {
    const { store, backend } = state;
    try {
      await store.runCompaction();
      await backend.commit({ sync: true });
    } catch (error) {
      if (state.store === store) throw clientError(error);
    }
    if (state.store === store) return;
  }
}
