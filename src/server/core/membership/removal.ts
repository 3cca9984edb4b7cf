import type { Clock, Logger, Timer } from "../../../platform/base/index.ts";

/** Time for the others to learn of the removal before the member stops (etcd: stopWithDelay). */
const delayMs = 1_000;

export const removedText = "the member has been permanently removed from the cluster";

/** Stops a member that was removed from the cluster. */
export class Removal {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #due = Promise.withResolvers<void>();
  #timer: Timer | undefined;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Resolves when the member must stop. */
  get due(): Promise<void> {
    return this.#due.promise;
  }

  /** Schedules the stop. Called when this member applies its own removal, or learns of it from another member. */
  begin(): void {
    if (this.#timer !== undefined) return;
    this.#logger.error(removedText, { "stops-in-ms": delayMs });
    this.#logger.warn("data-dir used by this member must be removed");
    this.#timer = this.#clock.after(delayMs, () => this.#due.resolve());
  }

  stop(): void {
    this.#timer?.cancel();
  }
}
