import type { Clock, Logger } from "../../../platform/base/index.ts";
import type { EtcdMetrics } from "../../../platform/host/index.ts";
import type { Store } from "../../../store/mvcc/index.ts";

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
  #running = false;

  constructor(deps: RunnerDeps) {
    this.#deps = deps;
  }

  /** Call this after each compaction, and at startup, as the member may have stopped during one. */
  run(): void {
    const { state, failed } = this.#deps;
    const { store } = state;
    // A running compaction includes everything compacted meanwhile.
    if (this.#running || !store.isCompactionPending) return;
    this.#running = true;
    this.#runOnce().then(
      () => {
        this.#running = false;
      },
      (error: unknown) => {
        this.#running = false;
        // Ignore the failure if the store was replaced: its compaction is no longer needed.
        if (state.store === store) failed(error);
        else this.run();
      },
    );
  }

  async #runOnce(): Promise<void> {
    const { state, clock, logger, metrics } = this.#deps;
    const startMs = clock.monotonicMs();
    const { compactRevision, removedRecords, removedBytes } = await state.store.runCompaction();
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
