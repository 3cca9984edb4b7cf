import { afterAbout, type Clock, type Timer } from "../../../platform/base/index.ts";
import type { Backend } from "../../../store/backend/index.ts";

interface BackendCommitterOptions {
  /** `--backend-batch-interval`: maximum time between two commits. */
  readonly intervalMs: number;
  /** `--backend-batch-limit`: maximum number of applied entries between two commits. */
  readonly entriesMax: number;
}

interface BackendCommitterDeps {
  readonly state: { readonly backend: Pick<Backend, "commit" | "pendingBytes"> };
  readonly clock: Clock;
  committed(durationMs: number): void;
  failed(error: unknown): void;
}

/** A commit starts once this many bytes are pending. That keeps segment syncs short, so they hardly delay WAL syncs. */
const bytesMax = 1024 * 1024;

/** Commits the backend periodically. Requests do not wait for it, as lost changes are replayed from the WAL. */
export class BackendCommitter {
  readonly #options: BackendCommitterOptions;
  readonly #deps: BackendCommitterDeps;
  #lastIndex = 0;
  #committedIndex = 0;
  #running = false;
  #timer: Timer | undefined;
  #stopped = false;

  constructor(deps: BackendCommitterDeps, options: BackendCommitterOptions) {
    this.#options = options;
    this.#deps = deps;
  }

  /** Entries up to `index` are applied. */
  applied(index: number): void {
    this.#lastIndex = index;
    const { backend } = this.#deps.state;
    const isMuch = index - this.#committedIndex >= this.#options.entriesMax || backend.pendingBytes >= bytesMax;
    if (isMuch) this.#commit();
    else this.#arm();
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  #arm(): void {
    if (this.#stopped) return;
    this.#timer ??= afterAbout(this.#deps.clock, this.#options.intervalMs, () => {
      this.#timer = undefined;
      this.#commit();
    });
  }

  #commit(): void {
    if (this.#running || this.#stopped) return;
    this.#running = true;
    this.#committedIndex = this.#lastIndex;
    const { state, clock, committed, failed } = this.#deps;
    const startMs = clock.monotonicMs();
    state.backend.commit().then(
      () => {
        this.#running = false;
        committed(clock.monotonicMs() - startMs);
        if (this.#lastIndex > this.#committedIndex) this.applied(this.#lastIndex);
      },
      (error: unknown) => failed(error),
    );
  }
}
