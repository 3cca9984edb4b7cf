import { errorMessage, type Logger } from "../../../platform/base/index.ts";

/** Tracks why writes cannot be persisted. Each component reports and clears its own error. */
export class DiskState {
  readonly #logger: Logger;
  readonly #errors = new Map<"log" | "store" | "state", string>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Why writes cannot be persisted right now; undefined if they can. */
  get fault(): string | undefined {
    return this.#errors.values().next().value;
  }

  /** The disk used by this component is full or, without an error, has free space again. */
  full(part: "log" | "store", error: Error | undefined): void {
    if (error === undefined) {
      this.#errors.delete(part);
      this.#logger.warn("the disk has free space again: writes are accepted", { part });
      return;
    }
    this.#errors.set(part, error.message);
    this.#logger.error("the disk is full: writes are rejected until space is freed", { part, error: error.message });
  }

  /** Records that the state or the disk cannot be trusted any more. This error is never cleared. */
  failed(error: unknown): void {
    this.#errors.set("state", errorMessage(error));
  }
}
