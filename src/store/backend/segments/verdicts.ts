import { type Logger, type MarkerFile, SerialQueue } from "../../../platform/base/index.ts";
import { isDamage } from "../damage.ts";

/** The parts of a database that were found damaged. The marker exists while there are any. */
export class Verdicts {
  readonly #marker: MarkerFile<true> | undefined;
  readonly #logger: Pick<Logger, "warn"> | undefined;
  readonly #found = new Map<string, Error>();
  readonly #markerChanges = new SerialQueue();
  /** An earlier process has left the marker, which does not say what was damaged. */
  #isAllSuspect = false;
  #isClosed = false;

  constructor(marker: MarkerFile<true> | undefined, logger: Pick<Logger, "warn"> | undefined) {
    this.#marker = marker;
    this.#logger = logger;
  }

  async load(): Promise<void> {
    this.#isAllSuspect = (await this.#marker?.exists()) ?? false;
  }

  get first(): Error | undefined {
    return this.#found.values().next().value;
  }

  get isSuspect(): boolean {
    return this.#isAllSuspect || this.#found.size > 0;
  }

  add(part: string, error: Error): void {
    const isNew = !this.#found.has(part);
    this.#found.set(part, error);
    if (!isNew || this.#isClosed) return;
    this.#logger?.warn("the backend is damaged; the next start will verify all of it", { error: error.message });
    void this.#updateMarker();
  }

  /** Verifies the suspect parts, and forgets those that pass. @param checks has every part that still exists */
  async recheck(checks: ReadonlyMap<string, () => Promise<void>>): Promise<void> {
    for (const part of new Set([...this.#found.keys(), ...(this.#isAllSuspect ? checks.keys() : [])])) {
      const before = this.#found.get(part);
      try {
        await checks.get(part)?.();
        // Another read may have failed meanwhile, at a place that the check had already passed.
        if (this.#found.get(part) === before) this.#found.delete(part);
      } catch (error) {
        if (!isDamage(error)) throw error;
        this.add(part, error as Error);
      }
    }
    this.#isAllSuspect = false;
    await this.#updateMarker();
  }

  async #updateMarker(): Promise<void> {
    const marker = this.#marker;
    if (marker === undefined || this.#isClosed) return;
    const update = async (): Promise<void> => {
      if (!this.isSuspect) await marker.remove();
      else if (!(await marker.exists())) await marker.write(true);
    };
    // A failure is ignored. Without the marker, the next process still detects the damage when it reads the block.
    await this.#markerChanges.run(update).catch(() => undefined);
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#markerChanges.run(() => Promise.resolve());
  }
}
